// `basalt restore … --into`: brings some keys, or one table, from a restored directory back into a live cluster.
import { unescape } from "node:querystring";
import { pipeline } from "node:stream/promises";
import { badOption, readCertificates } from "../../../config/index";
import type { ValuesOf, restoreOptions } from "../../../config/index";
import { DynamoDbClient } from "../../apis/dynamodb-client";
import type { ProgressLine } from "../../../terminal/index";
import type { Invocation } from "../../subcommand";
import { loadTableTransfers } from "../../../table-transfer/index";
import type { TableTarget } from "../../../table-transfer/index";
import { RedisConnection, isClusteredBasalt, redisAddress, timeOf, withLogin } from "../../../transfer/index";
import type { FoundMoment } from "../moments";
import { withPastData, withPastServer } from "./past-data";
import type { PastMoment } from "./past-data";
import { undoKeys } from "./undo-keys";

export type RestoreCall = Invocation<ValuesOf<typeof restoreOptions>>;

/** As far as the live cluster tells them. */
interface LiveFacts {
  readonly nowMs?: number | undefined;
  readonly isClustered?: boolean;
}

export interface Part {
  /** Whether it changes a live cluster. */
  readonly isLive: boolean;
  /** Rejects if the live cluster cannot be reached. It runs first, because building the directory may take long. */
  check(): Promise<LiveFacts>;
  /** Returns whether everything is back. */
  copy(moment: PastMoment & Pick<FoundMoment, "databases">, progress: ProgressLine): Promise<boolean>;
}

export const STANDARD_OUTPUT = "-";
const CONNECTIONS = 4;

/** undefined for the restore of everything. Throws BasaltError BAD_OPTION. */
export function partOf(call: RestoreCall): Part | undefined {
  const { keys, table, into, as, db } = call.options;
  if (keys !== undefined && table !== undefined) throw badOption("Give either --keys or --table.");
  for (const name of ["--keep-expired", "--evict"])
    if (call.switches.has(name) && keys === undefined) throw badOption(`${name} needs --keys.`);
  if (db !== undefined && keys === undefined) throw badOption("--db needs --keys.");
  if (as !== undefined && table === undefined) throw badOption("--as needs --table.");
  if ((into === undefined) !== ((keys ?? table) === undefined))
    throw badOption(
      "--keys and --table need --into, the address of the live cluster, and --into needs one of them.",
    );
  if (call.switches.has("--dry-run") && (into ?? STANDARD_OUTPUT) === STANDARD_OUTPUT)
    throw badOption(
      "--dry-run needs --into with the address of a live cluster. No other restore replaces anything.",
    );
  if (into === undefined) return undefined;
  return keys === undefined ? tablePart(call, into, table!) : keysPart(call, into, keys);
}

function keysPart({ options, switches }: RestoreCall, into: string, pattern: string): Part {
  const { db } = options;
  const named = /\/(\d+)\/?$/.exec(into)?.[1];
  if (named !== undefined)
    throw badOption(
      `--into names no database, because each key returns to its own. To restore only that database, give --db ${named}.`,
    );
  const address = withLogin(redisAddress(into, readCertificates(options)), options);
  return {
    isLive: true,
    check: async () =>
      (await RedisConnection.open(address)).use(async (live) => ({
        nowMs: await timeOf(live),
        isClustered: await isClusteredBasalt(live),
      })),
    copy(moment, progress) {
      if (db === undefined && moment.databases !== undefined)
        progress.say(
          `That command has changed no other database, so this is done with --db ${moment.databases.join()}. For more, give --db all.`,
        );
      const request = {
        address,
        pattern: Buffer.from(pattern).toString("latin1"),
        databases: db === "all" ? undefined : (db ?? moment.databases),
        keepsExpired: switches.has("--keep-expired"),
        mayEvict: switches.has("--evict"),
        isDryRun: switches.has("--dry-run"),
      };
      return withPastData(moment, (past) => undoKeys(request, past, progress));
    },
  };
}

function tablePart({ options, switches }: RestoreCall, into: string, table: string): Part {
  const fromCopy =
    (use: (source: TableTarget, progress: ProgressLine) => Promise<boolean>): Part["copy"] =>
    (moment, progress) =>
      withPastServer(moment, "dynamodbPort", ({ port, password }) => {
        const own = { ...options, endpoint: `http://127.0.0.1:${port}`, user: "default", password };
        return use({ client: new DynamoDbClient(own), table, key: undefined, connections: 1 }, progress);
      });
  if (into === STANDARD_OUTPUT) {
    if (options.as !== undefined) throw badOption("--into - needs no --as.");
    const print = async (source: TableTarget): Promise<boolean> => {
      const { linesOfTable } = await loadTableTransfers();
      await pipeline(linesOfTable(source), process.stdout, { end: false });
      return true;
    };
    return { isLive: false, check: () => Promise.resolve({}), copy: fromCopy(print) };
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
    async check() {
      await (await loadTableTransfers()).checkTableTarget(target);
      return {};
    },
    copy: fromCopy(async (source, progress) =>
      (await loadTableTransfers()).copyTable(source, target, switches.has("--dry-run"), progress),
    ),
  };
}
