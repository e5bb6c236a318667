// TLS between nodes, and the errors for files that cannot work.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Client, credentials } from "@grpc/grpc-js";
import { AdminClient } from "../../../../src/tools/admin-client/index";
import { readTlsFiles } from "../../../../src/base/config/index";
import type { TlsFiles } from "../../../../src/base/config/index";
import {
  CLIENT_OPTIONS,
  CONNECT_PATH,
  passBytes,
} from "../../../../src/cluster/peers/transport/peer-service";
import { FakeAdministration, startAdminNode } from "../../protocols/grpc/admin-node";
import { FAST_CLOCK, connected, eventually, startNode, startPair, stopNodes } from "./linked-node";

const CERTIFICATES = join(__dirname, "../../../../../test/support/certificates");
const NOW_MS = Date.UTC(2027, 0);

afterEach(stopNodes);

function pathsOf(name: string, authority = "authority", key = name) {
  const file = (part: string): string => join(CERTIFICATES, `${part}.pem`);
  return { tlsCert: file(name), tlsKey: file(`${key}-key`), tlsCa: file(authority) };
}

function filesOf(name: string, authority?: string): TlsFiles {
  const files = readTlsFiles(pathsOf(name, authority), NOW_MS);
  if (files === undefined) throw new Error("the files exist");
  return files;
}

test("nodes with certificates of the same authority connect, whatever names they have", async () => {
  await startPair({ tls: filesOf("node") });
  await stopNodes();
  const one = await startNode(1, {}, { tls: filesOf("node") });
  const two = await startNode(2, { 1: one.address }, { tls: filesOf("chained") });
  await connected(one, two);
});

test.each([
  ["without TLS", undefined],
  ["with a certificate of another authority", filesOf("stranger", "stranger-authority")],
  [
    "that trusts the authority but has a certificate of another one",
    { ...filesOf("node"), ...ownOf("stranger") },
  ],
])("a node %s never connects, and logs it", async (_name, tls) => {
  const one = await startNode(1, {}, { tls: filesOf("node") });
  const two = await startNode(2, { 1: one.address }, { clock: FAST_CLOCK, tls });
  await eventually(() => two.arrivals.reasons.length > 0);
  expect(one.links.statistics.urgent.connections + two.links.statistics.urgent.connections).toBe(0);
});

function ownOf(name: string): Pick<TlsFiles, "certificate" | "key"> {
  const { certificate, key } = filesOf(name, "stranger-authority");
  return { certificate, key };
}

test("a node does not trust a server of another authority", async () => {
  const one = await startNode(1, {}, { tls: { ...filesOf("node"), ...ownOf("stranger") } });
  const two = await startNode(2, { 1: one.address }, { clock: FAST_CLOCK, tls: filesOf("node") });
  await eventually(() => two.arrivals.reasons.length > 0);
  expect(one.links.statistics.urgent.connections).toBe(0);
});

test("administration needs a certificate, too", async () => {
  const { address } = await startAdminNode(new FakeAdministration(), "", { tls: filesOf("node") });
  const client = new AdminClient({ secret: "", tls: filesOf("chained") });
  expect(await client.call(address, "status", {}, 10_000)).toMatchObject({ leaderId: "2" });
  client.close();

  const { authority } = filesOf("node");
  const channel = credentials.createSsl(authority, null, null, { checkServerIdentity: () => undefined });
  const stranger = new Client(address, channel, CLIENT_OPTIONS);
  const stream = stranger.makeBidiStreamRequest(CONNECT_PATH, passBytes, passBytes);
  const failure = await new Promise<Error>((resolve) => stream.on("error", resolve));
  stranger.close();
  expect(failure).toMatchObject({ code: 14 });
});

describe("files", () => {
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), "basalt-tls-"));
    writeFileSync(join(folder, "text"), "hello");
    writeFileSync(
      join(folder, "broken"),
      "-----BEGIN CERTIFICATE-----\naGVsbG8=\n-----END CERTIFICATE-----\n",
    );
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  test("no files, no TLS", () => {
    expect(readTlsFiles({}, NOW_MS)).toBeUndefined();
  });

  test.each([
    ["one is missing", () => ({ ...pathsOf("node"), tlsKey: undefined }), /belong together: give all three/],
    ["one does not exist", () => ({ ...pathsOf("node"), tlsCa: "/nowhere.pem" }), /--tls-ca .*nowhere\.pem/],
    [
      "a certificate is no PEM",
      () => ({ ...pathsOf("node"), tlsCert: join(folder, "text") }),
      /has no certificate/,
    ],
    [
      "a certificate is broken",
      () => ({ ...pathsOf("node"), tlsCa: join(folder, "broken") }),
      /invalid certificate/,
    ],
    ["the key is no PEM", () => ({ ...pathsOf("node"), tlsKey: join(folder, "text") }), /has no private key/],
    ["the key is another one's", () => pathsOf("node", "authority", "chained"), /key .* does not belong to/],
    ["the authority is another one", () => pathsOf("node", "stranger-authority"), /was not issued by/],
    [
      "the certificate has expired",
      () => pathsOf("expired"),
      /has expired: it was valid until Jan {2}1 .* 2021/,
    ],
  ])("refused if %s", (_name, paths, reason) => {
    expect(() => readTlsFiles(paths(), NOW_MS)).toThrow(reason);
  });
});
