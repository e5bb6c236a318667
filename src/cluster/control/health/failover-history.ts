// The latest failovers of all groups. They are a row of group 1, so the history outlives every leader.
//
// Every node notes the failovers that it sees in the reports. The leader of group 1 adds those that the row lacks. So the failure of
// that leader is recorded, too: by its successor.
import { Layout } from "../../../base/primitives/index";
import type { LaidOut } from "../../../base/primitives/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import type { ClusterScope } from "../cluster-scope";
import { GroupRow } from "../group-rows";

const { varint } = Layout;
const FAILOVER = Layout.of({
  /** When the new leader's first report arrived, in milliseconds since the epoch. */
  atMs: varint,
  shard: varint,
  /** The new leader's term. */
  term: varint,
  from: varint,
  to: varint,
  /** From the last heartbeat of the old leader until the new one served. */
  leaderlessMs: varint,
});
export type Failover = LaidOut<typeof FAILOVER>;

export const FAILOVERS = new GroupRow(
  metaKey(MetaField.failovers),
  FAILOVER.list().format(1),
  "The history of failovers",
);

const KEPT = 256;

export class FailoverHistory {
  /** Failovers that this node has seen since it started. */
  seenTotal = 0;
  /** Those that the row may lack, oldest first. */
  private unstored: readonly Failover[] = [];
  private readonly notedTerms = new Map<number, number>();
  private isWriting = false;

  constructor(private readonly options: ClusterScope) {
    options.reports.watch((groups) => groups.forEach((group) => this.note(group)));
  }

  /** Oldest first. */
  list(): readonly Failover[] {
    const stored = FAILOVERS.read(this.options.storage) ?? [];
    const all = [...stored, ...this.unstored.filter((failover) => !has(stored, failover))];
    return all.sort((one, other) => one.atMs - other.atMs).slice(-KEPT);
  }

  /** Call this every second. */
  store(): void {
    if (this.unstored.length === 0 || this.isWriting) return;
    const stored = FAILOVERS.read(this.options.storage) ?? [];
    const all = this.list();
    this.unstored = all.filter((failover) => !has(stored, failover));
    const { evaluator } = this.options;
    if (this.unstored.length === 0 || !evaluator.available) return;
    this.isWriting = true;
    const added = this.unstored;
    void FAILOVERS.write(evaluator, all).then((isStored) => {
      this.isWriting = false;
      if (isStored) for (const failover of added) this.audit(failover);
    });
  }

  private audit({ shard, from, to, leaderlessMs }: Failover): void {
    const detail = `node ${to} took over from node ${from} after ${leaderlessMs} ms`;
    const event = { action: "shard.failover", resourceId: String(shard), detail };
    void this.options.audit({ user: "(balancer)", via: "balancer", ...event });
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
}

function has(failovers: readonly Failover[], { shard, term }: Failover): boolean {
  return failovers.some((each) => each.shard === shard && each.term === term);
}
