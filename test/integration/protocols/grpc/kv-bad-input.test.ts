// Damaged requests to every method of a real server. It must refuse them or serve them, and a refused one must change nothing.
import { connect } from "node:http2";
import type { ClientHttp2Session, IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http2";
import { status as Status } from "@grpc/grpc-js";
import { SeededRandom } from "../../../../src/base/primitives/index";
import { readSchema } from "../../../../src/cluster/peers/index";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { KvClient } from "../../../support/processes/kv-client";

const directory = temporaryDirectory("kv-bad-input");
let server: BasaltProcess;
let client: KvClient;
let session: ClientHttp2Session;

beforeAll(async () => {
  server = await BasaltProcess.start({
    directory: directory.path,
    flags: ["--kv-port", "0", "--shards", "2"],
  });
  client = new KvClient(server.ports["kv"]!);
  session = connect(`http://127.0.0.1:${server.ports["kv"]}`);
});

afterAll(async () => {
  session.destroy();
  client.close();
  await server.kill();
  directory.remove();
});

function send(path: string, message: Buffer, headers: OutgoingHttpHeaders = {}, times = 1): Promise<string> {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  const stream = session.request({
    ":method": "POST",
    ":path": path,
    "content-type": "application/grpc",
    ...headers,
  });
  return new Promise((resolve, reject) => {
    const take = ({ "grpc-status": code }: IncomingHttpHeaders): void => {
      if (code !== undefined) resolve(Status[Number(code)]!);
    };
    stream.on("response", take).on("trailers", take).on("error", reject);
    stream.resume().end(Buffer.concat(Array<Buffer>(times).fill(Buffer.concat([prefix, message]))));
  });
}

async function allKeys(): Promise<unknown> {
  const { kv } = await client.call("RawKV/RawScanAt", { limit: 10_000 });
  expect(kv).toBeDefined();
  return kv;
}

const METHODS = ["kv.proto", "distribution.proto", "reflection.proto"]
  .map(readSchema)
  .flatMap((schema) => schema.serviceNames.flatMap((name) => schema.methodsOf(name)));

test("damaged requests get a status, and change nothing unless it is OK", async () => {
  const random = new SeededRandom(26);
  const statuses = new Set<string>();
  const bytes = (text: string): Buffer => Buffer.from(text);
  for (let round = 0; round < 25; round++) {
    const time = String(await client.timestamp());
    const key = bytes(`k${round % 3}`);
    const fields = {
      key,
      value: bytes("v"),
      ts: time,
      startTs: time,
      lockTtl: 1,
      limit: 5,
      groupId: 1,
      reverse: true,
      startKey: bytes("a"),
      endKey: bytes("z"),
      splitKey: key,
      keys: [key],
      mutations: [{ key, value: key }],
      routeId: 1,
      protocolVersion: 1,
      fileContainingSymbol: "RawKV",
    };
    let before = await allKeys();
    for (const { path, request } of METHODS) {
      const damaged = [...request.encode(fields)];
      for (let count = 1 + random.below(2); count > 0; count--) {
        const inserted = [[], [random.below(256)], Array<number>(9 + random.below(3)).fill(0xff)][
          random.below(3)
        ]!;
        damaged.splice(random.below(damaged.length + 1), random.below(2), ...inserted);
      }
      // A watch that is accepted ends only by its deadline.
      const status = await send(
        path,
        Buffer.from(damaged),
        path.endsWith("WatchCatalog") ? { "grpc-timeout": "5m" } : {},
      );
      statuses.add(status);
      if (!/Put|Delete|Commit$|PreWrite/.test(path)) continue;
      const after = await allKeys();
      if (status !== "OK") expect([path, status, after]).toEqual([path, status, before]);
      before = after;
    }
  }
  expect([...statuses]).toEqual(expect.arrayContaining(["OK", "INVALID_ARGUMENT"]));
  expect([...statuses].filter((status) => /UNKNOWN|INTERNAL|UNAVAILABLE|UNIMPLEMENTED/.test(status))).toEqual(
    [],
  );
});

test.each<[string, string, Buffer]>([
  ["millions of empty mutations", "/TransactionalKV/PreWrite", Buffer.alloc(8e6, Buffer.from([0x12, 0]))],
  ["groups nested a million deep", "/RawKV/RawPut", Buffer.alloc(1e6, 0x7b)],
  ["a timestamp of 70 bits", "/RawKV/RawGet", Buffer.from("0a016b18ffffffffffffffffff7f", "hex")],
  ["a key that ends behind its message", "/RawKV/RawPut", Buffer.from("0a7f6b", "hex")],
  ["a key length of 2^32 + 1", "/RawKV/RawPut", Buffer.from("0a81808080106b", "hex")],
  ["a tag of more than 32 bits", "/RawKV/RawPut", Buffer.from("8a80808010016b", "hex")],
  ["an unknown field of 2^32 bytes", "/RawKV/RawPut", Buffer.from("0a016b7a8080808010", "hex")],
  ["the field number 0", "/RawKV/RawPut", Buffer.from("0a016b0000", "hex")],
])("a request with %s is invalid", async (_, path, message) => {
  expect(await send(path, message)).toBe("INVALID_ARGUMENT");
});

test("a flood of reflection requests in one call is refused", async () => {
  const [path, listServices] = [
    "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
    Buffer.from("3a00", "hex"),
  ];
  expect([await send(path, listServices, {}, 100), await send(path, listServices, {}, 5000)]).toEqual([
    "OK",
    "RESOURCE_EXHAUSTED",
  ]);
});

test("without a password, a foreign name or origin is refused", async () => {
  const get = Buffer.from("0a016b", "hex");
  expect(await send("/RawKV/RawGet", get)).toBe("OK");
  expect(await send("/RawKV/RawGet", get, { ":authority": "rebound.example" })).toBe("PERMISSION_DENIED");
  expect(await send("/RawKV/RawGet", get, { origin: "https://page.example" })).toBe("PERMISSION_DENIED");
});
