// `basalt cluster`: runs a cluster on this machine, with one process per node. For trying out and for development.
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { createWriteStream, mkdirSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { BasaltError } from "../base/index";
import {
  DEFAULT_DYNAMODB_PORT,
  DEFAULT_KV_PORT,
  DEFAULT_MANAGER_METRICS_PORT,
  DEFAULT_MANAGER_PORT,
  DEFAULT_ROUTER_PORT,
  loadOptions,
  localClusterOptions,
  optionName,
  optionsHelp,
} from "../config/index";
import type { PortSetting } from "../config/index";
import { defaultMemory } from "../server/index";
import { isFree } from "./free-ports";
import { ExitCode } from "./serve";

export interface LocalClusterCommandLine {
  readonly environment: NodeJS.ProcessEnv;
  print(text: string): void;
  complain(sentence: string): void;
}

type Options = Exclude<ReturnType<typeof readOptions>, "help">;

/** The ports of the APIs other than Redis. */
const API_PORTS = [
  { key: "kvPort", purpose: "ordered keys", first: DEFAULT_KV_PORT },
  { key: "dynamodbPort", purpose: "DynamoDB", first: DEFAULT_DYNAMODB_PORT },
  { key: "routerPort", purpose: "the router", first: DEFAULT_ROUTER_PORT },
  { key: "managerPort", purpose: "the manager", first: DEFAULT_MANAGER_PORT },
  { key: "managerMetricsPort", purpose: "the manager's metrics", first: DEFAULT_MANAGER_METRICS_PORT },
] as const;

type ApiPorts = Readonly<Record<(typeof API_PORTS)[number]["key"], PortSetting>>;

interface LocalNode extends ApiPorts {
  readonly id: number;
  readonly redisPort: number;
  readonly grpcPort: number;
  readonly metricsPort: number;
  readonly dataDir: string;
  readonly logFile: string;
  readonly memory: number;
  readonly shards: number;
  readonly replicas: number | undefined;
  readonly clusterMode: "yes" | "no";
}

const PORT_DISTANCE = 10;
const HOST = "127.0.0.1";
const PROGRAM = join(__dirname, "main.js");
/** Finds a text such as "node 1 leads shard 2; node 3 leads shards 1, 3" in a line of the log. */
const NEW_LEADERS = /"leaders":"([^"]*)".*"msg":"new leaders"/;

/** Runs until all nodes have ended, and returns the exit code. */
export async function runLocalCluster(
  flags: readonly string[],
  line: LocalClusterCommandLine,
): Promise<number> {
  let options: Options | "help";
  try {
    options = readOptions(flags, line);
  } catch (error) {
    if (!(error instanceof BasaltError)) throw error;
    line.complain(error.message);
    return ExitCode.cannotStart;
  }
  if (options === "help") {
    line.print(help());
    return ExitCode.stopped;
  }
  mkdirSync(options.dataDir, { recursive: true });
  let nodes = nodesOf(options);
  for (const api of API_PORTS)
    if (options[api.key] === undefined) nodes = await withFreePorts(nodes, api, line);
  line.print(introduction(nodes));
  return new LocalCluster(nodes, line).run();
}

function readOptions(flags: readonly string[], line: LocalClusterCommandLine) {
  return loadOptions(localClusterOptions, flags, line, "cluster");
}

function help(): string {
  return `Usage: basalt cluster [OPTIONS]

Runs a cluster on this machine until Ctrl-C. Clients can connect to any node.

${optionsHelp(localClusterOptions)}`;
}

function nodesOf(options: Options): LocalNode[] {
  const { nodes, shards = nodes, clusterMode, dataDir, redisPort, grpcPort, routerMetricsPort } = options;
  const { memory = defaultMemory(nodes) } = options;
  const apiPortsOf = (at: number): ApiPorts =>
    Object.fromEntries(
      API_PORTS.map(({ key, first }) => {
        const port = options[key] ?? first;
        return [key, port === "off" ? port : port + at * PORT_DISTANCE];
      }),
    ) as ApiPorts;
  return Array.from({ length: nodes }, (_, at) => ({
    id: at + 1,
    redisPort: redisPort + at * PORT_DISTANCE,
    grpcPort: grpcPort + at * PORT_DISTANCE,
    ...apiPortsOf(at),
    metricsPort: routerMetricsPort + at * PORT_DISTANCE,
    dataDir: join(dataDir, `n${at + 1}`),
    logFile: join(dataDir, `n${at + 1}.log`),
    memory,
    shards,
    replicas: options.replicas,
    clusterMode,
  }));
}

/** The user has not asked for these ports, so one that is taken must not stop its node. */
async function withFreePorts(
  nodes: readonly LocalNode[],
  { key, purpose }: (typeof API_PORTS)[number],
  line: LocalClusterCommandLine,
): Promise<LocalNode[]> {
  const given = new Set(
    nodes.flatMap((node) => [
      ...[node.redisPort, node.grpcPort, node.metricsPort],
      ...API_PORTS.flatMap((other) => (other.key === key ? [] : [node[other.key]])),
    ]),
  );
  const checked: LocalNode[] = [];
  for (const node of nodes) {
    const { id, [key]: port } = node;
    const isTaken = port !== "off" && (given.has(port) || !(await isFree(HOST, port)));
    if (isTaken)
      line.complain(
        `Node ${id} has no port for ${purpose}, because ${port} is taken. Use --${optionName(key)}.`,
      );
    checked.push(isTaken ? { ...node, [key]: "off" } : node);
  }
  return checked;
}

function introduction(nodes: readonly LocalNode[]): string {
  const address = (port: PortSetting): string => (port === "off" ? port : `${HOST}:${port}`).padEnd(16);
  const rows = nodes.map(
    ({ id, redisPort, grpcPort, kvPort, dynamodbPort, routerPort, managerPort, logFile }) =>
      [
        String(id).padEnd(5),
        ...[redisPort, grpcPort, kvPort, dynamodbPort, routerPort, managerPort].map(address),
        logFile,
      ].join(" "),
  );
  return `node  Redis            gRPC             ordered keys     DynamoDB         router           manager          log\n${rows.join("\n")}\n\n`;
}

class LocalCluster {
  private readonly processes = new Map<number, ChildProcess>();
  private isStopping = false;
  private isIntroduced = false;

  constructor(
    private readonly nodes: readonly LocalNode[],
    private readonly line: LocalClusterCommandLine,
  ) {}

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
    const log = createWriteStream(node.logFile, { flags: "a" });
    child.stdout.pipe(log);
    createInterface({ input: child.stdout }).on("line", (text) => this.read(node, text));
    createInterface({ input: child.stderr }).on("line", (text) =>
      this.line.complain(`Node ${node.id}: ${text}`),
    );
    return new Promise((resolve) => {
      child.once("error", (error) => this.line.complain(`Node ${node.id} cannot start: ${error.message}.`));
      child.once("close", (code, signal) => {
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

  /** A node has said why it cannot start. A new cluster needs all of its first members, so the others would wait for ever. */
  private endWithout({ id, logFile }: LocalNode): void {
    this.line.complain(
      `Node ${id} cannot start, so the other nodes stop, too. Its reason stands above or in ${logFile}.`,
    );
    this.stop("SIGTERM");
  }

  private wordsOf(node: LocalNode): string[] {
    const { id, redisPort, grpcPort, metricsPort, dataDir, memory, shards, clusterMode } = node;
    const members = this.nodes.map((node) => `${node.id}=${HOST}:${node.grpcPort}`).join(",");
    const ports = ["--redis-port", redisPort, "--grpc-port", grpcPort, "--router-metrics-port", metricsPort];
    return [
      "serve",
      "--node-id",
      id,
      "--cluster",
      members,
      ...ports,
      ...API_PORTS.flatMap(({ key }) => [`--${optionName(key)}`, node[key]]),
      ...(shards > 1 ? ["--shards", shards] : []),
      ...(node.replicas === undefined ? [] : ["--replicas", node.replicas]),
      ...(clusterMode === "yes" ? ["--cluster-mode", clusterMode] : []),
      "--memory",
      memory,
      "--data-dir",
      dataDir,
    ].map(String);
  }

  /** Reports new leaders, which the nodes' logs name. All nodes log the same ones, so only the first living node counts. */
  private read({ id, redisPort, managerPort }: LocalNode, text: string): void {
    const leaders = NEW_LEADERS.exec(text)?.[1];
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
