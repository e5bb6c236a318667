// New files of certificates are used without a restart, by both kinds of ports.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import type { TLSSocket } from "node:tls";
import { pino } from "pino";
import type { OwnCertificate, TlsFiles } from "../../../src/config/index";
import { OutputBlockPool } from "../../../src/resp/index";
import { listenTls } from "../../../src/adapters/redis/sockets/net-sockets";
import { renewed } from "../../../src/server/certificate-renewal";
import { eventually, startNode, stopNodes } from "../peers/linked-node";

const CERTIFICATES = join(__dirname, "../../../../test/unit/peers/certificates");
const LOOK_MS = 5;
const pem = (name: string): Buffer => readFileSync(join(CERTIFICATES, `${name}.pem`));
const ownOf = (name: string): OwnCertificate => ({ certificate: pem(name), key: pem(`${name}-key`) });

/** The files at first have the certificate "node". `replace` replaces it. */
function files() {
  let name = "node";
  const lines: string[] = [];
  const logger = pino({ level: "info" }, { write: (line: string) => void lines.push(line) });
  const read = (): TlsFiles => {
    if (name === "broken") throw new Error("half a file");
    return { ...ownOf(name), authority: pem("authority") };
  };
  const replace = (by: string): void => void (name = by);
  return { given: renewed(read, logger, LOOK_MS), replace, lines };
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

test.each(["authority", "clientAuthority"])("a changed %s alone is used, too", async (field) => {
  let authority = pem("authority");
  const given = renewed(() => ({ ...ownOf("node"), [field]: authority }), pino({ level: "silent" }), LOOK_MS);
  let renewals = 0;
  given.whenRenewed?.(() => renewals++);
  authority = Buffer.concat([authority, pem("chained")]);
  await eventually(() => renewals > 0);
  expect(given).toMatchObject({ [field]: authority });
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
