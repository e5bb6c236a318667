// `basalt cluster`: runs a cluster on this machine, with one process per node. For trying out and for development.
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { createWriteStream } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import {
  DEFAULT_API_PORTS,
  badOption,
  localClusterOptions,
  makeFolder,
  optionName,
} from "../base/config/index";
import type { PortSetting, ValuesOf } from "../base/config/index";
import { runningBasaltOn, whyTaken } from "../protocols/listeners/index";
import { ExitCode } from "./serve";
import { subcommand } from "./subcommand";
import type { Terminal } from "./subcommand";

type Options = ValuesOf<typeof localClusterOptions>;
type ApiPort = keyof typeof DEFAULT_API_PORTS;
type Ports = Record<ApiPort | "redisPort" | "grpcPort" | "routerMetricsPort", PortSetting>;

/** The ports of the APIs other than Redis. */
const PURPOSES: Readonly<Record<ApiPort, string>> = {
  kvPort: "ordered keys",
  dynamodbPort: "DynamoDB",
  routerPort: "the router",
  managerPort: "the manager",
  managerMetricsPort: "the manager's metrics",
};
const API_PORTS = Object.keys(PURPOSES) as ApiPort[];

interface LocalNode {
  readonly id: number;
  readonly ports: Ports;
  readonly dataDir: string;
  readonly logFile: string;
}

const PORT_DISTANCE = 10;
const HOST = "127.0.0.1";
const PROGRAM = join(__dirname, "main.js");
/** Finds a text such as "node 1 leads shard 2; node 3 leads shards 1, 3" in a line of the log. */
const NEW_LEADERS = /"leaders":"([^"]*)".*"msg":"new leaders"/;
const IGNORED_SHARDS = /"msg":"(--shards \d+ is ignored[^"]*)"/;

export const LOCAL_CLUSTER = subcommand({
  usage: "[OPTIONS]",
  description: "Runs a cluster on this machine until Ctrl-C. Clients can connect to any node.",
  options: localClusterOptions,
  async run(line) {
    const { options } = line;
    const memory =
      options.memory ?? (await import("../server/process/index.js")).defaultMemory(options.nodes);
    const nodes = nodesOf(options);
    refuseRunningBasalt(nodes, options);
    makeFolder(options.dataDir);
    for (const key of API_PORTS) if (options[key] === undefined) await closeTakenPorts(nodes, key, line);
    line.print(introduction(nodes));
    return new LocalCluster(nodes, { ...options, memory }, line).run();
  },
});

function nodesOf(options: Options): LocalNode[] {
  const { nodes, dataDir, redisPort, grpcPort, routerMetricsPort } = options;
  const firstPorts = [
    ...Object.entries({ redisPort, grpcPort, routerMetricsPort }),
    ...API_PORTS.map((key) => [key, options[key] ?? DEFAULT_API_PORTS[key]] as const),
  ];
  return Array.from({ length: nodes }, (_, at) => ({
    id: at + 1,
    ports: Object.fromEntries(
      firstPorts.map(([key, port]) => [key, port === "off" ? port : port + at * PORT_DISTANCE]),
    ) as Ports,
    dataDir: join(dataDir, `n${at + 1}`),
    logFile: join(dataDir, `n${at + 1}.log`),
  }));
}

function refuseRunningBasalt(nodes: readonly LocalNode[], options: Options): void {
  const needed = nodes.flatMap(({ ports }) =>
    Object.entries(ports).flatMap(([key, port]) => (options[key as keyof Ports] === undefined ? [] : [port])),
  );
  const running = runningBasaltOn(HOST, needed);
  if (running !== undefined) throw badOption(`The cluster cannot start. ${running}`);
}

/** The user has not asked for these ports, so one that is taken must not stop its node. */
async function closeTakenPorts(nodes: readonly LocalNode[], key: ApiPort, line: Terminal): Promise<void> {
  const given = new Set(nodes.flatMap(({ ports }) => Object.values({ ...ports, [key]: "off" })));
  for (const { id, ports } of nodes) {
    const port = ports[key];
    if (port === "off" || (!given.has(port) && (await whyTaken(HOST, port)) === undefined)) continue;
    line.complain(
      `Node ${id} has no port for ${PURPOSES[key]}, because ${port} is taken. Use --${optionName(key)}.`,
    );
    ports[key] = "off";
  }
}

function introduction(nodes: readonly LocalNode[]): string {
  const address = (port: PortSetting): string => (port === "off" ? port : `${HOST}:${port}`).padEnd(16);
  const rows = nodes.map(
    ({ id, ports: { redisPort, grpcPort, kvPort, dynamodbPort, routerPort, managerPort }, logFile }) => {
      const addresses = [redisPort, grpcPort, kvPort, dynamodbPort, routerPort, managerPort].map(address);
      return [String(id).padEnd(5), ...addresses, logFile].join(" ");
    },
  );
  return `node  Redis            gRPC             ordered keys     DynamoDB         router           manager          log\n${rows.join("\n")}\n\n`;
}

class LocalCluster {
  private readonly processes = new Map<number, ChildProcess>();
  private isStopping = false;
  private isIntroduced = false;

  constructor(
    private readonly nodes: readonly LocalNode[],
    private readonly options: Options,
    private readonly line: Terminal,
  ) {}

  /** Runs until all nodes have ended, and returns the exit code. */
  async run(): Promise<number> {
    const stop = (signal: NodeJS.Signals): void => this.stop(signal);
    process.on("SIGTERM", stop).on("SIGINT", stop);
    const codes = await Promise.all(this.nodes.map((node) => this.runNode(node)));
    process.off("SIGTERM", stop).off("SIGINT", stop);
    if (this.isStopping) this.line.print("All nodes have stopped.\n");
    return Math.max(...codes);
  }

  /** Ctrl-C reaches the nodes by itself, because they belong to the same terminal. */
  private stop(signal: NodeJS.Signals): void {
    if (!this.isStopping) this.line.print("\nStopping.\n");
    this.isStopping = true;
    if (signal === "SIGINT" && process.stdin.isTTY) return;
    for (const child of this.processes.values()) child.kill("SIGTERM");
  }

  /** Resolves with the exit code when the node has ended. */
  private runNode(node: LocalNode): Promise<number> {
    const words = this.wordsOf(node);
    // The nodes need the options that scripts/node has given to V8.
    const child = spawn(process.execPath, [...process.execArgv, PROGRAM, ...words], {
      stdio: ["ignore", "pipe", "pipe"],
      env: this.line.environment,
    });
    this.processes.set(node.id, child);
    // Without file descriptors, the process has not started and has no pipes.
    if (child.pid !== undefined) this.relay(node, child.stdout, child.stderr);
    return new Promise((resolve) => {
      child.once("error", (error) => this.line.complain(`Node ${node.id} cannot start: ${error.message}.`));
      child.once("close", (status, signal) => {
        // For a process that never began, the status is a negative error number.
        const code = child.pid === undefined ? ExitCode.cannotStart : status;
        this.processes.delete(node.id);
        if (!this.isStopping && code === ExitCode.cannotStart) this.endWithout(node);
        else if (!this.isStopping) {
          const again = [this.line.environment["BASALT_COMMAND"] ?? "basalt", ...words].join(" ");
          this.line.print(
            `Node ${node.id} has ended (${signal ?? `code ${code}`}). Start it again with:\n  ${again}\n`,
          );
        }
        // A node that somebody has killed is part of the experiment.
        resolve(signal === null ? (code ?? ExitCode.failed) : ExitCode.stopped);
      });
    });
  }

  private relay(node: LocalNode, stdout: Readable, stderr: Readable): void {
    const log = createWriteStream(node.logFile, { flags: "a" });
    stdout.pipe(log).on("error", (error) => {
      this.line.complain(`The log of node ${node.id} cannot be written: ${error.message}.`);
      stdout.resume();
    });
    createInterface({ input: stdout }).on("line", (text) => this.read(node, text));
    createInterface({ input: stderr }).on("line", (text) => this.line.complain(`Node ${node.id}: ${text}`));
  }

  /** A node has said why it cannot start. A new cluster needs all of its first members, so the others would wait for ever. */
  private endWithout({ id, logFile }: LocalNode): void {
    this.line.complain(
      `Node ${id} cannot start, so the other nodes stop, too. Its reason stands above or in ${logFile}.`,
    );
    this.stop("SIGTERM");
  }

  private wordsOf({ id, ports, dataDir }: LocalNode): string[] {
    const { nodes, shards = nodes, replicas, clusterMode, memory } = this.options;
    const values = {
      nodeId: id,
      cluster: this.nodes.map((node) => `${node.id}=${HOST}:${node.ports.grpcPort}`).join(","),
      ...ports,
      ...(shards > 1 && { shards }),
      ...(replicas !== undefined && { replicas }),
      ...(clusterMode === "yes" && { clusterMode }),
      memory,
      dataDir,
    };
    return [
      "serve",
      ...Object.entries(values).flatMap(([key, value]) => [`--${optionName(key)}`, String(value)]),
    ];
  }

  /** Reports new leaders, which the nodes' logs name. All nodes log the same ones, so only the first living node counts. */
  private read({ id, ports: { redisPort, managerPort } }: LocalNode, text: string): void {
    const leaders = NEW_LEADERS.exec(text)?.[1];
    const ignored = IGNORED_SHARDS.exec(text)?.[1];
    if (ignored !== undefined && id === 1 && this.options.shards !== undefined)
      this.line.complain(`Warning: ${ignored}.`);
    if (!this.isIntroduced && (leaders !== undefined || text.includes('"msg":"this node leads"'))) {
      this.isIntroduced = true;
      const consoleLine = managerPort === "off" ? "" : `The console is at http://${HOST}:${managerPort}/\n`;
      this.line.print(
        `Connect to any node, for example: redis-cli -p ${redisPort}\n${consoleLine}To see a failover, kill a node: kill -9 ${this.processes.get(id)?.pid}\nCtrl-C stops all nodes.\n`,
      );
    }
    if (leaders === undefined || this.isStopping || id !== Math.min(...this.processes.keys())) return;
    this.line.print(`${leaders.replace(/^node/, "Node")}.\n`);
  }
}
