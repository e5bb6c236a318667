// Keeps keys moving between the shards of a hammered cluster: whenever no job is under way, it submits one for a random range of slots.
import { BasaltError, SLOT_COUNT } from "../../../src/base/index";
import type { SeededRandom } from "../../../src/base/index";
import { AdminClient } from "../../../src/admin-client/index";
import type { ProcessCluster } from "../../cluster/process-cluster";
import type { Alarm } from "../alarm";

const CALL_MS = 5000;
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
  private readonly admin = new AdminClient({ secret: "", tls: undefined });
  readonly doneJobs = new Set<number>();

  constructor(
    private readonly shards: number,
    private readonly random: SeededRandom,
    private readonly alarm: Alarm,
  ) {}

  async keepMoving(cluster: ProcessCluster): Promise<void> {
    const address = cluster.addressOf(await cluster.leader());
    try {
      const { jobs } = await this.admin.call(address, "listJobs", {}, CALL_MS);
      for (const { id, state, failure } of jobs) {
        if (state === "done") this.doneJobs.add(id);
        if (state === "failed") this.alarm.raise(`Job ${id} has failed: ${failure}`);
      }
      if (jobs.some(({ endedMs }) => endedMs === 0)) return;
      const first = this.random.between(0, SLOT_COUNT / 2);
      const keys = { slots: [{ first, last: first + SLOT_COUNT / 2 - 1 }], ordered: [] };
      await this.admin.call(
        address,
        "submitJob",
        { kind: "move", keys, shard: this.random.between(1, this.shards) },
        CALL_MS,
      );
    } catch (error) {
      if (!(error instanceof BasaltError && isPassing(error))) throw error;
    }
  }

  close(): void {
    this.admin.close();
  }
}
