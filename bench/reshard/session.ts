// Three nodes with generated data, and the jobs and loads that are measured on them.
import { setTimeout as sleep } from "node:timers/promises";
import type { JobMessage, SubmitJobRequest } from "../../src/cluster/control/index";
import { quiet } from "../harness/index";
import type { Load, Rig } from "../harness/index";
import { residentBytes } from "../measure/index";
import { asking, grpcAddressOf, joiningNode } from "../servers/index";
import type { ClusterLayout, RunningCluster } from "../servers/index";

export const VALUE_BYTES = 1000;
const CALL_MS = 10_000;
const POLL_MS = 50;
const JOINING_NODE = 4;
const REMOVAL = { tries: 25, pauseMs: 200 };
const QUIET = { windowMs: 500, limitMs: 60_000 };

export interface JobRun {
  readonly job: JobMessage;
  readonly seconds: number;
  /** The most by which the resident memory of any node has exceeded that before the job. */
  readonly growthBytes: number;
}

export class Session {
  private constructor(
    private readonly rig: Rig,
    private readonly cluster: RunningCluster,
    private readonly keys: number,
  ) {}

  /** Gives `measure` a new cluster with this data. The balancer is off, so that only the measured job runs. */
  static async with<T>(
    rig: Rig,
    { shards, bytes, ...layout }: ClusterLayout & { readonly shards: number; readonly bytes: number },
    measure: (session: Session) => Promise<T>,
  ): Promise<T> {
    const cluster = await rig.cluster({ ...layout, flags: ["--shards", shards, ...(layout.flags ?? [])] });
    const session = new Session(rig, cluster, Math.ceil(bytes / VALUE_BYTES));
    await cluster.setBalancer(false);
    // Forwarded writes take twice as long.
    const ports = shards === 1 ? [(await cluster.leader()).port] : cluster.ports;
    await rig.withGenerator(session.load(ports), (generator) => generator.preload(session.keys));
    await quiet(cluster.pids, QUIET);
    return measure(session).finally(() => rig.endAll());
  }

  get ports(): readonly number[] {
    return this.cluster.ports;
  }

  /** Clients that know nothing of shards, on all nodes unless ports are given. */
  load([port, ...otherPorts] = this.ports): Load {
    return { port: port!, otherPorts, workload: "mixed", keys: this.keys, valueBytes: VALUE_BYTES };
  }

  /** It gets the slots that have no keys, which are hardly any. */
  async addEmptyShard(): Promise<void> {
    await this.cluster.withAdmin((admin, leader) => admin.call(leader, "addShard", {}, 6 * CALL_MS));
  }

  /** Runs a job to its end. */
  async run(request: Partial<SubmitJobRequest>): Promise<JobRun> {
    const { pids } = this.cluster;
    const before = pids.map(residentBytes);
    let growthBytes = 0;
    const job = await this.cluster.runJob(request, () => {
      growthBytes = Math.max(growthBytes, ...pids.map((pid, at) => residentBytes(pid) - before[at]!));
    });
    return { job, seconds: (job.endedMs - job.createdMs) / 1000, growthBytes };
  }

  /** The seconds from the start of a further node until it has applied all data. It gets them as a snapshot. Then it leaves again. */
  join(): Promise<number> {
    return this.cluster.withAdmin(async (admin, leader) => {
      const status = (address: string) => admin.call(address, "status", { groupId: 1 }, CALL_MS);
      const { commitIndex } = await status(leader);
      const node = await this.rig.server(await joiningNode(this.rig.basalt, JOINING_NODE, leader));
      const startedMs = performance.now();
      while ((await status(grpcAddressOf(node))).appliedIndex < commitIndex) await sleep(POLL_MS);
      const seconds = (performance.now() - startedMs) / 1000;
      // The cluster refuses this while it is still changing its members for the join.
      for (let tries = 1; ; tries++) {
        try {
          await admin.call(leader, "removeServer", { groupId: 1, id: String(JOINING_NODE) }, CALL_MS);
          break;
        } catch (error) {
          if (tries === REMOVAL.tries) throw error;
          await sleep(REMOVAL.pauseMs);
        }
      }
      await this.rig.ended(node);
      await quiet(this.cluster.pids, QUIET);
      return seconds;
    });
  }

  /** The number of keys in the slots that a job has moved. */
  keysIn({ moved }: JobMessage): Promise<number> {
    return asking(this.ports[0]!, async (node) => {
      let keys = 0;
      for (const { first, last } of moved.flatMap((leg) => leg.keys.slots))
        for (let slot = first; slot <= last; slot++)
          keys += Number(await node.ask("CLUSTER", "COUNTKEYSINSLOT", String(slot)));
      return keys;
    });
  }
}
