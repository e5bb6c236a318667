// New files of certificates are used without a restart, by both kinds of ports.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { createServer as createNetServer } from "node:net";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { connect } from "node:tls";
import type { TLSSocket } from "node:tls";
import { pino } from "pino";
import type { OwnCertificate, TlsFiles } from "../../../../src/base/config/index";
import { OutputBlockPool } from "../../../../src/formats/resp/index";
import { NodePools } from "../../../../src/protocols/http/proxy/node-pools";
import { listenTls } from "../../../../src/protocols/redis/sockets/net-sockets";
import { TlsHandshakes } from "../../../../src/protocols/listeners/tls-handshakes";
import { renewed } from "../../../../src/server/process/certificate-renewal";
import { FAST_CLOCK, connected, eventually, startNode, stopNodes } from "../../cluster/peers/linked-node";

const CERTIFICATES = join(__dirname, "../../../../../test/support/certificates");
const LOOK_MS = 5;
const pem = (name: string): Buffer => readFileSync(join(CERTIFICATES, `${name}.pem`));
const ownOf = (name: string): OwnCertificate => ({ certificate: pem(name), key: pem(`${name}-key`) });

/** The files at first have the certificate "node". `replace` replaces it. */
function files(lookMs = LOOK_MS) {
  let name = "node";
  const lines: string[] = [];
  const logger = pino({ level: "info" }, { write: (line: string) => void lines.push(line) });
  const read = (): TlsFiles => {
    if (name === "broken") throw new Error("half a file");
    return { ...ownOf(name), authority: pem("authority") };
  };
  const replace = (by: string): void => {
    name = by;
  };
  return { given: renewed(read, logger, lookMs), replace, lines };
}

/** The serial number of the certificate that a server shows. */
function shownBy(socket: TLSSocket): Promise<string> {
  return new Promise((resolve, reject) => {
    socket.once("error", reject);
    socket.once("secureConnect", () => {
      const { serialNumber } = socket.getPeerCertificate();
      socket.once("close", () => resolve(serialNumber));
      socket.end();
    });
  });
}

test("a renewed certificate takes the place of the old one; a broken one does not", async () => {
  const { given, replace, lines } = files();
  replace("broken");
  await eventually(() => lines.some((line) => line.includes("half a file")));
  expect(given.certificate).toEqual(pem("node"));
  replace("chained");
  await eventually(() => lines.some((line) => line.includes("was renewed")));
  expect(given.certificate).toEqual(pem("chained"));
});

test("files that cannot work are reported a second after the poll that finds them, unless they work by then", () => {
  jest.useFakeTimers();
  const { replace, lines } = files(60_000);
  replace("broken");
  jest.advanceTimersByTime(60_000);
  replace("chained");
  jest.advanceTimersByTime(1000);
  replace("broken");
  jest.advanceTimersByTime(60_000);
  jest.useRealTimers();
  expect(lines).toEqual([expect.stringContaining("was renewed"), expect.stringContaining("half a file")]);
});

test("a router shows its renewed certificate to the nodes", async () => {
  const { certificate: cert, key } = ownOf("node");
  const server = createServer(
    { cert, key, requestCert: true, rejectUnauthorized: false },
    ({ socket }, response) =>
      response.setHeader("connection", "close").end((socket as TLSSocket).getPeerCertificate().serialNumber),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  let name = "node";
  const read = () => ({
    cert: pem(name),
    key: pem(`${name}-key`),
    ca: pem("authority"),
    checkServerIdentity: () => undefined,
  });
  const tls = renewed(read, pino({ level: "silent" }), LOOK_MS);
  const pools = new NodePools({ connections: 1, tls });
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  try {
    const first = await pools.get(url, "/", {});
    name = "chained";
    await eventually(() => tls.cert.equals(pem("chained")));
    expect((await pools.get(url, "/", {})).text).not.toBe(first.text);
  } finally {
    await pools.close();
    server.close();
  }
});

/** Files in which only the trusted authorities change. `trust` resolves when they have been read again. */
function trusting<T extends OwnCertificate>(first: string, filesWith: (authority: Buffer) => T) {
  let names = [first];
  const given = renewed(() => filesWith(Buffer.concat(names.map(pem))), pino({ level: "silent" }), LOOK_MS);
  const trust = (...authorities: string[]): Promise<void> =>
    new Promise((resolve) => {
      names = authorities;
      given.whenRenewed?.(resolve);
    });
  return { given, trust };
}

/** Whether a server accepts this certificate, and answers the beginning of HTTP/2. With TLS 1.3, a refusal comes after the client's handshake. */
function accepts(port: number, name: string): Promise<boolean> {
  const { certificate: cert, key } = ownOf(name);
  const socket = connect({
    host: "127.0.0.1",
    port,
    cert,
    key,
    rejectUnauthorized: false,
    ALPNProtocols: ["h2"],
  });
  socket.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
  return new Promise((resolve) => {
    socket.on("error", () => undefined).once("close", () => resolve(false));
    socket.once("data", () => {
      resolve(true);
      socket.destroy();
    });
  });
}

test("nodes of two authorities connect once their --tls-ca names both, and a removed authority is refused", async () => {
  const one = trusting("authority", (authority) => ({ ...ownOf("node"), authority }));
  const two = trusting("stranger-authority", (authority) => ({ ...ownOf("stranger"), authority }));
  const server = await startNode(1, {}, { tls: one.given });
  const dialler = await startNode(2, { 1: server.address }, { clock: FAST_CLOCK, tls: two.given });
  const answers = () => Promise.all(["node", "stranger"].map((name) => accepts(server.links.port, name)));
  try {
    await eventually(() => dialler.arrivals.reasons.length > 0);
    expect(await answers()).toEqual([true, false]);
    for (const { trust } of [one, two]) await trust("authority", "stranger-authority");
    await connected(server, dialler);
    await one.trust("stranger-authority");
    expect(await answers()).toEqual([false, true]);
  } finally {
    await stopNodes();
  }
});

test("the Redis port checks its clients against a replaced --redis-tls-ca", async () => {
  const { given, trust } = trusting("authority", (clientAuthority) => ({
    ...ownOf("node"),
    clientAuthority,
    needsClientCertificate: true,
  }));
  const pool = new OutputBlockPool();
  const listener = await listenTls("127.0.0.1", 0, given, pool, (socket) => {
    const greeting = pool.acquire(1);
    greeting.length = 1;
    socket.write(greeting);
    return { chunk: () => undefined, drained: () => undefined, closed: () => undefined };
  });
  const answers = () => Promise.all(["node", "stranger"].map((name) => accepts(listener.port, name)));
  try {
    expect(await answers()).toEqual([true, false]);
    await trust("stranger-authority");
    expect(await answers()).toEqual([false, true]);
  } finally {
    await listener.close();
  }
});

test("new Redis clients see the renewed certificate", async () => {
  const { given, replace } = files();
  const certificates = { ...given, clientAuthority: undefined, needsClientCertificate: false };
  given.whenRenewed?.(() => Object.assign(certificates, given));
  const listener = await listenTls("127.0.0.1", 0, certificates, new OutputBlockPool(), () => ({
    chunk: () => undefined,
    drained: () => undefined,
    closed: () => undefined,
  }));
  const shown = (): Promise<string> =>
    shownBy(connect({ port: listener.port, host: "127.0.0.1", rejectUnauthorized: false }));
  const first = await shown();
  replace("chained");
  await eventually(() => given.certificate.equals(pem("chained")));
  expect(await shown()).not.toBe(first);
  await listener.close();
});

test("other nodes see the renewed certificate", async () => {
  const { given, replace } = files();
  const { address } = await startNode(1, {}, { tls: given });
  const [host, port] = address.split(":") as [string, string];
  const { certificate: cert, key } = ownOf("node");
  const options = { host, port: Number(port), cert, key, rejectUnauthorized: false, ALPNProtocols: ["h2"] };
  const shown = (): Promise<string> => shownBy(connect(options));
  const first = await shown();
  replace("chained");
  await eventually(() => given.certificate.equals(pem("chained")));
  expect(await shown()).not.toBe(first);
  await stopNodes();
});

test("the ports of the APIs show the new certificate", async () => {
  const whenRenewed = jest.fn<void, [() => void]>();
  const certificates = {
    ...ownOf("node"),
    clientAuthority: undefined,
    needsClientCertificate: false,
    whenRenewed,
  };
  const handshakes = new TlsHandshakes(certificates, []);
  const server = createNetServer({ pauseOnConnect: true }, (socket) =>
    handshakes.begin(socket, (secure) => secure.resume(), jest.fn()),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  Object.assign(certificates, ownOf("stranger"));
  whenRenewed.mock.calls[0]![0]();
  const client = connect((server.address() as AddressInfo).port, "127.0.0.1", { rejectUnauthorized: false });
  await once(client, "secureConnect");
  const shown = String(client.getPeerX509Certificate());
  client.destroy();
  server.close();
  expect(shown).toBe(String(pem("stranger")));
});
