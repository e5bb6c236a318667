// The latest report of each node, this node's own included, and the leaders that follow from them.
//
// Example: node 2 reports group 7 in term 4. Then node 3 reports it in term 5, so node 3 leads. Node 2 has not noticed, and
// reports term 4 again. That changes nothing: the highest term wins.
import type { Clock } from "../../../base/primitives/index";
import { cachingReportLayout, decodeReport, isReport, senderOfReport } from "./report-format";
import type { LedGroup, NodeReport, ReportLayout } from "./report-format";

/** A node whose latest report is older than this leads nothing. */
export const SILENT_MS = 3500;

export interface HeardReport extends NodeReport {
  /** When it arrived, by the monotonic clock. */
  readonly heardMs: number;
}

/** A group, by the latest report with its highest term. */
export interface ReportedGroup extends LedGroup {
  /** The node that made that report. */
  readonly reporter: number;
  /** The node that reported an earlier term; 0 if none has. */
  readonly predecessor: number;
  /** The reporter, or 0 if it has stopped leading or is silent. */
  readonly leader: number;
}

export class ClusterReports {
  /** Is called when a node is silent, or reports a change, requests or trouble. */
  onNews: (() => void) | undefined;
  private readonly layouts = new Map<number, ReportLayout>();
  /** The lists of groups that were taken after the last change of a leader. Taking them again would change nothing. */
  private taken = new WeakSet<readonly LedGroup[]>();
  private readonly byNode = new Map<number, HeardReport>();
  private readonly byGroup = new Map<number, ReportedGroup>();
  /** The next report of these groups counts, whatever its term. */
  private readonly rewound = new Set<number>();
  private readonly watchers: ((groups: readonly number[]) => void)[] = [];

  constructor(private readonly clock: Clock) {}

  get nodes(): ReadonlyMap<number, HeardReport> {
    return this.byNode;
  }

  /** undefined if no leader of the group has reported since this node started. */
  groupOf(group: number): ReportedGroup | undefined {
    return this.byGroup.get(group);
  }

  /** Of the clients of all other nodes. */
  requestsPerSecondBeside(self: number): number {
    const oldestMs = this.clock.monotonicMs() - SILENT_MS;
    let sum = 0;
    for (const { node, heardMs, arrivals } of this.byNode.values())
      if (node !== self && heardMs >= oldestMs) sum += arrivals?.perSecond ?? 0;
    return sum;
  }

  /** `changed` hears of groups whose leader or term has changed. */
  watch(changed: (groups: readonly number[]) => void): void {
    this.watchers.push(changed);
  }

  /** Returns false if the message is no report. */
  receive(message: Buffer): boolean {
    if (!isReport(message)) return false;
    const node = senderOfReport(message);
    if (node === undefined) return true;
    if (!this.layouts.has(node)) this.layouts.set(node, cachingReportLayout());
    const report = decodeReport(message, this.layouts.get(node));
    if (report === undefined) return true;
    if (report.groups !== this.byNode.get(node)?.groups) this.onNews?.();
    this.add(report);
    return true;
  }

  add(report: NodeReport): void {
    const { node } = report;
    const before = this.byNode.get(node);
    this.byNode.set(node, Object.assign({}, report, { heardMs: this.clock.monotonicMs() }));
    const { arrivals, troubles = [], isShort, isStopping } = report;
    if (arrivals !== undefined || troubles.length > 0 || isShort || isStopping) this.onNews?.();
    if (report.groups === before?.groups && this.taken.has(report.groups)) return;
    this.taken.add(report.groups);
    const changed: number[] = [];
    for (const led of report.groups) {
      const known = this.byGroup.get(led.group);
      const isRewound = this.rewound.delete(led.group);
      if (known !== undefined && known.term > led.term && !isRewound) continue;
      if (known?.leader !== node || known.term !== led.term) changed.push(led.group);
      const predecessor = known?.term === led.term ? known.predecessor : (known?.reporter ?? 0);
      // A spread is much slower, and this runs for every group of the cluster, every second.
      const { group, term, bytes, rowsPerSecond, leaderlessMs, replicas } = led;
      this.byGroup.set(group, {
        group,
        term,
        bytes,
        rowsPerSecond,
        leaderlessMs,
        replicas,
        reporter: node,
        predecessor,
        leader: node,
      });
    }
    const stillLed = new Set(report.groups.map(({ group }) => group));
    const givenUp = (before?.groups ?? []).filter(({ group }) => !stillLed.has(group));
    this.tell([...changed, ...this.depose(node, givenUp)]);
  }

  /** Silent nodes lose their groups. Call this every second. */
  expire(): void {
    const oldestMs = this.clock.monotonicMs() - SILENT_MS;
    for (const { node, groups, heardMs } of this.byNode.values()) {
      if (heardMs >= oldestMs) continue;
      this.onNews?.();
      this.tell(this.depose(node, groups));
    }
  }

  /** After a recovery, a group may have a lower term than a lost node has reported. So may a new group that gets a forgotten id. */
  allowLowerTerms(): void {
    for (const group of this.byGroup.keys()) this.rewound.add(group);
    this.taken = new WeakSet();
  }

  /** The node has left the cluster. */
  forgetNode(node: number): void {
    const groups = this.byNode.get(node)?.groups ?? [];
    this.byNode.delete(node);
    this.layouts.delete(node);
    this.tell(this.depose(node, groups));
  }

  /** Returns the groups that the node was thought to lead. */
  private depose(node: number, groups: readonly LedGroup[]): number[] {
    const deposed: number[] = [];
    for (const { group } of groups) {
      const known = this.byGroup.get(group);
      if (known?.leader !== node) continue;
      this.byGroup.set(group, { ...known, leader: 0 });
      deposed.push(group);
    }
    return deposed;
  }

  private tell(groups: readonly number[]): void {
    if (groups.length === 0) return;
    this.taken = new WeakSet();
    for (const changed of this.watchers) changed(groups);
  }
}
