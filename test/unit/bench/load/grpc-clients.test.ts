// Tests the load generator for gRPC. Node's own HTTP/2 server takes the place of etcd.
import { createServer } from "node:http2";
import type { Http2Server, IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { GeneratorProcess } from "../../../../bench/load/index";

interface Put {
  readonly path: string | undefined;
  readonly key: string;
  readonly valueBytes: number;
}

const VALUE_BYTES = 200;
/** The prefix of gRPC for a message of two bytes, and the message. */
const ANSWER = Buffer.from([0, 0, 0, 0, 2, 0x0a, 0x00]);

let server: Http2Server;
let puts: Put[];
/** Puts are refused once there were this many. */
let refusedFrom: number;

beforeEach(async () => {
  puts = [];
  refusedFrom = Infinity;
  server = createServer();
  server.on("stream", (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
    const chunks: Buffer[] = [];
    stream.on("data", (chunk: Buffer) => chunks.push(chunk));
    stream.on("end", () => {
      puts.push(putOf(headers[":path"], Buffer.concat(chunks)));
      if (puts.length > refusedFrom) refuse(stream);
      else answer(stream);
    });
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
});
afterEach(() => server.close());

function answer(stream: ServerHttp2Stream): void {
  stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
  stream.end(ANSWER);
}

function refuse(stream: ServerHttp2Stream): void {
  stream.respond({ ":status": 200, "grpc-status": "8" }, { endStream: true });
}

/** Reads a PutRequest with a key of 16 bytes and a value whose length takes two bytes. */
function putOf(path: string | undefined, bytes: Buffer): Put {
  expect(bytes.readUInt32BE(1)).toBe(bytes.length - 5);
  expect([...bytes.subarray(5, 7)]).toEqual([0x0a, 16]);
  expect(bytes[23]).toBe(0x12);
  return {
    path,
    key: bytes.toString("latin1", 7, 23),
    valueBytes: (bytes[24]! & 127) + bytes[25]! * 128,
  };
}

async function load<Result>(use: (generator: GeneratorProcess) => Promise<Result>): Promise<Result> {
  const { port } = server.address() as AddressInfo;
  const data = { keys: 1000, valueBytes: VALUE_BYTES, distribution: "uniform", seed: 1 } as const;
  const generator = await GeneratorProcess.start(
    { port, workload: "set", clients: 500, pipeline: 1, ...data, grpc: { call: "etcdPut", connections: 2 } },
    process.env,
  );
  try {
    return await use(generator);
  } finally {
    await generator.stop();
  }
}

test("all clients put keys and values, although the first window does not hold all requests", async () => {
  const { operations, latency } = await load((generator) => generator.closedLoop(0.5));
  expect(operations).toBeGreaterThanOrEqual(500);
  expect(latency.count).toBe(operations);
  // Each connection sends one request before the load.
  expect(puts).toHaveLength(operations + 2);
  for (const put of puts) {
    expect(put).toEqual({
      path: "/etcdserverpb.KV/Put",
      key: expect.stringMatching(/^key:0{9}\d{3}$/) as string,
      valueBytes: VALUE_BYTES,
    });
  }
  expect(new Set(puts.map(({ key }) => key)).size).toBeGreaterThan(100);
});

test("a refused Put fails the load", async () => {
  refusedFrom = 100;
  await expect(load((generator) => generator.closedLoop(5))).rejects.toThrow("it has refused a call");
});
