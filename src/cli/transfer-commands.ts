// The commands `import` and `export`: their arguments, help and errors.
import type { BasaltError } from "../base/primitives/index";
import { badOption, exportOptions, importOptions, readCertificates } from "../base/config/index";
import type { ValuesOf } from "../base/config/index";
import { DynamoDbClient } from "./apis/dynamodb-client";
import { withPortOf } from "./apis/node-ports";
import { ProgressLine } from "../tools/terminal/index";
import { subcommand } from "./subcommand";
import type { Invocation, Subcommand } from "./subcommand";
import {
  DatabaseMap,
  EXPORT_MARKER,
  IMPORT_MARKER,
  exportFile,
  isRedisAddress,
  loadTransfers,
  redisAddress,
  wholeTarget,
  withLogin,
} from "../tools/key-transfer/index";
import type { RedisAddress } from "../tools/key-transfer/index";
import { loadTableTransfers } from "../tools/table-transfer/index";

type ImportCall = Invocation<ValuesOf<typeof importOptions>>;
type SharedOptions = Pick<ImportCall["options"], keyof typeof importOptions & keyof typeof exportOptions>;
type Mode = "copy" | "follow" | "check";

const SWITCHES = { "--follow": "also copy every later change", "--check": "only compare" };

const IMPORT_DESCRIPTION = `Loads the data of Redis or Valkey into a running Basalt. Keys that exist are replaced, and all others stay. The command can be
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
to Basalt, and keys do not expire by themselves. The key ${IMPORT_MARKER} notes how far it is.

With --table, PATH is the folder of an export of DynamoDB, or one file: JSON lines, a JSON array, the output of
\`aws dynamodb scan\`, or CSV, gzipped or not. The items go to the DynamoDB port (--endpoint, --user, --password).`;

export function importCommand(): Subcommand {
  return subcommand({
    usage: `FILE [--check] [OPTIONS]
       basalt import redis://HOST:PORT [--follow | --check] [OPTIONS]
       basalt import PATH --table NAME [--key KEY] [OPTIONS]`,
    description: IMPORT_DESCRIPTION,
    options: importOptions,
    switches: SWITCHES,
    argument: "FILE",
    misused: misuseOf("import"),
    async run(call, source) {
      const { table, key, connections } = call.options;
      const mode = modeOf(call.switches);
      if (table === undefined) return importRedis(source, mode, call);
      if (mode === "check") throw badOption("--check compares the keys of Redis, and no tables.");
      if (mode === "follow" || isRedisAddress(source))
        throw badOption("--table takes the files of an export, and neither an address nor --follow.");
      const client = new DynamoDbClient(await withPortOf(call, "dynamodb"));
      return (await loadTableTransfers()).importTable(source, { client, table, key, connections }, call);
    },
  });
}

const EXPORT_DESCRIPTION = `Copies the Redis keys and functions of a running Basalt to a dump file, or to a live Redis or Valkey.

FILE gets them as they are at one moment. With several shards, writes wait for a few round trips at the beginning. redis-server 7.0
and later can load the file: stop that server, put the file in place of its dump.rdb, and start it again with \`--appendonly no\`.
If FILE exists, it is replaced when the new file is complete. The file has no users, settings or scripts. It also lacks DynamoDB
tables, ordered keys and search indexes, and the command warns if there are any. \`basalt backup\` has everything.

The address is that of one empty server: Redis 6.2 or later, or Valkey. The keys are copied one by one, and both sides are compared
at the end. The command names everything that the target lacks, and then its exit code is 1. --check only compares.

With --follow, it copies all keys and then every change, until you switch over:

  1. Start the command, and wait until it says that the target is up to date.
  2. Stop the applications that write to Basalt.
  3. Press Ctrl-C. The command copies the last changes, and compares both sides.
  4. Start the applications with the address of the target.

If the command is interrupted in another way, start it again: it goes on where it has stopped. Until it ends, only it may write
to the target. The key ${EXPORT_MARKER} there notes how far it is.`;

export function exportCommand(): Subcommand {
  return subcommand({
    usage: `FILE [OPTIONS]
       basalt export redis://HOST:PORT [--follow | --check] [OPTIONS]`,
    description: EXPORT_DESCRIPTION,
    options: exportOptions,
    switches: SWITCHES,
    argument: "FILE",
    misused: misuseOf("export"),
    async run(call, given) {
      const { options, onInterrupt } = call;
      const [mode, progress] = [modeOf(call.switches), new ProgressLine(call)];
      if (!isRedisAddress(given)) {
        if (mode !== "copy") throw notLive(`--${mode}`, given);
        if (options.databaseMap !== undefined) throw notLive("--database-map", given);
        return exportFile(given, await serverOf(call), progress);
      }
      const address = redisAddress(given, readCertificates(options));
      const target = {
        address: { ...address, password: address.password || options.targetPassword },
        databases: new DatabaseMap(options.databaseMap),
      };
      const { replaceAll, leaveOut: leftOut = [], feedSize: feedBytes } = options;
      const [server, mayDelete] = [await serverOf(call), replaceAll === "yes"];
      const { exportLive } = await loadTransfers();
      return exportLive({ server, target, mode, mayDelete, leftOut, feedBytes, onInterrupt }, progress);
    },
  });
}

async function serverOf(call: Invocation<SharedOptions>): Promise<RedisAddress> {
  const options = await withPortOf(call, "redis");
  return withLogin(redisAddress(options.server, readCertificates(options)), options);
}

function misuseOf(command: string): (given: readonly string[]) => string {
  return ([, extra]) => {
    const problem = extra === undefined ? "a file is missing" : `\`${extra}\` is one argument too many`;
    return `The command is \`${command} dump.rdb\`, but ${problem}.`;
  };
}

function modeOf(switches: ReadonlySet<string>): Mode {
  if (!switches.has("--check")) return switches.has("--follow") ? "follow" : "copy";
  if (!switches.has("--follow")) return "check";
  throw badOption("--check only compares. Run it as a second command, beside the one with --follow.");
}

async function importRedis(given: string, mode: Mode, call: ImportCall): Promise<boolean> {
  const { options, onInterrupt } = call;
  const { connections, copyBy, masterName, masterUser, masterPassword } = options;
  if (
    options.key !== undefined ||
    (!isRedisAddress(given) && /\.(jsonl?|ndjson|[ct]sv)(\.gz)?$/i.test(given))
  )
    throw badOption("An export of DynamoDB needs the name of its table. Give --table.");
  const [certificates, progress] = [readCertificates(options), new ProgressLine(call)];
  const server = {
    address: await serverOf(call),
    connections,
    databases: new DatabaseMap(options.databaseMap),
    mayDelete: options.replaceAll === "yes",
  };
  const masterLogin =
    masterUser === undefined && masterPassword === ""
      ? undefined
      : { user: masterUser ?? "", password: masterPassword };
  const { checkFile, checkLive, follow, importFile, importLive } = await loadTransfers();
  const target = (): Promise<typeof server> => wholeTarget(server, progress);
  if (!isRedisAddress(given)) {
    if (mode === "follow") throw notLive("--follow", given);
    if (copyBy === "scan") throw notLive("--copy-by", given);
    if ((masterName ?? masterLogin) !== undefined) throw notLive("--master-…", given);
    return (mode === "check" ? checkFile : importFile)(given, await target(), progress);
  }
  const source = { address: redisAddress(given, certificates), masterName, masterLogin };
  if (mode === "check") return checkLive(source, await target(), progress);
  if (mode === "copy") return importLive(source, await target(), copyBy, progress);
  if (copyBy === "scan")
    throw badOption("--follow cannot use --copy-by scan, because only a replica gets the changes.");
  return follow({ source, target: await target(), onInterrupt }, progress);
}

function notLive(option: string, source: string): BasaltError {
  return badOption(
    `${option} needs the address of a Redis server, such as redis://host:6379, and not \`${source}\`.`,
  );
}
