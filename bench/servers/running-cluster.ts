// A running cluster that is being measured: its processes, and which of them leads.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../src/base/primitives/index";
import { AdminClient } from "../../src/tools/admin-client/index";
import type { JobMessage, SubmitJobRequest } from "../../src/cluster/control/index";
import { grpcAddressOf } from "./members";
import type { ClusterKind } from "./members";
import type { ServerProcess } from "./server-process";

const LEADER_LIMIT_MS = 30_000;
const ASK_EVERY_MS = 50;
/** Each question costs the nodes CPU time, and a job notes its own end. */
const JOB_POLL_MS = 200;

export class RunningCluster {
  constructor(
    private readonly kind: ClusterKind,
    readonly members: readonly ServerProcess[],
  ) {}

  get pids(): number[] {
    return this.members.map(({ pid }) => pid);
  }

  get ports(): number[] {
    return this.members.map(({ port }) => port);
  }

  /** Waits until one of the members leads. */
  async leader(): Promise<ServerProcess> {
    const deadline = performance.now() + LEADER_LIMIT_MS;
    while (performance.now() < deadline) {
      for (const member of this.members) {
        // A member that is down does not lead.
        if (await this.kind.leads(member.port).catch(() => false)) return member;
      }
      await sleep(ASK_EVERY_MS);
    }
    throw new BasaltError("NO_LEADER", `None of ${this.kind.title} leads.`);
  }

  /** For Basalt. Calls the leader of shard 1. */
  async withAdmin<T>(use: (admin: AdminClient, leader: string) => Promise<T>): Promise<T> {
    const admin = new AdminClient({ secret: "", tls: undefined });
    try {
      return await use(admin, grpcAddressOf(await this.leader()));
    } finally {
      admin.close();
    }
  }

  /** For Basalt. While the balancer is on, a lasting load turns a follower into the leader. */
  async setBalancer(isOn: boolean): Promise<void> {
    await this.withAdmin((admin, leader) => admin.call(leader, "setBalancer", { isOn }, LEADER_LIMIT_MS));
  }

  /** For Basalt. Runs a job to its end, and calls `polled` now and then. */
  runJob(request: Partial<SubmitJobRequest>, polled?: () => void): Promise<JobMessage> {
    return this.withAdmin(async (admin, leader) => {
      let job = await admin.call(leader, "submitJob", request, LEADER_LIMIT_MS);
      const { id } = job;
      while (job.endedMs === 0) {
        await sleep(JOB_POLL_MS);
        const { jobs } = await admin.call(
          grpcAddressOf(await this.leader()),
          "listJobs",
          {},
          LEADER_LIMIT_MS,
        );
        job = jobs.find((each) => each.id === id)!;
        polled?.();
      }
      if (job.state !== "done") throw new BasaltError("JOB_FAILED", `A job has failed: ${job.failure}`);
      return job;
    });
  }

  async follower(): Promise<ServerProcess> {
    const leader = await this.leader();
    return this.members.find((member) => member !== leader)!;
  }
}
