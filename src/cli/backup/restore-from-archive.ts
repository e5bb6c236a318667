// `basalt restore FROM --at TIME`: turns its options into a request to tools/archive-restore/.
import { unescape } from "node:querystring";
import { badOption, readCertificates } from "../../base/config/index";
import type { ValuesOf, restoreOptions } from "../../base/config/index";
import { loadRestores } from "../../tools/archive-restore/index";
import type { Part, PastLogin } from "../../tools/archive-restore/index";
import { ProgressLine } from "../../tools/terminal/index";
import { redisAddress, withLogin } from "../../tools/key-transfer/index";
import { DynamoDbClient } from "../apis/dynamodb-client";
import { placeOf } from "../archive/archive-place";
import type { Invocation } from "../subcommand";

type RestoreCall = Invocation<ValuesOf<typeof restoreOptions>>;

const DEFAULT_DIRECTORY = "restored";
const STANDARD_OUTPUT = "-";
const CONNECTIONS = 4;

/** Returns whether everything is back. */
export async function restoreFromArchive(call: RestoreCall, from: string): Promise<boolean> {
  const { at, before, dir, into } = call.options;
  const nowMs = Date.now();
  if (at !== undefined && before !== undefined) throw badOption("Give either --at or --before.");
  const part = await partOf(call);
  if (part !== undefined && dir !== undefined)
    throw badOption("--into needs no --dir. Its temporary directory lies in TMPDIR.");
  const moment = at === undefined ? { entry: before! } : { time: at };
  const output = into === STANDARD_OUTPUT ? { print: (text: string) => call.complain(text.trimEnd()) } : call;
  const { restoreMoment } = await loadRestores();
  return restoreMoment(
    { place: placeOf(from, call.options), moment, nowMs, into: part ?? dir ?? DEFAULT_DIRECTORY },
    new ProgressLine(output),
  );
}

/** undefined for the restore of everything. Rejects with BasaltError BAD_OPTION. */
async function partOf(call: RestoreCall): Promise<Part | undefined> {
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
  return keys === undefined ? tableOf(call, into, table!) : keysOf(call, into, keys);
}

async function keysOf({ options, switches }: RestoreCall, into: string, pattern: string): Promise<Part> {
  const named = /\/(\d+)\/?$/.exec(into)?.[1];
  if (named !== undefined)
    throw badOption(
      `--into names no database, because each key returns to its own. To restore only that database, give --db ${named}.`,
    );
  const request = {
    address: withLogin(redisAddress(into, readCertificates(options)), options),
    pattern: Buffer.from(pattern).toString("latin1"),
    keepsExpired: switches.has("--keep-expired"),
    mayEvict: switches.has("--evict"),
    isDryRun: switches.has("--dry-run"),
  };
  return (await loadRestores()).keysPart(request, options.db);
}

async function tableOf({ options, switches }: RestoreCall, into: string, table: string): Promise<Part> {
  const past = { table, connect: (login: PastLogin) => new DynamoDbClient({ ...options, ...login }) };
  if (into === STANDARD_OUTPUT) {
    if (options.as !== undefined) throw badOption("--into - needs no --as.");
    return (await loadRestores()).printedTablePart(past, process.stdout);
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
  return (await loadRestores()).tablePart(past, target, switches.has("--dry-run"));
}
