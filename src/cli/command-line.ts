// The subcommands of `basalt`, their help, and the errors for unknown or unsupported ones. Does not touch the
// real process: it prints through the `CommandLine` object and returns exit codes, so tests can run it directly.
import { BasaltError } from "../base/index";
import { loadServerConfig, nearest, serverOptionsHelp, withoutLogins } from "../config/index";
import type { ServerConfig } from "../config/index";
import { runLocalCluster } from "./local-cluster";
import { runRouter } from "./router";
import type { RouterCommandLine } from "./router";
import { ExitCode } from "./serve";

interface Subcommand {
  readonly name: string;
  readonly arguments: string;
  readonly meaning: string;
}

const SUBCOMMANDS: readonly Subcommand[] = [
  { name: "serve", arguments: "[OPTIONS]", meaning: "start a server" },
  {
    name: "cluster",
    arguments: "[--nodes N]",
    meaning: "run a cluster on this machine, with one process per node",
  },
  {
    name: "router",
    arguments: "[OPTIONS]",
    meaning: "serve the HTTP router's API in a process without data",
  },
  { name: "nodes", arguments: "COMMAND", meaning: "show the nodes and their health; drain a node" },
  { name: "balancer", arguments: "COMMAND", meaning: "show what the balancer does; turn it on or off" },
  {
    name: "raft",
    arguments: "COMMAND",
    meaning: "show and change the members of a running cluster",
  },
  {
    name: "shards",
    arguments: "COMMAND",
    meaning: "show and change which group owns which keys",
  },
  { name: "replicas", arguments: "COMMAND", meaning: "show and change which nodes have which shards" },
  { name: "reshard", arguments: "COMMAND", meaning: "split and merge shards, and move keys between them" },
  {
    name: "upgrade",
    arguments: "COMMAND",
    meaning: "turn on the features of a new release when all nodes run it",
  },
  { name: "access-keys", arguments: "COMMAND", meaning: "manage the keys of the DynamoDB API's clients" },
  { name: "tokens", arguments: "COMMAND", meaning: "replace the key that signs the tokens of the HTTP APIs" },
  { name: "time", arguments: "reset", meaning: "let keys expire again after most clocks were far ahead" },
  {
    name: "reset-password",
    arguments: "USER",
    meaning: "replace a forgotten password, as the owner of a data directory",
  },
  { name: "backup", arguments: "DIR", meaning: "write one moment of a running cluster to a folder" },
  { name: "restore", arguments: "DIR", meaning: "load such a folder into an empty cluster of any size" },
  { name: "import", arguments: "FILE", meaning: "load a dump file, a live Redis or an export of DynamoDB" },
  { name: "export", arguments: "FILE", meaning: "write all data to a dump file that Redis can load" },
  { name: "config", arguments: "from-redis FILE", meaning: "turn a redis.conf into a configuration file" },
  { name: "help", arguments: "[COMMAND]", meaning: "show this help, or that of a command" },
  { name: "version", arguments: "", meaning: "show the version" },
];

const HAVE_HELP: readonly string[] = [
  "cluster",
  "router",
  "nodes",
  "balancer",
  "raft",
  "shards",
  "replicas",
  "reshard",
  "upgrade",
  "access-keys",
  "tokens",
  "time",
  "reset-password",
  "backup",
  "restore",
  "import",
  "export",
  "config",
];

export interface CommandLine extends RouterCommandLine {
  readonly version: string;
  readonly environment: NodeJS.ProcessEnv;
  /** Whether `print` goes to a terminal. */
  readonly isTerminal?: boolean;
  /** Calls `handler` when the user presses Ctrl-C, the first time. */
  readonly onInterrupt?: (handler: () => void) => void;
  print(text: string): void;
  complain(sentence: string): void;
  serve(config: ServerConfig): Promise<number>;
}

/** Runs one command line, without the program's name, and returns the exit code. */
export function runCommandLine(words: readonly string[], line: CommandLine): Promise<number> {
  // An address with a password may stand in the wrong place, and then any message may repeat it.
  const variables = Object.entries(line.environment).flatMap(([name, value = ""]) =>
    name.startsWith("BASALT_") ? [value] : [],
  );
  const complain = (sentence: string): void =>
    line.complain(withoutLogins(sentence, [...words, ...variables]));
  return runSubcommand(words, { ...line, complain });
}

async function runSubcommand(words: readonly string[], line: CommandLine): Promise<number> {
  const [name, ...rest] = words;
  switch (name) {
    case undefined:
      line.print(overview());
      return ExitCode.cannotStart;
    case "help":
    case "--help":
    case "-h":
      if (HAVE_HELP.includes(rest[0] ?? "")) return runSubcommand([rest[0]!, "--help"], line);
      line.print(rest[0] === "serve" ? serveHelp() : overview());
      return ExitCode.stopped;
    case "version":
    case "--version":
    case "-v":
      line.print(`basalt ${line.version}\n`);
      return ExitCode.stopped;
    case "serve":
      return serveWith(rest, line);
    case "cluster":
      return runLocalCluster(rest, line);
    case "router":
      return runRouter(rest, line);
    case "nodes":
      return (await import("./scaling/nodes.js")).runNodes(rest, line);
    case "replicas":
      return (await import("./scaling/replicas.js")).runReplicas(rest, line);
    case "balancer":
      return (await import("./scaling/balancer.js")).runBalancer(rest, line);
    case "raft": {
      // gRPC is loaded only when it is needed.
      const { runRaft } = await import("./raft/raft.js");
      return runRaft(rest, line);
    }
    case "shards": {
      const { runShards } = await import("./scaling/shards.js");
      return runShards(rest, line);
    }
    case "reshard":
      return (await import("./scaling/reshard.js")).runReshard(rest, line);
    case "upgrade":
      return (await import("./scaling/upgrade.js")).runUpgrade(rest, line);
    case "access-keys":
      return (await import("./apis/access-keys.js")).runAccessKeys(rest, line);
    case "time":
      return (await import("./apis/time.js")).runTime(rest, line);
    case "tokens":
      return (await import("./apis/tokens.js")).runTokens(rest, line);
    case "reset-password":
      return (await import("./reset-password.js")).runResetPassword(rest, line);
    case "backup":
      return (await import("./backup/backup-commands.js")).runBackup(rest, line);
    case "restore":
      return (await import("./backup/backup-commands.js")).runRestore(rest, line);
    case "import":
      return (await import("./transfer/transfer.js")).runImport(rest, line);
    case "export":
      return (await import("./transfer/transfer.js")).runExport(rest, line);
    case "config":
      return (await import("./config/config-command.js")).runConfig(rest, line);
    default:
      line.complain(refusal(name));
      return ExitCode.cannotStart;
  }
}

async function serveWith(flags: readonly string[], line: CommandLine): Promise<number> {
  let config: ServerConfig | "help";
  try {
    config = loadServerConfig({ flags, environment: line.environment });
  } catch (error) {
    if (!(error instanceof BasaltError)) throw error;
    line.complain(error.message);
    return ExitCode.cannotStart;
  }
  if (config === "help") {
    line.print(serveHelp());
    return ExitCode.stopped;
  }
  return line.serve(config);
}

function refusal(name: string): string {
  const names = SUBCOMMANDS.map((subcommand) => subcommand.name);
  const guess = nearest(name, names);
  const hint = guess === undefined ? `use one of ${names.join(", ")}.` : `did you mean ${guess}?`;
  return `Unknown command \`${name}\`: ${hint}`;
}

function overview(): string {
  const lines = SUBCOMMANDS.map(
    (subcommand) => `  ${`${subcommand.name} ${subcommand.arguments}`.padEnd(24)} ${subcommand.meaning}`,
  );
  return `Basalt, a key-value database that speaks Redis.

Usage: basalt COMMAND

${lines.join("\n")}

To see the options of a server, run: basalt serve --help
In a clone of the repository, the command is scripts/basalt, and npm start runs its serve.
`;
}

function serveHelp(): string {
  return `Usage: basalt serve [OPTIONS]

Runs one node until SIGTERM, Ctrl-C or a client's SHUTDOWN.

Exit codes: 0 stopped; 1 could not start; 70 stopped because of a failure, such as a failed disk; 130 ended by a second
signal.

${serverOptionsHelp()}`;
}
