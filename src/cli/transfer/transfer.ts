// The commands `import` and `export`: their arguments, help and errors.
import { BasaltError } from "../../base/index";
import { exportOptions, importOptions, loadOptions, optionsHelp } from "../../config/index";
import { ExitCode } from "../serve";
import { DynamoDbClient } from "../apis/dynamodb-client";
import type * as Tables from "../tables/import-table";
import { separateArguments } from "../arguments";
import { follow } from "./changes/follow";
import { MARKER } from "./changes/marker";
import { checkFile } from "./check/check-file";
import { checkLive } from "./check/check-live";
import { DatabaseMap } from "./database-map";
import { exportFile } from "./export-file";
import { importFile } from "./files/import-file";
import { isRedisAddress, readCertificates, redisAddress } from "./redis-address";
import { importLive } from "./servers/live-copy";

const FOLLOW = "--follow";
const CHECK = "--check";

type ImportOptions = Exclude<ReturnType<typeof loadOptions<typeof importOptions>>, "help">;
type Mode = "copy" | "follow" | "check";

export interface TransferCommandLine {
  readonly environment: NodeJS.ProcessEnv;
  /** Whether `print` goes to a terminal, where a line can change. */
  readonly isTerminal?: boolean;
  /** Calls `handler` when the user presses Ctrl-C. Without it, Ctrl-C ends the process. */
  readonly onInterrupt?: (handler: () => void) => void;
  /** For a caller that has loaded this module already. Otherwise it is loaded for --table, with its parsers. */
  readonly tables?: Promise<typeof Tables>;
  print(text: string): void;
  complain(sentence: string): void;
}

/** Runs `basalt import WORDS` and returns the exit code. */
export function runImport(words: readonly string[], line: TransferCommandLine): Promise<number> {
  return answering(line, async () => {
    const { given, flags } = separateArguments(words.filter((word) => word !== FOLLOW && word !== CHECK));
    const options = loadOptions(importOptions, flags, line, "import");
    if (options === "help") return helped(line, importHelp());
    const [source] = named("import", "dump.rdb", given);
    const mode = modeOf(words);
    const run = options.table === undefined ? importRedis : importDynamoDb;
    return (await run(source, mode, options, line)) ? ExitCode.stopped : ExitCode.cannotStart;
  });
}

function modeOf(words: readonly string[]): Mode {
  if (!words.includes(CHECK)) return words.includes(FOLLOW) ? "follow" : "copy";
  if (!words.includes(FOLLOW)) return "check";
  throw badOption("--check only compares. Run it as a second command, beside the one with --follow.");
}

async function importDynamoDb(
  source: string,
  mode: Mode,
  options: ImportOptions,
  line: TransferCommandLine,
): Promise<boolean> {
  const { table = "", key, connections } = options;
  if (mode === "check") throw badOption("--check compares the keys of Redis, and no tables.");
  if (mode === "follow" || isRedisAddress(source))
    throw badOption("--table takes the files of an export, and neither an address nor --follow.");
  const { importTable } = await (line.tables ?? import("../tables/import-table.js"));
  return importTable(
    source,
    { client: new DynamoDbClient(options), table, key, connections },
    outputOf(line),
  );
}

function importRedis(
  given: string,
  mode: Mode,
  options: ImportOptions,
  line: TransferCommandLine,
): Promise<boolean> {
  const { connections, copyBy, masterName, masterUser, masterPassword } = options;
  if (
    options.key !== undefined ||
    (!isRedisAddress(given) && /\.(jsonl?|ndjson|[ct]sv)(\.gz)?$/i.test(given))
  )
    throw badOption("An export of DynamoDB needs the name of its table. Give --table.");
  const [certificates, output] = [readCertificates(options), outputOf(line)];
  const target = {
    address: redisAddress(options.server),
    certificates,
    connections,
    databases: new DatabaseMap(options.databaseMap),
    mayDelete: options.replaceAll === "yes",
  };
  const masterLogin =
    masterUser === undefined && masterPassword === ""
      ? undefined
      : { user: masterUser ?? "", password: masterPassword };
  if (!isRedisAddress(given)) {
    if (mode === "follow") throw notLive(FOLLOW, given);
    if (copyBy === "scan") throw notLive("--copy-by", given);
    if ((masterName ?? masterLogin) !== undefined) throw notLive("--master-…", given);
    return mode === "check" ? checkFile(given, target, output) : importFile(given, target, output);
  }
  const source = { address: redisAddress(given), certificates, masterName, masterLogin };
  if (mode === "check") return checkLive(source, target, output);
  if (mode === "copy") return importLive(source, target, copyBy, output);
  if (copyBy === "scan")
    throw badOption("--follow cannot use --copy-by scan, because only a replica gets the changes.");
  return follow({ source, target, onInterrupt: line.onInterrupt ?? (() => undefined) }, output);
}

/** Runs `basalt export WORDS` and returns the exit code. */
export function runExport(words: readonly string[], line: TransferCommandLine): Promise<number> {
  return answering(line, async () => {
    const { given, flags } = separateArguments(words);
    const options = loadOptions(exportOptions, flags, line, "export");
    if (options === "help") return helped(line, exportHelp());
    const [path] = named("export", "dump.rdb", given);
    await exportFile(path, redisAddress(options.server), readCertificates(options), outputOf(line));
    return ExitCode.stopped;
  });
}

async function answering(line: TransferCommandLine, run: () => Promise<number>): Promise<number> {
  try {
    return await run();
  } catch (error) {
    if (!(error instanceof BasaltError)) throw error;
    line.complain(error.message);
    return ExitCode.cannotStart;
  }
}

function outputOf(line: TransferCommandLine) {
  return { isTerminal: line.isTerminal ?? false, print: (text: string) => line.print(text) };
}

function helped(line: TransferCommandLine, text: string): number {
  line.print(text);
  return ExitCode.stopped;
}

/** The one argument of a command. */
function named(command: string, example: string, given: readonly string[]): [string] {
  const [first, second] = given;
  if (first !== undefined && second === undefined) return [first];
  const problem = first === undefined ? "a file is missing" : `\`${second}\` is one argument too many`;
  throw new BasaltError("BAD_OPTION", `The command is \`${command} ${example}\`, but ${problem}.`);
}

function badOption(sentence: string): BasaltError {
  return new BasaltError("BAD_OPTION", sentence);
}

function notLive(option: string, source: string): BasaltError {
  return badOption(
    `${option} needs the address of a Redis server, such as redis://host:6379, and not \`${source}\`.`,
  );
}

function importHelp(): string {
  return `Usage: basalt import FILE [--check] [OPTIONS]
       basalt import redis://HOST:PORT [--follow | --check] [OPTIONS]
       basalt import PATH --table NAME [--key KEY] [OPTIONS]

Loads the data of Redis or Valkey into a running Basalt. Keys that exist are replaced, and all others stay. The command can be
repeated. It names each key that could not be stored, and then its exit code is 1.

FILE is a dump (dump.rdb), an append-only file or its folder, or a tar archive of these. It may be compressed, and - is the
standard input. Nothing is changed before all of it has been checked. An append-only file needs an empty Basalt.

The address is that of a server, of any node of a Redis Cluster, or of a Sentinel. Its data wait in TMPDIR. If it takes no
replicas, the keys are copied one by one, and not as they are at one moment.

With --check, nothing is changed. The command compares the source with Basalt, lists the keys that differ, and then its exit
code is 1. It can run beside an import with --follow.

With --follow, it copies all data and then every change, until you switch over:

  1. Start the command, and wait until it says that Basalt is up to date.
  2. Stop the applications that write to Redis.
  3. Press Ctrl-C. The command ends when Basalt has everything. Redis must still run and answer INFO, or the exit code is 1.
  4. Compare: run the command with --check instead of --follow.
  5. Start the applications with the address of Basalt.

If the command is interrupted in another way, start it again: it goes on where it has stopped. Until it ends, only it may write
to Basalt, and keys do not expire by themselves. The key ${MARKER} notes how far it is.

With --table, PATH is the folder of an export of DynamoDB, or one file: JSON lines, a JSON array, the output of
\`aws dynamodb scan\`, or CSV, gzipped or not. The items go to the DynamoDB port (--endpoint, --user, --password).

Options:
${optionsHelp(importOptions)}
`;
}

function exportHelp(): string {
  return `Usage: basalt export FILE [OPTIONS]

Writes all data of a running Basalt, as they are at one moment, to a dump file. With several shards, writes wait for
a few round trips at the beginning. redis-server 7.0 and later can load the file: stop that server, put the file in place of its
dump.rdb, and start it again with \`--appendonly no\`. If FILE exists, it is replaced when the new file is complete.

Options:
${optionsHelp(exportOptions)}
`;
}
