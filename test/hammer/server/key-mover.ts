// Keeps keys moving between the shards of a hammered cluster: whenever no job is under way, it submits one for a random range of slots.
import { BasaltError, SLOT_COUNT } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";
import { AdminClient } from "../../../src/tools/admin-client/index";
import { eventually, pause } from "../../support/cluster/deadlines";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import type { Alarm } from "../alarm";

const CALL_MS = 5000;
const POLL_MS = 250;
/** The leader may have changed, or the shard may have these slots already. */
const PASSING = [
  "ABORTED",
  "DEADLINE_EXCEEDED",
  "FAILED_PRECONDITION",
  "INVALID_ARGUMENT",
  "NODE_UNREACHABLE",
  "UNAVAILABLE",
];

/** If the outcome is unknown, the next list of jobs shows it. */
function isPassing({ code, message }: BasaltError): boolean {
  return PASSING.includes(code) || (code === "UNKNOWN" && message.startsWith("The leader has changed."));
}

export class KeyMover {
  readonly doneJobs = new Set<number>();

  constructor(
    private readonly shards: number,
    private readonly random: SeededRandom,
    private readonly alarm: Alarm,
    private readonly admin = new AdminClient({ secret: "", tls: undefined }),
  ) {}

  /** Resolves when one more job is done. It moves at full speed, because on a busy machine it would mostly rest. */
  async moveOnce(cluster: ProcessCluster, limitMs: number): Promise<void> {
    await eventually(limitMs, "the jobs are not listed", () => this.keepMoving(cluster, 0));
    const wanted = this.doneJobs.size + 1;
    await eventually(limitMs, "the keys have not moved", async () => {
      await this.keepMoving(cluster, wanted, true);
      return this.doneJobs.size >= wanted || pause(POLL_MS).then(() => undefined);
    });
  }

  /** Submits no job once `wanted` are done. Returns undefined if the cluster has refused for now. */
  async keepMoving(cluster: ProcessCluster, wanted = Infinity, unlimited = false): Promise<true | undefined> {
    const address = cluster.addressOf(await cluster.leader());
    try {
      const { jobs } = await this.admin.call(address, "listJobs", {}, CALL_MS);
      for (const { id, state, failure } of jobs) {
        if (state === "done") this.doneJobs.add(id);
        if (state === "failed") this.alarm.raise(`Job ${id} has failed: ${failure}`);
      }
      if (jobs.some(({ endedMs }) => endedMs === 0) || this.doneJobs.size >= wanted) return true;
      const first = this.random.between(0, SLOT_COUNT / 2);
      const keys = { slots: [{ first, last: first + SLOT_COUNT / 2 - 1 }], ordered: [] };
      await this.admin.call(
        address,
        "submitJob",
        { kind: "move", keys, unlimited, shard: this.random.between(1, this.shards) },
        CALL_MS,
      );
      return true;
    } catch (error) {
      if (!(error instanceof BasaltError && isPassing(error))) throw error;
      return undefined;
    }
  }

  close(): void {
    this.admin.close();
  }
}
