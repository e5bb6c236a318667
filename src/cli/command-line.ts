// The subcommands of `basalt`. Does not touch the real process: it prints through the `CommandLine` object and returns exit codes, so
// tests can run it directly.
import {
  loadOptions,
  loadServerConfig,
  routerOptions,
  serverOptions,
  standbyOptions,
  withoutLogins,
} from "../base/config/index";
import type { RouterConfig, ServerConfig } from "../base/config/index";
import type { StandbySource } from "../server/process/index";
import { completionCommand } from "./completion";
import { LOCAL_CLUSTER } from "./local-cluster";
import { Program } from "./program";
import { subcommand } from "./subcommand";
import type { Loader, Subcommand, Terminal } from "./subcommand";

export interface CommandLine extends Terminal {
  readonly version: string;
  /** These run a server or a router until it stops, and return the exit code. */
  serve(config: ServerConfig, standby?: StandbySource): Promise<number>;
  route(config: RouterConfig): Promise<number>;
}

/** The lines of `basalt help`. */
const SUMMARIES = {
  "serve [OPTIONS]": "start a server",
  "cluster [--nodes N]": "run a cluster on this machine, with one process per node",
  "router [OPTIONS]": "serve the HTTP router's API in a process without data",
  "status [OPTIONS]": "show health, nodes, shards and the archive on one screen",
  "nodes COMMAND": "show the nodes and their health; drain a node",
  "balancer COMMAND": "show what the balancer does; turn it on or off",
  "raft COMMAND": "show and change the members of a running cluster",
  "shards COMMAND": "show and change which shard owns which keys",
  "replicas COMMAND": "show and change which nodes have which shards",
  "reshard COMMAND": "split and merge shards, and move keys between them",
  "upgrade COMMAND": "turn on the features of a new release when all nodes run it",
  "access-keys COMMAND": "manage the keys of the DynamoDB API's clients",
  "tokens COMMAND": "replace the key that signs the tokens of the HTTP APIs",
  "time reset": "let keys expire again after most clocks were far ahead",
  "reset-password USER": "replace a forgotten password, as the owner of a data directory",
  "recover [OPTIONS]": "bring back the shards whose majority of nodes is lost for good",
  "backup DIR": "write one moment of a running cluster to a folder",
  "archive COMMAND": "back up continuously, to S3 or a folder",
  "feed COMMAND": "report every change of some keys in a Redis stream",
  "restore FROM": "load a backup into an empty cluster, or bring back a moment of an archive",
  "standby FROM": "follow an archive as a copy in another region; show or promote that copy",
  "import FILE": "load a dump file, a live Redis or an export of DynamoDB",
  "export FILE": "copy the Redis keys to a dump file, or to a live Redis or Valkey",
  "config from-redis FILE": "turn a redis.conf into a configuration file",
  build: "compile a clone or a source package now, instead of at the first start",
  "completion bash|zsh": "print a script that completes these commands in a shell",
};

type NameIn<Form> = Form extends `${infer Name} ${string}` ? Name : Form;
type Name = NameIn<keyof typeof SUMMARIES>;

/** After `standby`, these words are no archive. */
const STANDBY_ACTIONS = ["status", "promote", "cancel-switch"];

function loadersOf(
  line: CommandLine,
  program: Program,
  words: readonly string[],
): Readonly<Record<Name, Loader>> {
  return {
    serve: () => serveCommand(line),
    cluster: () => LOCAL_CLUSTER,
    router: () => routerCommand(line),
    status: async () => (await import("./scaling/status.js")).STATUS,
    nodes: async () => (await import("./scaling/nodes.js")).NODES,
    balancer: async () => (await import("./scaling/balancer.js")).BALANCER,
    raft: async () => (await import("./raft/raft.js")).RAFT,
    shards: async () => (await import("./scaling/shards.js")).SHARDS,
    replicas: async () => (await import("./scaling/replicas.js")).REPLICAS,
    reshard: async () => (await import("./scaling/reshard.js")).RESHARD,
    upgrade: async () => (await import("./scaling/upgrade.js")).UPGRADE,
    "access-keys": async () => (await import("./apis/access-keys.js")).ACCESS_KEYS,
    tokens: async () => (await import("./apis/manager-commands.js")).TOKENS,
    time: async () => (await import("./apis/manager-commands.js")).TIME,
    "reset-password": async () => (await import("./reset-password.js")).RESET_PASSWORD,
    recover: async () => (await import("./raft/recover-command.js")).RECOVER,
    backup: async () => (await import("./backup/backup-commands.js")).BACKUP,
    archive: async () => (await import("./archive/archive-command.js")).ARCHIVE,
    feed: async () => (await import("./feeds/feed-command.js")).FEED,
    restore: async () => (await import("./backup/backup-commands.js")).RESTORE,
    standby: async () =>
      STANDBY_ACTIONS.includes(words[1] ?? "")
        ? (await import("./archive/standby-command.js")).STANDBY_ACTIONS
        : standbyCommand(line),
    import: async () => (await import("./transfer-commands.js")).importCommand(),
    export: async () => (await import("./transfer-commands.js")).exportCommand(),
    config: async () => (await import("./config-command.js")).CONFIG,
    build: () => BUILD,
    completion: () => completionCommand(program),
  };
}

/** Runs one command line, without the program's name, and returns the exit code. */
export function runCommandLine(words: readonly string[], line: CommandLine): Promise<number> {
  // An address with a password may stand in the wrong place, and then any message may repeat it.
  const variables = Object.entries(line.environment).flatMap(([name, value = ""]) =>
    name.startsWith("BASALT_") ? [value] : [],
  );
  const complain = (sentence: string): void =>
    line.complain(withoutLogins(sentence, [...words, ...variables]));
  const program = new Program(words, { ...line, complain });
  const loaders = loadersOf(line, program, words);
  for (const [form, summary] of Object.entries(SUMMARIES))
    program.list(form, summary, loaders[form.split(" ")[0] as Name]);
  program.listHelp();
  program.addBuiltIn("version", "show the version").action(() => line.print(`basalt ${line.version}\n`));
  program.root
    .usage("COMMAND")
    .description("Basalt, a key-value database that speaks Redis.")
    .addHelpText("after", OVERVIEW_END);
  return program.run();
}

const OVERVIEW_END = `
To see the options of a server, run: basalt serve --help
In a clone of the repository, the command is scripts/basalt, and npm start runs its serve.`;

/** scripts/basalt builds before it runs any command. */
const BUILD = subcommand({
  usage: "",
  description: `Compiles what is missing, checks that the result loads, and ends. Run it in CI before tests that call start().
A release package needs no compiling. The exit code is 1 if Basalt cannot run here.`,
  options: {},
  async run({ print }) {
    (await import("../storage/addon/index.js")).loadAddon();
    print("Basalt is built.\n");
  },
});

export function serveCommand(line: Pick<CommandLine, "serve">): Subcommand {
  return subcommand({
    usage: "[OPTIONS]",
    description: `Runs one node until SIGTERM, Ctrl-C or a client's SHUTDOWN.

Exit codes: 0 stopped; 1 could not start; 70 stopped because of a failure, such as a failed disk; 130 ended by a second signal.`,
    epilogue: `Every option can also be set in the environment (--data-dir is BASALT_DATA_DIR) and in the TOML file
(data-dir = "…"). Flags override the environment, and the environment overrides the file.
Sizes can have units, such as 64MB or 64MiB. A port that is set to off stays closed.`,
    options: serverOptions,
    loadWithFile: loadServerConfig,
    run: ({ options }) => line.serve(options),
  });
}

function standbyCommand(line: CommandLine): Subcommand {
  return subcommand({
    usage: "FROM [OPTIONS]",
    argument: "<FROM>",
    description: `Runs a node that follows the archive in FROM, which is s3://BUCKET/PREFIX or a folder. It serves reads, and needs no
connection to the primary. It takes the options of serve, and has its exit codes. These commands talk to a running standby:

  basalt standby status          show the moment up to which it has the data
  basalt standby promote         make it a primary. See: basalt standby promote --help
  basalt standby cancel-switch   let the primary take writes again, after a planned switch was interrupted`,
    options: { ...standbyOptions, ...serverOptions },
    loadWithFile: ({ flags, environment }) => ({
      ...loadServerConfig({ flags: flags.filter(({ key }) => !(key in standbyOptions)), environment }),
      ...loadOptions(
        standbyOptions,
        { flags: flags.filter(({ key }) => key in standbyOptions), environment },
        () => undefined,
      ),
    }),
    async run({ options: { delay = 0, s3Endpoint, keyFile, ...config } }, from) {
      const { placeOf } = await import("./archive/archive-place.js");
      return line.serve(config, { place: placeOf(from, { s3Endpoint, keyFile }), delayMs: delay * 1000 });
    },
  });
}

function routerCommand(line: CommandLine): Subcommand {
  return subcommand({
    usage: "--cluster HOST:PORT,… [OPTIONS]",
    description: `Serves the router's HTTP API without any data of its own, and sends each request straight to the right node. Any number
of routers can run. It stops on SIGTERM or Ctrl-C, and has the exit codes of serve.`,
    options: routerOptions,
    run: ({ options }) => line.route(options),
  });
}
