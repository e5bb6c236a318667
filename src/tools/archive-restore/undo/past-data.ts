// The private server that reads a restored directory. Its time stands still at the restored moment, so nothing expires while it is read.
import { randomBytes } from "node:crypto";
import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { loadServerConfig, optionName } from "../../../base/config/index";
import { FEED_LIST_ROW, FeedList } from "../../../database/kv/index";
import type { FeedDefinition } from "../../../database/kv/index";
import { createLogger } from "../../../base/observability/index";
import { FIRST_GROUP } from "../../../database/routing/index";
import {
  DICTIONARIES_ROW,
  INDEX_LIST_ROW,
  decodeDictionaries,
  decodeIndexList,
} from "../../../database/search/index";
import type { ListedIndex } from "../../../database/search/index";
import { startServer } from "../../../server/process/index";
import { TABLE_DEFINITIONS } from "../../../storage/engine/index";
import type { RowStorage } from "../../../storage/engine/index";
import type { RedisAddress } from "../../key-transfer/index";
import { RedisConnection } from "../../key-transfer/index";

const PORTS = [
  "redisPort",
  "adminPort",
  "kvPort",
  "dynamodbPort",
  "routerPort",
  "managerPort",
  "routerMetricsPort",
  "managerMetricsPort",
] as const;
const ALL_ROWS = { maxRows: 2 ** 20, maxBytes: 2 ** 30 } as const;

export interface PastMoment {
  readonly directory: string;
  readonly momentMs: number;
}

export interface PastServer {
  readonly port: number;
  readonly password: string;
  readonly storage: RowStorage;
}

/** The Redis keys of the moment, and the definitions that no command shows completely. */
export interface PastData {
  readonly address: RedisAddress;
  readonly indexes: readonly ListedIndex[];
  readonly dictionaries: ListedIndex["synonyms"];
  readonly feeds: readonly FeedDefinition[];
  readonly tables: readonly string[];
}

export function withPastData<T>(moment: PastMoment, use: (past: PastData) => Promise<T>): Promise<T> {
  return withPastServer(moment, "redisPort", async ({ port, password, storage }) => {
    const address = { host: "127.0.0.1", port, isEncrypted: false, user: "", password };
    // This waits for the transactions that were under way at that moment.
    await (await RedisConnection.open(address)).use((connection) => connection.demand("DBSIZE"));
    const row = (key: ByteString): ByteString | null => whole(storage.get(FIRST_GROUP, key, "anywhere"));
    const tables = whole(storage.scan(FIRST_GROUP, { ...TABLE_DEFINITIONS, ...ALL_ROWS }, "anywhere"));
    return use({
      address,
      indexes: decodeIndexList(row(INDEX_LIST_ROW)),
      dictionaries: decodeDictionaries(row(DICTIONARIES_ROW)),
      feeds: FeedList.decode(row(FEED_LIST_ROW)).definitions,
      tables: tables.keys.map((key) => key.slice(TABLE_DEFINITIONS.lower.length)),
    });
  });
}

function whole<T>(read: T): Exclude<T, symbol> {
  assert(typeof read !== "symbol", "a read that may block is answered");
  return read as Exclude<T, symbol>;
}

/** The server has one port, on loopback and with a password of its own. */
export async function withPastServer<T>(
  { directory, momentMs }: PastMoment,
  open: (typeof PORTS)[number],
  use: (server: PastServer) => Promise<T>,
): Promise<T> {
  const requirepass = randomBytes(16).toString("hex");
  const ports = Object.fromEntries(PORTS.map((key) => [key, key === open ? "0" : "off"]));
  const values = { ...ports, host: "127.0.0.1", dataDir: directory, requirepass, fsync: "never" };
  const flags = Object.entries(values).map(([key, text]) => ({ key, text, place: `--${optionName(key)}` }));
  const server = await startServer(
    loadServerConfig({ flags, environment: {} }),
    createLogger("error"),
    undefined,
    undefined,
    {
      evaluator: (clock) => ({ clock: { wallMs: () => momentMs, monotonicMs: () => clock.monotonicMs() } }),
    },
  );
  try {
    const failed = server.failed.then((error) => Promise.reject(error));
    const port = server.ports[open.replace("Port", "")]!;
    return await Promise.race([
      use({ port, password: requirepass, storage: server.node.options.disk.storage }),
      failed,
    ]);
  } finally {
    await server.stop();
  }
}
