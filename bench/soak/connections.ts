// A connection of each protocol, and the random requests that it sends. Every protocol has keys of its own, and adds and removes them.
// No request may fail.
import { once } from "node:events";
import { Agent } from "node:http";
import { connect } from "node:net";
import { Client, credentials } from "@grpc/grpc-js";
import { BasaltError } from "../../src/base/primitives/index";
import type { SeededRandom } from "../../src/base/primitives/index";
import { KvMessages } from "../../src/cluster/messages/index";
import { ReplyCounter } from "../../src/formats/resp/index";
import { ask } from "../dynamodb/calls";
import { itemOf, keyOf, requestOf } from "../dynamodb/loads";
import { post } from "../servers/index";
import type { Protocol } from "../servers/index";
import type { SoakLoadSpec } from "./load-messages";
import { mixedCommands } from "./mixed-commands";

/** It has two global indexes. */
export const TABLE = "indexed";

export interface Connection {
  /** Sends a request, or a pipeline of Redis commands. Rejects if one fails. */
  roundTrip(): Promise<unknown>;
  close(): void;
}

type Connector = (port: number, spec: SoakLoadSpec, random: SeededRandom) => Connection | Promise<Connection>;

const redis: Connector = async (port, { pipeline, keys, valueBytes }, random) => {
  const socket = connect({ host: "127.0.0.1", port, noDelay: true });
  await once(socket, "connect");
  const counter = new ReplyCounter();
  const chunks = socket[Symbol.asyncIterator]() as AsyncIterator<Buffer, undefined>;
  return {
    async roundTrip() {
      socket.write(mixedCommands(random, pipeline, keys, valueBytes));
      for (let outstanding = pipeline; outstanding > 0;) {
        const { value: chunk } = await chunks.next();
        if (chunk === undefined)
          throw new BasaltError("CONNECTION_CLOSED", "The server closed a connection.");
        outstanding -= counter.push(chunk);
      }
      if (counter.errors > 0) throw new BasaltError("ERROR_REPLY", `Error reply: ${counter.firstError}`);
    },
    // Half of the connections end properly, half are cut off.
    close: () => (random.below(2) === 0 ? socket.end() : socket.resetAndDestroy()),
  };
};

const dynamodb: Connector = (port, { keys }, random) => {
  const agent = new Agent({ keepAlive: true });
  const item = (): number => random.below(keys);
  const of = (call: "get" | "put" | "query" | "queryIndex") => (): readonly [string, object] =>
    requestOf({ table: TABLE, call }, item(), random.below(2));
  const requests: readonly (() => readonly [string, object])[] = [
    of("get"),
    of("get"),
    of("put"),
    of("put"),
    of("query"),
    of("queryIndex"),
    () => ["DeleteItem", { TableName: TABLE, Key: keyOf(item()) }],
    () => {
      const first = item();
      const puts = [first, (first + keys / 2) % keys].map((number) => ({
        Put: { TableName: TABLE, Item: itemOf(Math.floor(number)) },
      }));
      return ["TransactWriteItems", { TransactItems: puts }];
    },
  ];
  return { roundTrip: () => ask(port, ...random.pick(requests)(), agent), close: () => agent.destroy() };
};

const http: Connector = (port, { keys, valueBytes }, random) => {
  const agent = new Agent({ keepAlive: true });
  const key = (): string => `http:${random.below(keys)}`;
  const set = (): object => ({
    query: "SET $1 $2",
    params: [key(), random.bytes(valueBytes >> 1).toString("hex")],
  });
  const get = (consistency: string): object => ({ query: "GET $1", params: [key()], consistency });
  const requests: readonly (() => readonly [string, object])[] = [
    () => ["execute", get("strong")],
    () => ["execute", get("eventual")],
    () => ["execute", set()],
    () => ["execute", { query: "DEL $1", params: [key()] }],
    () => ["transaction", { queries: [set(), set()] }],
  ];
  return {
    roundTrip() {
      const [call, body] = random.pick(requests)();
      return post(
        { port, path: `/v1/${call}`, headers: { "Content-Type": "application/json" }, agent },
        body,
      );
    },
    close: () => agent.destroy(),
  };
};

const grpc: Connector = (port, { keys, valueBytes }, random) => {
  const options = { "grpc.use_local_subchannel_pool": 1, "grpc.enable_http_proxy": 0 };
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), options);
  const call = (name: string, request: Uint8Array): Promise<Buffer> =>
    new Promise((resolve, reject) => {
      const asItIs = (bytes: Buffer): Buffer => bytes;
      client.makeUnaryRequest(`/${name}`, asItIs, asItIs, Buffer.from(request), (error, answer) =>
        error === null ? resolve(answer!) : reject(error),
      );
    });
  const key = (): string => `ordered:${random.below(keys)}`;
  const value = (): string => random.bytes(valueBytes).toString("latin1");
  const put = () => call("RawKV/RawPut", KvMessages.putRequest.encode({ key: key(), value: value() }));
  const get = () => call("RawKV/RawGet", KvMessages.rawGetRequest.encode({ key: key() }));
  const requests = [
    put,
    put,
    get,
    get,
    () => call("RawKV/RawDelete", KvMessages.keyRequest.encode({ key: key() })),
    () => call("RawKV/RawScanAt", KvMessages.rawScanRequest.encode({ startKey: key(), limit: 10n })),
  ];
  return { roundTrip: () => random.pick(requests)(), close: () => client.close() };
};

export const connectors: Readonly<Record<Protocol, Connector>> = { redis, dynamodb, grpc, http };
