// `basalt restore … --into`: brings some keys, or one table, from a restored directory back into a live cluster. A private server reads that
// directory. Its time stands still at the restored moment, so nothing expires while it is read.
import { randomBytes } from "node:crypto";
import { unescape } from "node:querystring";
import { pipeline } from "node:stream/promises";
import { badOption, loadServerConfig, optionName } from "../../config/index";
import type { ValuesOf, restoreOptions } from "../../config/index";
import { createLogger } from "../../observability/index";
import { hasFieldExpiries, withFieldExpiries } from "../../rdb/index";
import type { KeyRecord } from "../../rdb/index";
import { startServer } from "../../server/index";
import { DynamoDbClient } from "../apis/dynamodb-client";
import type { ProgressLine } from "../progress-line";
import type { Invocation } from "../subcommand";
import { checkTableTarget, copyTable, linesOfTable } from "../tables/copy-table";
import type { TableTarget } from "../tables/import-table";
import { count } from "../texts";
import { DatabaseMap } from "../transfer/database-map";
import { DumpLoad } from "../transfer/dump-reading";
import { allKeys } from "../transfer/key-scan";
import { readCertificates, redisAddress, withLogin } from "../transfer/redis-address";
import type { RedisAddress } from "../transfer/redis-address";
import { RedisConnection, timeOf } from "../transfer/redis-connection";

export type RestoreCall = Invocation<ValuesOf<typeof restoreOptions>>;

export interface Part {
  /** Whether it changes a live cluster. */
  readonly isLive: boolean;
  /**
   * Rejects if the live cluster cannot be reached. It runs first, because building the directory may take long. Resolves with the cluster's
   * time, if it tells that.
   */
  check(): Promise<number | undefined>;
  /** Returns whether everything is back. */
  copy(directory: string, momentMs: number, progress: ProgressLine): Promise<boolean>;
}

export const STANDARD_OUTPUT = "-";
const CONNECTIONS = 4;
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

/** undefined for the restore of everything. Throws BasaltError BAD_OPTION. */
export function partOf(call: RestoreCall): Part | undefined {
  const { keys, table, into, as } = call.options;
  const keepsExpired = call.switches.has("--keep-expired");
  if (keys !== undefined && table !== undefined) throw badOption("Give either --keys or --table.");
  if (keepsExpired && keys === undefined) throw badOption("--keep-expired needs --keys.");
  if (as !== undefined && table === undefined) throw badOption("--as needs --table.");
  if ((into === undefined) !== ((keys ?? table) === undefined))
    throw badOption(
      "--keys and --table need --into, the address of the live cluster, and --into needs one of them.",
    );
  if (into === undefined) return undefined;
  if (keys === undefined) return tablePart(call, into, table!);
  return keysPart(
    withLogin(redisAddress(into, readCertificates(call.options)), call.options),
    keys,
    keepsExpired,
  );
}

function keysPart(address: RedisAddress, pattern: string, keepsExpired: boolean): Part {
  return {
    isLive: true,
    check: async () => (await RedisConnection.open(address)).use(timeOf),
    copy: (directory, momentMs, progress) =>
      withServer(directory, momentMs, "redisPort", async (port, password) => {
        const source = { host: "127.0.0.1", port, isEncrypted: false, user: "", password };
        const load = new DumpLoad(
          { address, connections: CONNECTIONS, databases: new DatabaseMap() },
          progress,
        );
        let [matches, expired] = [0, 0];
        try {
          await load.connect();
          for await (const key of allKeys(source, load, Buffer.from(pattern).toString("latin1"))) {
            matches++;
            // Storing an expired key would delete the live one.
            if (hasPassed(key.expiryMs) && ++expired && !keepsExpired) continue;
            await load.add({ kind: "key", key: keepsExpired ? revived(key) : key });
          }
          if (matches === 0)
            throw badOption(`No key of that moment matches ${pattern}. Nothing was changed.`);
          const fate = keepsExpired
            ? "They are back without a time to live."
            : "To bring them back, too, add --keep-expired.";
          if (expired > 0) progress.say(`${count(expired)} of the keys have expired since. ${fate}`);
          return await load.finish();
        } finally {
          load.close();
        }
      }),
  };
}

function hasPassed(expiryMs: number): boolean {
  return expiryMs !== 0 && expiryMs <= Date.now();
}

function revived(key: KeyRecord): KeyRecord {
  const unlessPassed = (expiryMs: number): number => (hasPassed(expiryMs) ? 0 : expiryMs);
  const fields = hasFieldExpiries(key.type) ? withFieldExpiries(key.payload, unlessPassed) : {};
  return { ...key, ...fields, expiryMs: unlessPassed(key.expiryMs) };
}

function tablePart({ options }: RestoreCall, into: string, table: string): Part {
  const fromCopy =
    (use: (source: TableTarget, progress: ProgressLine) => Promise<boolean>): Part["copy"] =>
    (directory, momentMs, progress) =>
      withServer(directory, momentMs, "dynamodbPort", (port, password) => {
        const own = { ...options, endpoint: `http://127.0.0.1:${port}`, user: "default", password };
        return use({ client: new DynamoDbClient(own), table, key: undefined, connections: 1 }, progress);
      });
  if (into === STANDARD_OUTPUT) {
    if (options.as !== undefined) throw badOption("--into - needs no --as.");
    const print = (source: TableTarget): Promise<boolean> =>
      pipeline(linesOfTable(source), process.stdout, { end: false }).then(() => true);
    return { isLive: false, check: () => Promise.resolve(undefined), copy: fromCopy(print) };
  }
  const url = /^https?:\/\//.test(into) && URL.canParse(into) ? new URL(into) : undefined;
  if (url === undefined)
    throw badOption("With --table, --into is the DynamoDB port, such as http://127.0.0.1:8000.");
  const login = {
    user: unescape(url.username) || options.user,
    password: unescape(url.password) || options.password,
  };
  const client = new DynamoDbClient({ ...options, ...login, endpoint: url.origin });
  const target = { client, table: options.as ?? table, key: undefined, connections: CONNECTIONS };
  return {
    isLive: true,
    check: () => checkTableTarget(target).then(() => undefined),
    copy: fromCopy((source, progress) => copyTable(source, target, progress)),
  };
}

/** The server has one port, on loopback and with a password of its own. */
async function withServer<T>(
  directory: string,
  momentMs: number,
  open: (typeof PORTS)[number],
  use: (port: number, password: string) => Promise<T>,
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
    return await Promise.race([use(server.ports[open.replace("Port", "")]!, requirepass), failed]);
  } finally {
    await server.stop();
  }
}
