// The limits of the gRPC port for callers that have not shown the secret.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import * as http2 from "node:http2";
import { connect } from "node:net";
import type { Socket } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CONNECT_PATH, PEER_SERVICE } from "../../../../src/cluster/peers/transport/peer-service";
import { STRANGER_LIMITS } from "../../../../src/cluster/peers/connecting/strangers";
import { connected, eventually, startNode, startPair, stopNodes } from "./linked-node";
import type { LinkedNode } from "./linked-node";

afterEach(stopNodes);

const secret = "right";
const pem = (name: string): Buffer =>
  readFileSync(join(__dirname, `../../../../../test/support/certificates/${name}.pem`));
const TLS = { certificate: pem("node"), key: pem("node-key"), authority: pem("authority") };
const ignore = (): void => undefined;
const idle = ({ links }: LinkedNode): Socket => connect(links.port, "127.0.0.1").on("error", ignore).resume();
const sessionTo = ({ address }: LinkedNode): http2.ClientHttp2Session =>
  http2.connect(`http://${address}`).on("error", ignore);

/** A call that announces a request of 6 MB, and never completes it. */
function unfinished(
  session: http2.ClientHttp2Session,
  path: string,
  bytes: number,
  headers = {},
): http2.ClientHttp2Stream {
  const stream = session.request({
    ":method": "POST",
    ":path": path,
    "content-type": "application/grpc",
    ...headers,
  });
  const request = Buffer.alloc(5 + bytes);
  request.writeUInt32BE(6_000_000, 1);
  stream.on("error", ignore).resume().write(request);
  return stream;
}

describe.each([
  ["without TLS", undefined],
  ["with TLS", TLS],
])("%s", (_name, tls) => {
  test("idle connections are limited, and do not keep a node out", async () => {
    const one = await startNode(1, {}, { secret, tls });
    const sockets = Array.from({ length: 200 }, () => idle(one));
    await eventually(() => sockets.filter(({ closed }) => !closed).length === STRANGER_LIMITS.connections);
    await connected(one, await startNode(2, { 1: one.address }, { secret, tls }));
    await stopNodes();
    await eventually(() => sockets.every(({ closed }) => closed));
  });

  test("a stranger's time runs out, and that of a node does not", async () => {
    const [one] = await startPair({ secret, tls, limits: { strangers: { lifetimeMs: 500 } } });
    const { connections } = one.links.statistics.bulk;
    await once(idle(one), "close");
    expect([one.links.isConnected(2), one.links.statistics.bulk.connections]).toEqual([true, connections]);
  });
});

test.each([CONNECT_PATH, PEER_SERVICE.join.path])(
  "a long request to %s ends the connection",
  async (path) => {
    const session = sessionTo(
      await startNode(1, {}, { secret, limits: { strangers: { lifetimeMs: 600_000 } } }),
    );
    unfinished(session, path, 5_000_000);
    await eventually(() => session.destroyed || session.closed);
    expect(session.state.remoteWindowSize ?? 0).toBeLessThan(100_000);
    session.destroy();
  },
);

test("a stranger gets a few calls and no compression; a caller with the secret has no limits", async () => {
  const one = await startNode(1, {}, { secret });
  const [stranger, known] = [sessionTo(one), sessionTo(one)];
  const { path } = PEER_SERVICE.join;
  const compressed = unfinished(stranger, path, 0, { "grpc-encoding": "gzip" });
  const refused = Array.from({ length: 20 }, () => unfinished(stranger, path, 0));
  const served = Array.from({ length: 20 }, () =>
    unfinished(known, path, 50_000, { "basalt-secret": secret }),
  );
  await eventually(() => refused.filter(({ closed }) => !closed).length === STRANGER_LIMITS.openCalls);
  await eventually(() => served.every(({ writableLength }) => writableLength === 0));
  expect(compressed.rstCode).toBe(http2.constants.NGHTTP2_REFUSED_STREAM);
  expect(served.filter(({ closed }) => closed)).toEqual([]);
  for (const session of [stranger, known]) session.destroy();
});

test("a node that joins with the secret may wait longer than a stranger", async () => {
  const one = await startNode(
    1,
    {},
    { secret, limits: { strangers: { lifetimeMs: 400 } }, introduced: (given) => sleep(600, given) },
  );
  const two = await startNode(2, {}, { secret });
  const introduction = {
    node: 2,
    incarnation: 2,
    clusterId: "",
    isFounded: false,
    members: [],
    shards: 1,
    highestLevel: 1,
    clusterLevel: 1,
    nodes: [],
  };
  expect(await two.links.introduce(one.address, "join", introduction)).toMatchObject({ node: 2 });
});

test.each([CONNECT_PATH, PEER_SERVICE.join.path])(
  "without a secret, %s refuses a call that a proxy has passed on",
  async (path) => {
    const session = sessionTo(await startNode(1, {}, { secret: "" }));
    for (const headers of [
      { "x-forwarded-for": "192.0.2.7" },
      { forwarded: "for=192.0.2.7" },
      { via: "2 proxy" },
    ]) {
      const [response] = (await once(unfinished(session, path, 0, headers), "response")) as unknown[];
      expect(response).toMatchObject({ "grpc-status": "7" });
    }
    session.destroy();
  },
);
