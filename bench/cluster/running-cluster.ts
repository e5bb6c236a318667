// A running cluster that is being measured: its processes, and which of them leads.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../src/base/index";
import { AdminClient } from "../../src/cli/index";
import type { Children } from "../children";
import { ServerProcess } from "../servers/index";
import type { ServerProgram } from "../servers/index";
import { grpcAddressOf } from "./members";
import type { ClusterKind } from "./members";

export type MeasuredServer = ServerProcess<ServerProgram>;

const LEADER_LIMIT_MS = 30_000;
const ASK_EVERY_MS = 50;

export class RunningCluster {
  private constructor(
    private readonly kind: ClusterKind,
    readonly members: readonly MeasuredServer[],
  ) {}

  static async start(kind: ClusterKind, dataDir: string, children: Children): Promise<RunningCluster> {
    const members = await Promise.all(
      kind.members.map((member) =>
        children.started(ServerProcess.start(member, dataDir, children.environment)),
      ),
    );
    const cluster = new RunningCluster(kind, members);
    await cluster.leader();
    return cluster;
  }

  /** Waits until one of the members leads. */
  async leader(): Promise<MeasuredServer> {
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

  async follower(): Promise<MeasuredServer> {
    const leader = await this.leader();
    return this.members.find((member) => member !== leader)!;
  }
}
