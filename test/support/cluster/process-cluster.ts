// A cluster of real processes. Tests kill, stop, pause, restart and add nodes. `withCluster` ends all processes and
// shows the nodes' logs if the test fails.
import { execFile } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { AdminClient } from "../../../src/tools/admin-client/index";
import type { JobMessage } from "../../../src/cluster/control/jobs/job-administration";
import { BasaltProcess, ENTRY, temporaryDirectory } from "../processes/basalt-process";
import type { Exit } from "../processes/basalt-process";
import { RedisClient } from "../processes/redis-client";
import { eventually, pause, within } from "./deadlines";
import { freePort } from "../processes/free-ports";

export interface ClusterOptions {
  /** The number of first members. Default: 3. */
  readonly size?: number;
  readonly flags?: readonly string[];
  /** One port for all nodes, which need different hosts then. Default: each process takes a free one. */
  readonly redisPort?: number;
  /** The number of shards. Default: the environment variable BASALT_TEST_SHARDS, or 1. */
  readonly shards?: number;
  /** Further flags for each node. */
  readonly flagsOf?: (node: number) => readonly string[];
  /** A program that takes the place of the usual entry point. */
  readonly entry?: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** Called when a node ends although no test has asked for it. */
  readonly surprised?: (surprise: string, node: number, code: number | null) => void;
  /** Off by default. "0" is any free one. */
  readonly metricsPort?: string;
  /** Where each node runs. Default: all on 127.0.0.1. */
  readonly places?: Places;
}

/** Where nodes run, if they have networks or disks of their own. */
export interface Places {
  hostOf(node: number): string;
  /** The command that starts a program in the node's surroundings. `directory` will have its data. */
  launcherOf(node: number, directory: string): readonly string[];
}

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

interface Member {
  readonly address: string;
  /** --cluster or --join, with its value and what belongs to it. */
  readonly origin: readonly string[];
  process: BasaltProcess | undefined;
  /** The test is ending the process, or expects that it ends. */
  endsSoon: boolean;
  /** The logs of earlier processes, oldest first. */
  readonly logs: string[];
}

const ON_LOOPBACK: Places = { hostOf: () => "127.0.0.1", launcherOf: () => [] };
/** Generous, because the processors of a busy machine may be shared by dozens of processes. */
const START_MS = 90_000;
const STOP_MS = 20_000;
const LEADER_MS = 20_000;
const ASK_MS = 1000;
/** The exit code with which the file system of the test build ends the process. */
const POWER_LOSS_EXIT = 137;
/** The exit code of a node that cannot continue. */
export const FAILED_EXIT = 70;
const CATCH_UP_MS = 30_000;
/** Every shard has some of these keys, if there are no more than nine. */
const MARKERS = Array.from({ length: 32 }, (_, at) => `marker:${at}`);
const JOB_LOOKS = 200;
const LOG_SHOWN = 6000;

export class ProcessCluster {
  private readonly directory = temporaryDirectory("cluster");
  private readonly members = new Map<number, Member>();
  private readonly places: Places;
  private isBalancerOff = false;
  /** Nodes that ended although no test has asked for it. */
  readonly surprises: string[] = [];
  private lastMarker = 0;
  private readonly killAll = (): void => {
    for (const { process } of this.members.values()) process?.signal("SIGKILL");
  };

  private constructor(private readonly options: ClusterOptions) {
    this.places = options.places ?? ON_LOOPBACK;
    process.once("exit", this.killAll);
  }

  /** Founds a cluster and waits until it serves all keys. */
  static async found(options: ClusterOptions = {}): Promise<ProcessCluster> {
    const cluster = new ProcessCluster(options);
    const ids = Array.from({ length: options.size ?? 3 }, (_, at) => at + 1);
    const addresses = new Map<number, string>();
    for (const id of ids) addresses.set(id, await cluster.newAddress(id));
    const list = [...addresses].map(([id, address]) => `${id}=${address}`).join(",");
    const origin = ["--cluster", list, "--shards", String(cluster.shards)];
    for (const [id, address] of addresses) cluster.addMember(id, address, origin);
    try {
      await Promise.all(ids.map((id) => cluster.start(id)));
      await cluster.serves();
      return cluster;
    } catch (error) {
      const logs = cluster.logs;
      await cluster.close();
      throw new Error(`the cluster was not founded\n${logs}`, { cause: error });
    }
  }

  private get shards(): number {
    return this.options.shards ?? Number(process.env["BASALT_TEST_SHARDS"] ?? 1);
  }

  /** The nodes whose processes run. A paused process counts as running. */
  get running(): number[] {
    return [...this.members].filter(([, { process }]) => process !== undefined).map(([id]) => id);
  }

  /** Whether the node is a member, or has been one. */
  has(node: number): boolean {
    return this.members.has(node);
  }

  /** Where clients reach the node; undefined while it is down. */
  endpoint(node: number): Endpoint | undefined {
    // A process that is still starting has no port yet.
    const port = this.members.get(node)?.process?.redisPort ?? 0;
    return port === 0 ? undefined : { host: this.places.hostOf(node), port };
  }

  /** Undefined while the node is down. */
  processIdOf(node: number): number | undefined {
    return this.members.get(node)?.process?.pid;
  }

  /** Its port for other nodes and administration. */
  addressOf(node: number): string {
    return this.member(node).address;
  }

  processOf(node: number): BasaltProcess {
    const { process } = this.member(node);
    if (process === undefined) throw new Error(`node ${node} is down`);
    return process;
  }

  async connect(node: number): Promise<RedisClient> {
    const endpoint = this.endpoint(node);
    if (endpoint === undefined) throw new Error(`node ${node} is down`);
    return RedisClient.connect(endpoint.port, endpoint.host);
  }

  /** Starts a node over the data that it had before. */
  async start(node: number, entry = this.options.entry): Promise<void> {
    const member = this.member(node);
    const host = this.places.hostOf(node);
    const { flags = [], flagsOf = () => [], environment, redisPort = 0, metricsPort = "off" } = this.options;
    const own = ["--node-id", String(node), "--host", host, ...member.origin];
    // Faults meet nodes with and without I/O threads, whatever the machine. Other entries may be older releases.
    const threads =
      entry === undefined && process.env["BASALT_SOCKET_LAYER"] !== "net"
        ? { BASALT_IO_THREADS: String(node % 3) }
        : {};
    const starting = BasaltProcess.start({
      directory: this.directoryOf(node),
      redisPort: String(redisPort),
      metricsPort,
      flags: [...own, ...flags, ...flagsOf(node)],
      launcher: this.places.launcherOf(node, this.directoryOf(node)),
      spawned: (process) => this.watch(node, member, process),
      environment: { ...threads, ...environment },
      ...(entry !== undefined && { entry }),
    });
    await within(START_MS, `node ${node} is not ready`, starting);
  }

  /** Starts a node that cannot be part of the cluster. Resolves when it has ended by itself. */
  async startRefused(node: number): Promise<void> {
    const member = this.member(node);
    // Whether it becomes ready before that is a matter of luck.
    await this.start(node).catch(() => undefined);
    await this.ended(node, (process) => process.exited);
    if (member.logs.at(-1)?.includes("Basalt cannot continue") !== true)
      throw new Error(`node ${node} was not refused`);
  }

  private watch(node: number, member: Member, process: BasaltProcess): void {
    member.process = process;
    member.endsSoon = false;
    void process.exited.then(({ code, signal }) => {
      if (member.endsSoon) return;
      const surprise = `node ${node} ended by itself: ${code ?? signal}`;
      this.surprises.push(surprise);
      this.options.surprised?.(surprise, node, code);
    });
  }

  /** All nodes are down for good. Begins a new cluster with the last checkpoint of one of them. */
  async restoreFrom(node: number): Promise<void> {
    const checkpoints = join(this.directoryOf(node), "checkpoints");
    const copy = join(this.directory.path, "restored");
    renameSync(join(checkpoints, readdirSync(checkpoints).sort().at(-1)!), copy);
    const { address } = this.member(node);
    this.members.clear();
    this.addMember(node, address, ["--cluster", `${node}=${address}`]);
    this.replaceDirectory(node, copy);
    await this.start(node);
  }

  /** Asks the running cluster to add a new node. Resolves when the node serves clients. */
  async join(node: number, entry = this.options.entry): Promise<void> {
    const through = this.member(this.running[0] ?? 0).address;
    const address = await this.newAddress(node);
    const port = address.slice(address.lastIndexOf(":") + 1);
    this.addMember(node, address, ["--join", through, "--grpc-port", port]);
    this.replaceDirectory(node);
    await this.start(node, entry);
  }

  /** Waits until the node has applied everything that was committed when this was called. */
  async caughtUp(node: number, limitMs = CATCH_UP_MS): Promise<void> {
    const marker = String(++this.lastMarker);
    await eventually(limitMs, `node ${node} has not caught up`, () =>
      this.ask(node, async (client) => {
        const written = await Promise.all(MARKERS.map((key) => client.send("SET", key, marker)));
        if (written.some((reply) => reply !== "OK")) return undefined;
        // From here on, the node answers from its own copy.
        await client.send("READONLY");
        return eventually(ASK_MS, "the copy is old", async () => {
          const found = await Promise.all(MARKERS.map((key) => client.send("GET", key)));
          return found.every((reply) => reply === marker) ? true : undefined;
        });
      }),
    );
  }

  /** Deletes all keys, so that another load can begin. */
  async empty(): Promise<void> {
    const client = await this.connect(await this.leader());
    const reply = await within(START_MS, "FLUSHALL is not answered", client.send("FLUSHALL"));
    await client.close();
    if (reply !== "OK") throw new Error(`FLUSHALL answered ${String(reply)}`);
  }

  /** Waits until the node has a vote. */
  async votes(node: number, limitMs = CATCH_UP_MS): Promise<void> {
    const row = new RegExp(`^${node} .* (follower|leader|voter) `, "m");
    await eventually(limitMs, `node ${node} has no vote`, async () =>
      // The command fails while a shard that the balancer has just added elects its leader.
      row.test(await this.raft("status").catch(() => "")) ? true : undefined,
    );
  }

  /** Runs `basalt raft` with these words against the leader. Resolves with the printed text. */
  raft(...words: readonly string[]): Promise<string> {
    return this.administer("raft", ...words);
  }

  /** The same for other commands, such as `basalt shards`. */
  async administer(...words: readonly string[]): Promise<string> {
    const { address } = this.member(await this.leader());
    const program = [ENTRY, ...words, "--address", address];
    const running = promisify(execFile)(process.execPath, program, { timeout: START_MS });
    const { stdout } = await running.catch((error: Error & { stdout: string }) => {
      throw Object.assign(error, { message: error.message + error.stdout });
    });
    return stdout;
  }

  /** Asks the leader of group 1 for a job, far more often than the command line could, until it is as wanted. */
  async watchJob(
    id: number,
    limitMs: number,
    problem: string,
    isSo: (job: JobMessage) => boolean,
  ): Promise<JobMessage> {
    const admin = new AdminClient({ secret: "", tls: undefined });
    try {
      return await eventually(limitMs, problem, async () => {
        const { address } = this.member(await this.leader());
        for (let look = 0; look < JOB_LOOKS; look++) {
          const { jobs } = await admin.call(address, "listJobs", {}, ASK_MS).catch(() => ({ jobs: [] }));
          const job = jobs.find((each) => each.id === id);
          if (job === undefined || isSo(job)) return job;
          await pause(2);
        }
        return undefined;
      });
    } finally {
      admin.close();
    }
  }

  /** SIGKILL. */
  async kill(node: number): Promise<void> {
    await this.ended(node, (process) => process.kill());
  }

  /** SIGTERM. The node must end by itself and report success. */
  async stop(node: number): Promise<void> {
    const { code, signal } = await this.ended(node, (process) => process.stop());
    if (code !== 0) throw new Error(`node ${node} did not stop cleanly: ${code ?? signal}`);
  }

  /** Removes a running node from the cluster, and waits until it has noticed that and ended. */
  async removeRunning(node: number): Promise<void> {
    this.member(node).endsSoon = true;
    await this.raft("remove", String(node));
    await this.ended(node, (process) => process.exited);
  }

  /** SIGPWR: everything that was not synced is lost. The cluster must run `faulty-server.ts`. */
  cutPower(node: number): Promise<void> {
    return this.failsAfter(node, "SIGPWR", POWER_LOSS_EXIT);
  }

  /** SIGUSR2: the disk begins to fail, as `runningFaults` of `faulty-server.ts` say. The node must say so and end. */
  failDisk(node: number): Promise<void> {
    return this.failsAfter(node, "SIGUSR2", FAILED_EXIT);
  }

  private async failsAfter(node: number, name: NodeJS.Signals, expected: number): Promise<void> {
    const { code, signal } = await this.ended(node, (process) => {
      process.signal(name);
      return process.exited;
    });
    if (code !== expected) throw new Error(`node ${node} ended with ${code ?? signal}, not with ${expected}`);
  }

  /** Returns true if the node has ended because it could not continue. That is no surprise then, and the node is down. */
  async excuseFailure(node: number): Promise<boolean> {
    const at = this.surprises.indexOf(`node ${node} ended by itself: ${FAILED_EXIT}`);
    if (at === -1) return false;
    this.surprises.splice(at, 1);
    await this.ended(node, (process) => process.exited);
    return true;
  }

  /** SIGSTOP. The kernel still accepts connections to the node. */
  pause(node: number): void {
    this.member(node).process?.signal("SIGSTOP");
  }

  /** SIGCONT. */
  resume(node: number): void {
    this.member(node).process?.signal("SIGCONT");
  }

  /** Waits until every running node knows a leader for all keys. */
  async serves(): Promise<void> {
    await eventually(START_MS, "some keys have no leader", async () => {
      const asked = this.running.map((node) => this.ask(node, (client) => client.send("CLUSTER", "INFO")));
      const isServed = (await Promise.all(asked)).every((info) => String(info).includes("cluster_state:ok"));
      return isServed ? true : undefined;
    });
  }

  /** Waits until the leaders are spread over the nodes. None will move, unless a load lasts for seconds. */
  async balanced(): Promise<void> {
    await this.serves();
    await eventually(START_MS, "the leaders are not spread", async () => {
      const nodes = await this.ask(this.running[0]!, (client) => client.send("CLUSTER", "NODES"));
      const withSlots = String(nodes).match(/connected \d/g)?.length;
      return withSlots === Math.min(this.shards, this.running.length) ? true : undefined;
    });
  }

  /** The same, and no load moves them afterwards. For tests of forwarding. */
  async keepLeadersApart(): Promise<void> {
    if (this.isBalancerOff) await this.administer("balancer", "on");
    await this.balanced();
    await this.administer("balancer", "off");
    this.isBalancerOff = true;
  }

  /** Waits until one of the nodes says that it leads. With several shards, this is the leader of group 1. */
  leader(among: readonly number[] = this.running, limitMs = LEADER_MS): Promise<number> {
    return eventually(limitMs, `none of the nodes ${among.join(", ")} leads`, async () => {
      const roles = await Promise.all(among.map((node) => this.leads(node)));
      return among.find((_, at) => roles[at]);
    });
  }

  private async leads(node: number): Promise<boolean> {
    const info = await this.ask(node, (client) => client.send("INFO", "replication"));
    return String(info).includes("role:master");
  }

  /** Resolves with undefined if the node does not answer, because it may be down or paused. */
  private async ask<T>(node: number, question: (client: RedisClient) => Promise<T>): Promise<T | undefined> {
    let client: RedisClient | undefined;
    try {
      client = await within(ASK_MS, "there is no connection", this.connect(node));
      return await within(ASK_MS, "there is no answer", question(client));
    } catch {
      return undefined;
    } finally {
      void client?.close();
    }
  }

  /** The log of a node, over all its processes. */
  logOf(node: number): string {
    const { process, logs } = this.member(node);
    return [...logs, process?.output ?? ""].join("");
  }

  /** Copies the directory of a node that is down. Returns the copy, for `replaceDirectory`. */
  copyDirectory(node: number): string {
    const copy = join(this.directory.path, `copy-${readdirSync(this.directory.path).length}`);
    cpSync(this.directoryOf(node), copy, { recursive: true });
    return copy;
  }

  /** Gives a node that is down another directory, or an empty one. */
  replaceDirectory(node: number, copy?: string): void {
    const directory = this.directoryOf(node);
    rmSync(directory, { recursive: true });
    if (copy === undefined) mkdirSync(directory);
    else renameSync(copy, directory);
  }

  directoryOf(node: number): string {
    return join(this.directory.path, `n${node}`);
  }

  /** The end of each node's log. */
  get logs(): string {
    return [...this.members]
      .map(([id, { process, logs }]) => {
        const text = [...logs, process?.output ?? ""].join("──── next process\n");
        return `════ node ${id}\n${text.slice(-LOG_SHOWN)}`;
      })
      .join("\n");
  }

  /** Kills all nodes and deletes their data. */
  async close(): Promise<void> {
    await Promise.all(this.running.map((node) => this.kill(node)));
    process.off("exit", this.killAll);
    this.directory.remove();
  }

  private async newAddress(node: number): Promise<string> {
    return `${this.places.hostOf(node)}:${await freePort()}`;
  }

  private addMember(node: number, address: string, origin: readonly string[]): void {
    mkdirSync(this.directoryOf(node), { recursive: true });
    this.members.set(node, { address, origin, process: undefined, endsSoon: false, logs: [] });
  }

  private member(node: number): Member {
    const member = this.members.get(node);
    if (member === undefined) throw new Error(`there is no node ${node}`);
    return member;
  }

  private async ended(node: number, end: (process: BasaltProcess) => Promise<Exit>): Promise<Exit> {
    const member = this.member(node);
    const process = this.processOf(node);
    member.endsSoon = true;
    const exit = await within(STOP_MS, `node ${node} has not ended`, end(process));
    member.logs.push(process.output);
    member.process = undefined;
    return exit;
  }
}

/** Runs a test with a cluster. Shows the nodes' logs if the test fails. It also fails if a node ends by itself. */
export async function withCluster(
  options: ClusterOptions,
  test: (cluster: ProcessCluster) => Promise<void>,
): Promise<void> {
  const cluster = await ProcessCluster.found(options);
  try {
    await test(cluster);
    if (cluster.surprises.length > 0) throw new Error(cluster.surprises.join("\n"));
  } catch (error) {
    process.stderr.write(`${cluster.logs}\n`);
    throw error;
  } finally {
    await cluster.close();
  }
}
