// The limits for Redis clients that have not logged in, or have not completed the handshake of TLS.
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import * as tls from "node:tls";
import { Handshakes } from "../../../../../src/protocols/redis/sockets/handshakes";
import { listenTls } from "../../../../../src/protocols/redis/sockets/net-sockets";
import { OutputBlockPool } from "../../../../../src/formats/resp/index";
import { eventually } from "../../../cluster/peers/linked-node";
import { ConnectionNode } from "../connection-node";
import type { TestClient } from "../connection-node";

const limits = { password: "pw" };
const open = (clients: readonly TestClient[]): number =>
  clients.filter(({ socket }) => !socket.destroyed).length;

function member(node: ConnectionNode): TestClient {
  const client = node.client();
  client.send("AUTH pw");
  expect(client.replies()).toEqual(["OK"]);
  return client;
}

test("on a full server, a stranger gives way to a new client, and a client that has logged in does not", () => {
  const node = new ConnectionNode({ limits, maxClients: 2 });
  const [first, stranger] = [member(node), node.client()];
  const second = member(node);
  expect([first, stranger, second].map(({ socket }) => socket.destroyed)).toEqual([false, true, false]);
  stranger.close();
  expect(node.client().text()).toContain("max number of clients");
});

test("a stranger has a minute to log in", () => {
  const node = new ConnectionNode({ limits });
  const clients = [member(node), node.client()];
  for (const expected of [2, 1]) {
    node.clock.monotonic += 59_000;
    node.server.strangers.expire();
    expect(open(clients)).toBe(expected);
  }
  expect(clients[0]!.socket.destroyed).toBe(false);
});

test("a stranger that does not read its errors is disconnected", () => {
  const client = new ConnectionNode({ limits }).client();
  client.socket.takesAll = false;
  client.sendBytes(Buffer.from("PING\r\n".repeat(3000)));
  expect(client.socket.destroyed).toBe(true);
});

test("only some strangers may hold a part of a command, but many may connect and log in later", () => {
  const node = new ConnectionNode({ limits, maxClients: 1000 });
  const [idle, holding] = [0, 1].map(() => Array.from({ length: 300 }, () => node.client()));
  for (const client of idle!) client.send("PING");
  for (const client of holding!) client.sendBytes(Buffer.from(`*9\r\n$16000\r\n${"a".repeat(2000)}`));
  expect([open(idle!), open(holding!)]).toEqual([300, 128]);
});

test("300 logins may arrive in parts at once", () => {
  const node = new ConnectionNode({ limits, maxClients: 1000 });
  const clients = Array.from({ length: 300 }, () => node.client());
  for (const client of clients) client.sendBytes(Buffer.from("*2\r\n$4\r\nAUTH\r\n"));
  expect(open(clients)).toBe(300);
});

test("refused clients do not pile up", () => {
  const node = new ConnectionNode({ maxClients: 1 });
  expect(open(Array.from({ length: 300 }, () => node.client()))).toBe(1 + 64);
});

test("unfinished handshakes are limited in number and time, and do not keep a client out", async () => {
  const pem = (name: string): Buffer =>
    readFileSync(join(__dirname, `../../../../../../test/support/certificates/${name}.pem`));
  const certificates = {
    certificate: pem("node"),
    key: pem("node-key"),
    clientAuthority: undefined,
    needsClientCertificate: false,
  };
  const ignore = (): void => undefined;
  let accepted = 0;
  const accept = () => (accepted++, { chunk: ignore, drained: ignore, closed: ignore });
  const listener = await listenTls(
    "127.0.0.1",
    0,
    certificates,
    new OutputBlockPool(),
    accept,
    new Handshakes(() => 0, 1500),
  );
  const place = { host: "127.0.0.1", port: listener.port };
  const sockets = Array.from({ length: 100 }, () => connect(place).on("error", ignore).resume());
  await eventually(() => sockets.filter(({ closed }) => !closed).length === 32);
  const client = tls.connect({ ...place, rejectUnauthorized: false }).resume();
  await eventually(() => accepted === 1);
  const late = connect(place).resume();
  await eventually(() => late.closed && sockets.every(({ closed }) => closed));
  expect(client.closed).toBe(false);
  client.end();
  await listener.close();
});

test("a client that was refused gets no command run", () => {
  const node = new ConnectionNode({ maxClients: 1 });
  const [first, refused] = [node.client(), node.client()];
  refused.send("PING");
  first.send("PING");
  expect([first.text(), refused.text()]).toEqual(["+PONG\r\n", "-ERR max number of clients reached\r\n"]);
});
