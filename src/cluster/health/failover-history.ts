// The latest failovers of all groups. They are a row of group 1, so the history outlives every leader.
//
// Every node notes the failovers that it sees in the reports. The leader of group 1 adds those that the row lacks. So the failure of
// that leader is recorded, too: by its successor.
import type { Audit } from "../../access/index";
import { BasaltError } from "../../base/index";
import type { ByteString, Clock } from "../../base/index";
import { writeRow } from "../../kv/index";
import type { Evaluator } from "../../kv/index";
import { FIRST_GROUP } from "../../routing/index";
import { MetaField, metaKey } from "../../storage/index";
import type { Storage } from "../../storage/index";
import { packNumbers, unpackNumbers } from "../number-rows";
import type { ClusterReports } from "../reports/cluster-reports";

export interface Failover {
  /** When the new leader's first report arrived, in milliseconds since the epoch. */
  readonly atMs: number;
  readonly shard: number;
  /** The new leader's term. */
  readonly term: number;
  readonly from: number;
  readonly to: number;
  /** From the last heartbeat of the old leader until the new one served. */
  readonly leaderlessMs: number;
}

export interface FailoverHistoryOptions {
  readonly reports: ClusterReports;
  readonly storage: Pick<Storage, "get">;
  /** That of group 1. */
  readonly evaluator: Evaluator;
  readonly clock: Clock;
  readonly audit?: Audit;
}

const KEY = metaKey(MetaField.failovers);
const FORMAT = 1;
const NUMBERS_EACH = 6;
const KEPT = 256;

export class FailoverHistory {
  /** Failovers that this node has seen since it started. */
  seenTotal = 0;
  /** Those that the row may lack, oldest first. */
  private unstored: readonly Failover[] = [];
  private readonly notedTerms = new Map<number, number>();
  private isWriting = false;

  constructor(private readonly options: FailoverHistoryOptions) {
    options.reports.watch((groups) => groups.forEach((group) => this.note(group)));
  }

  /** Oldest first. */
  list(): readonly Failover[] {
    const stored = this.stored();
    const all = [...stored, ...this.unstored.filter((failover) => !has(stored, failover))];
    return all.sort((one, other) => one.atMs - other.atMs).slice(-KEPT);
  }

  /** Call this every second. */
  store(): void {
    if (this.unstored.length === 0 || this.isWriting) return;
    const stored = this.stored();
    const all = this.list();
    this.unstored = all.filter((failover) => !has(stored, failover));
    const { evaluator } = this.options;
    if (this.unstored.length === 0 || !evaluator.available) return;
    this.isWriting = true;
    const added = this.unstored;
    void writeRow(evaluator, KEY, encodeFailovers(all)).then((isStored) => {
      this.isWriting = false;
      if (isStored) for (const failover of added) this.audit(failover);
    });
  }

  private audit({ shard, from, to, leaderlessMs }: Failover): void {
    const detail = `node ${to} took over from node ${from} after ${leaderlessMs} ms`;
    const event = { action: "shard.failover", resourceId: String(shard), detail };
    void this.options.audit?.({ user: "(balancer)", via: "balancer", ...event });
  }

  private note(shard: number): void {
    const { reports, clock } = this.options;
    const { leader, predecessor, term, leaderlessMs } = reports.groupOf(shard)!;
    if (leader === 0 || predecessor === 0 || leaderlessMs === 0) return;
    const failover = {
      atMs: Math.round(clock.wallMs()),
      shard,
      term,
      from: predecessor,
      to: leader,
      leaderlessMs,
    };
    // A leader that was silent for a while is reported again, in the same term.
    if (this.notedTerms.get(shard) === term) return;
    this.notedTerms.set(shard, term);
    this.seenTotal++;
    this.unstored = [...this.unstored.slice(1 - KEPT), failover];
  }

  private stored(): readonly Failover[] {
    const row = this.options.storage.get(FIRST_GROUP, KEY, "anywhere");
    return typeof row === "string" ? decodeFailovers(row) : [];
  }
}

function has(failovers: readonly Failover[], { shard, term }: Failover): boolean {
  return failovers.some((each) => each.shard === shard && each.term === term);
}

export function encodeFailovers(failovers: readonly Failover[]): ByteString {
  const numbers = failovers.flatMap((each) => [
    each.atMs,
    each.shard,
    each.term,
    each.from,
    each.to,
    each.leaderlessMs,
  ]);
  return packNumbers(FORMAT, numbers);
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeFailovers(row: ByteString): Failover[] {
  const numbers = unpackNumbers(FORMAT, row);
  if (numbers === undefined || numbers.length % NUMBERS_EACH !== 0) {
    throw new BasaltError(
      "CORRUPT_ROW",
      "The history of failovers cannot be decoded. Restore this node from another copy.",
    );
  }
  return Array.from({ length: numbers.length / NUMBERS_EACH }, (_, index) => {
    const at = (field: number): number => numbers[index * NUMBERS_EACH + field]!;
    return { atMs: at(0), shard: at(1), term: at(2), from: at(3), to: at(4), leaderlessMs: at(5) };
  });
}
