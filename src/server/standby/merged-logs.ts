// Merges the logs of all shards by their timestamps, and cuts the result into steps. Every cut is a state that a crash of the primary could
// have left (cluster/control/archive/README.md says why).
import { ShardTail } from "../../storage/archive-files/index";
import type { ArchivedBatch, Destination, TimeRange } from "../../storage/archive-files/index";
import { timeInEra } from "../../base/primitives/index";
import { isLater } from "../../database/kv/index";
import { PAYLOAD_HEADER_BYTES, readPayloadHeader } from "../../storage/engine/index";
import { CopiedRows } from "./copied-rows";
import type { StandbyLimits } from "./standby-limits";
import type { Position } from "./standby-rows";

export interface Step {
  readonly groups: ReadonlyMap<number, GroupStep>;
  /** With this step, the standby has all changes up to this millisecond. */
  readonly momentMs: number;
  /** The groups whose next batch may have commit times within the step. */
  readonly timedGroups: readonly number[];
  /** The next batch must wait. */
  readonly isHeld?: boolean;
}

export interface GroupStep {
  readonly batches: CopiedRows[];
  last: Pick<ArchivedBatch, "index" | "moment">;
}

interface Head extends Pick<ArchivedBatch, "index" | "moment"> {
  readonly rows: CopiedRows;
}

interface Log {
  readonly group: number;
  readonly tail: ShardTail;
  head: Head | undefined;
  /** The span has no further batch. */
  isOver: boolean;
}

const BYTES_PER_BATCH = 100;
/** For all shards together. Each has one page at least. */
const AHEAD_BYTES = 16 * 1024 * 1024;

export class MergedLogs {
  private readonly logs = new Map<number, Log>();

  constructor(private readonly limits: StandbyLimits) {}

  /** Follows exactly these groups. One without a position is new. */
  follow(groups: readonly number[], positions: ReadonlyMap<number, Position>): void {
    for (const { group, tail } of this.logs.values()) {
      if (groups.includes(group)) continue;
      tail.close();
      this.logs.delete(group);
    }
    for (const group of groups.filter((each) => !this.logs.has(each))) {
      const tail = new ShardTail(group, positions.get(group) ?? { index: 0, ms: 0 });
      this.logs.set(group, { group, tail, head: undefined, isOver: false });
    }
  }

  /** The window has grown. */
  extend(): void {
    for (const log of this.logs.values()) log.isOver = false;
  }

  /**
   * The next step towards the millisecond `goalMs`. After a rejection, the batches that it has taken are lost: follow no groups, and then all
   * of them again. It ends before a batch whose time, in whichever era, is `held`.
   */
  async step(source: Omit<Destination, "moment">, goalMs: number, held?: TimeRange): Promise<Step> {
    const logs = [...this.logs.values()];
    const groups = new Map<number, GroupStep>();
    const cutAt = (momentMs: number): Step => ({
      groups,
      momentMs,
      timedGroups: logs
        .filter(({ head, isOver }) => head?.rows.hasTimedRows ?? !isOver)
        .map(({ group }) => group),
    });
    await this.fill(logs, source);
    for (let [bytes, lastMs] = [0, 0]; ;) {
      const log = earliestOf(logs);
      if (log?.head === undefined || log.head.moment.ms > goalMs) return cutAt(goalMs);
      const { rows, ...last } = log.head;
      const timeMs = timeInEra(last.moment.ms);
      if (held !== undefined && held.fromMs <= timeMs && timeMs <= held.toMs)
        return { ...cutAt(last.moment.ms - timeMs + held.fromMs - 1), isHeld: true };
      const size = rows.bytes + BYTES_PER_BATCH;
      const maxBytes = last.moment.ms > lastMs ? this.limits.stepBytes : this.limits.maxStepBytes;
      if (bytes > 0 && bytes + size > maxBytes) return cutAt(last.moment.ms - 1);
      [bytes, lastMs] = [bytes + size, last.moment.ms];
      const part = groups.get(log.group) ?? { batches: [], last };
      groups.set(log.group, part);
      part.last = last;
      if (rows.bytes > 0) part.batches.push(rows);
      log.head = headOf(log.tail.take());
      // Later batches may rest on those of a shard that is not followed yet.
      if (rows.changesCatalog) return cutAt(last.moment.ms - 1);
      if (log.head === undefined) await this.fill([log], source);
    }
  }

  /** Afterwards each log has a head, or is over. It rejects only when all requests have ended. */
  private async fill(logs: readonly Log[], source: Omit<Destination, "moment">): Promise<void> {
    const fillOne = async (log: Log): Promise<void> => {
      log.head ??= headOf(log.tail.take());
      while (log.head === undefined && !log.isOver) {
        log.isOver = !(await log.tail.load(source, AHEAD_BYTES / this.logs.size));
        log.head = headOf(log.tail.take());
      }
    };
    const outcomes = await Promise.allSettled(logs.filter(({ head }) => head === undefined).map(fillOne));
    const failure = outcomes.find((outcome) => outcome.status === "rejected");
    if (failure !== undefined) throw failure.reason;
  }
}

function earliestOf(logs: readonly Log[]): Log | undefined {
  let earliest: Log | undefined;
  for (const log of logs) {
    if (log.head === undefined) continue;
    if (earliest === undefined || isLater(earliest.head!.moment, log.head.moment)) earliest = log;
  }
  return earliest;
}

function headOf(batch: ArchivedBatch | undefined): Head | undefined {
  if (batch === undefined) return undefined;
  const rows = new CopiedRows();
  for (const payload of batch.payloads)
    rows.add(payload.subarray(PAYLOAD_HEADER_BYTES), readPayloadHeader(payload).operationCount);
  return { index: batch.index, moment: batch.moment, rows };
}
