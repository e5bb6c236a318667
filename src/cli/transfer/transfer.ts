// The commands `import` and `export`: their arguments, help and errors.
import { BasaltError } from "../../base/index";
import { exportOptions, importOptions, loadOptions, optionsHelp } from "../../config/index";
import { ExitCode } from "../serve";
import { DynamoDbClient } from "../dynamodb-client";
import { importTable } from "../tables/import-table";
import { exportFile } from "./export-file";
import { importFile } from "./import-file";
import { importLive } from "./live-copy";
import { follow } from "./follow";
import { isRedisAddress, readCertificates, redisAddress } from "./redis-address";
import { MARKER } from "./stream-applier";
import { separateArguments } from "../arguments";

const FOLLOW = "--follow";

export interface TransferCommandLine {
  readonly environment: NodeJS.ProcessEnv;
  /** Whether `print` goes to a terminal, where a line can change. */
  readonly isTerminal?: boolean;
  /** Calls `handler` when the user presses Ctrl-C. Without it, Ctrl-C ends the process. */
  readonly onInterrupt?: (handler: () => void) => void;
  print(text: string): void;
  complain(sentence: string): void;
}

/** Runs `basalt import WORDS` and returns the exit code. */
export function runImport(words: readonly string[], line: TransferCommandLine): Promise<number> {
  return answering(line, async () => {
    const { given, flags } = separateArguments(words.filter((word) => word !== FOLLOW));
    const options = loadOptions(importOptions, flags, line.environment, "import");
    if (options === "help") return helped(line, importHelp());
    const [source] = named("import", "dump.rdb", given);
    const { table, key, connections } = options;
    if (table !== undefined) {
      if (words.includes(FOLLOW) || isRedisAddress(source))
        throw new BasaltError(
          "BAD_OPTION",
          "--table takes the files of an export, and neither an address nor --follow.",
        );
      const client = new DynamoDbClient(options);
      const isComplete = await importTable(source, { client, table, key, connections }, outputOf(line));
      return isComplete ? ExitCode.stopped : ExitCode.cannotStart;
    }
    if (key !== undefined || /\.json(\.gz)?$/.test(source))
      throw new BasaltError("BAD_OPTION", "An export of DynamoDB needs the name of its table. Give --table.");
    const target = {
      address: redisAddress(options.server),
      certificates: readCertificates(options),
      connections: options.connections,
    };
    if (words.includes(FOLLOW)) {
      if (!isRedisAddress(source)) throw notLive(source);
      const isComplete = await follow(
        {
          source: redisAddress(source),
          target: target.address,
          certificates: target.certificates,
          connections: target.connections,
          mayDelete: options.replaceAll === "yes",
          onInterrupt: line.onInterrupt ?? (() => undefined),
        },
        outputOf(line),
      );
      return isComplete ? ExitCode.stopped : ExitCode.cannotStart;
    }
    if (isRedisAddress(source)) {
      const isComplete = await importLive(redisAddress(source), target, outputOf(line));
      return isComplete ? ExitCode.stopped : ExitCode.cannotStart;
    }
    return (await importFile(source, target, outputOf(line))) ? ExitCode.stopped : ExitCode.cannotStart;
  });
}

/** Runs `basalt export WORDS` and returns the exit code. */
export function runExport(words: readonly string[], line: TransferCommandLine): Promise<number> {
  return answering(line, async () => {
    const { given, flags } = separateArguments(words);
    const options = loadOptions(exportOptions, flags, line.environment, "export");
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

function notLive(source: string): BasaltError {
  return new BasaltError(
    "BAD_OPTION",
    `--follow needs the address of a Redis server, such as redis://host:6379, and not \`${source}\`.`,
  );
}

function importHelp(): string {
  return `Usage: basalt import FILE [OPTIONS]
       basalt import redis://HOST:PORT [--follow] [OPTIONS]
       basalt import PATH --table NAME [--key KEY] [OPTIONS]

Loads a dump file of Redis (dump.rdb), or the data of a live Redis server, into a running Basalt. Keys that exist are replaced,
and all others stay. The command can be repeated. It names each key that could not be stored, and then its exit code is 1.
Nothing is changed before the whole dump has been checked. The dump of a live server waits in TMPDIR meanwhile. Of a Redis
Cluster with several masters, import the dump file of each master.

With --follow, it then copies every change, until you switch over:

  1. Start the command, and wait until it says that Basalt is up to date.
  2. Stop the applications that write to Redis.
  3. Press Ctrl-C. The command ends when Basalt has everything. Redis must still run and answer INFO, or the exit code is 1.
  4. Start the applications with the address of Basalt.

If the command is interrupted in another way, start it again: it goes on where it has stopped. Until it ends, only it may write
to Basalt, and keys do not expire by themselves. The key ${MARKER} notes how far it is.

With --table, PATH is an export of DynamoDB: its folder, or one file of DynamoDB JSON, gzipped or not. The items go to the
DynamoDB port (--endpoint, --user, --password).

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
