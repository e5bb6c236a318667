// Three nodes with generated data, and the jobs and loads that `npm run bench:reshard` measures on them.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../src/base/index";
import { AdminClient } from "../../src/cli/index";
import type { JobMessage, SubmitJobRequest } from "../../src/cluster/index";
import type { Children } from "../children";
import { basaltCluster, grpcAddressOf, joiningNode } from "../cluster/members";
import { RunningCluster } from "../cluster/running-cluster";
import type { MeasuredServer } from "../cluster/running-cluster";
import { GeneratorProcess } from "../load/index";
import type { LoadSpec } from "../load/index";
import { residentBytes, untilQuiet } from "../measure/index";
import { Questions } from "../questions";
import { ServerProcess } from "../servers/index";
import type { ServerKind } from "../servers/index";

export const VALUE_BYTES = 1000;
export const CLIENTS = 50;
const CALL_MS = 10_000;
const POLL_MS = 50;
/** Each question costs the nodes CPU time, and a job notes its own end. */
const JOB_POLL_MS = 200;
const JOINING_NODE = 4;
const REMOVAL_TRIES = 25;
const QUIET_WINDOW_MS = 500;
const QUIET_LIMIT_MS = 60_000;

export interface Place {
  readonly basalt: ServerKind;
  readonly children: Children;
  readonly dataDir: string;
  /** Further options of the nodes. */
  readonly flags: readonly string[];
}

export interface JobRun {
  readonly job: JobMessage;
  readonly seconds: number;
  /** The most by which the resident memory of any node has exceeded that before the job. */
  readonly growthBytes: number;
}

export class Session {
  private readonly admin = new AdminClient({ secret: "", tls: undefined });
  private readonly joined: MeasuredServer[] = [];

  private constructor(
    private readonly place: Place,
    private readonly cluster: RunningCluster,
    private readonly keys: number,
  ) {}

  /** The balancer is off, so that only the measured job runs. */
  static async start(place: Place, shards: number, bytes: number, nodes?: number): Promise<Session> {
    const kind = await basaltCluster(place.basalt, ["--shards", String(shards), ...place.flags], nodes);
    const cluster = await RunningCluster.start(kind, place.dataDir, place.children);
    const session = new Session(place, cluster, Math.ceil(bytes / VALUE_BYTES));
    await session.admin.call(await session.leader(), "setBalancer", { isOn: false }, CALL_MS);
    // Forwarded writes take twice as long.
    const ports = shards === 1 ? [(await cluster.leader()).port] : session.ports;
    await session.withLoad("set", (generator) => generator.preload(session.keys), ports);
    await session.quiet();
    return session;
  }

  get ports(): readonly number[] {
    return this.cluster.members.map(({ port }) => port);
  }

  async quiet(): Promise<void> {
    await Promise.all(
      this.cluster.members.map(({ pid }) => untilQuiet(pid, QUIET_WINDOW_MS, QUIET_LIMIT_MS)),
    );
  }

  /** Clients that know nothing of shards, on all nodes unless ports are given. */
  async withLoad<T>(
    workload: LoadSpec["workload"],
    use: (generator: GeneratorProcess) => Promise<T>,
    [port, ...otherPorts] = this.ports,
  ): Promise<T> {
    const { children } = this.place;
    const data = { keys: this.keys, valueBytes: VALUE_BYTES, distribution: "uniform", seed: 1 } as const;
    const spec: LoadSpec = { port: port!, otherPorts, workload, clients: CLIENTS, pipeline: 1, ...data };
    const generator = await children.started(GeneratorProcess.start(spec, children.environment));
    try {
      return await use(generator);
    } finally {
      await children.ended(generator);
    }
  }

  /** It gets the slots that have no keys, which are hardly any. */
  async addEmptyShard(): Promise<void> {
    await this.admin.call(await this.leader(), "addShard", {}, 6 * CALL_MS);
  }

  /** Runs a job to its end. */
  async run(request: Partial<SubmitJobRequest>): Promise<JobRun> {
    const leader = await this.leader();
    const { members } = this.cluster;
    const before = members.map(({ pid }) => residentBytes(pid));
    let growthBytes = 0;
    let job = await this.admin.call(leader, "submitJob", request, CALL_MS);
    while (job.endedMs === 0) {
      await sleep(JOB_POLL_MS);
      const { id } = job;
      job = (await this.admin.call(leader, "listJobs", {}, CALL_MS)).jobs.find((each) => each.id === id)!;
      growthBytes = Math.max(growthBytes, ...members.map(({ pid }, at) => residentBytes(pid) - before[at]!));
    }
    if (job.state !== "done") throw new BasaltError("JOB_FAILED", `A job has failed: ${job.failure}`);
    return { job, seconds: (job.endedMs - job.createdMs) / 1000, growthBytes };
  }

  /** The seconds from the start of a further node until it has applied all data. It gets them as a snapshot. Then it leaves again. */
  async join(): Promise<number> {
    const { basalt, children, dataDir } = this.place;
    const leader = await this.leader();
    const { commitIndex } = await this.admin.call(leader, "status", { groupId: 1 }, CALL_MS);
    const program = await joiningNode(basalt, JOINING_NODE, leader);
    const node = await children.started(ServerProcess.start(program, dataDir, children.environment));
    this.joined.push(node);
    const startedMs = performance.now();
    while (
      (await this.admin.call(grpcAddressOf(node), "status", { groupId: 1 }, CALL_MS)).appliedIndex <
      commitIndex
    )
      await sleep(POLL_MS);
    const seconds = (performance.now() - startedMs) / 1000;
    await this.remove(leader, node);
    await this.quiet();
    return seconds;
  }

  /** The cluster refuses this while it is still changing its members for the join. */
  private async remove(leader: string, node: MeasuredServer): Promise<void> {
    for (let tries = 1; ; tries++) {
      try {
        await this.admin.call(leader, "removeServer", { groupId: 1, id: String(JOINING_NODE) }, CALL_MS);
        break;
      } catch (error) {
        if (tries === REMOVAL_TRIES) throw error;
        await sleep(JOB_POLL_MS);
      }
    }
    await this.place.children.ended(node);
  }

  /** The number of keys in the slots that a job has moved. */
  async keysIn({ moved }: JobMessage): Promise<number> {
    const questions = await Questions.connect(this.ports[0]!);
    try {
      let keys = 0;
      for (const { first, last } of moved.flatMap((leg) => leg.keys.slots))
        for (let slot = first; slot <= last; slot++)
          keys += Number(await questions.ask("CLUSTER", "COUNTKEYSINSLOT", String(slot)));
      return keys;
    } finally {
      questions.close();
    }
  }

  async stop(): Promise<void> {
    this.admin.close();
    await Promise.all(
      [...this.joined, ...this.cluster.members].map((node) => this.place.children.ended(node)),
    );
  }

  private async leader(): Promise<string> {
    return grpcAddressOf(await this.cluster.leader());
  }
}
