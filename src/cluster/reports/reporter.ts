// Broadcasts this node's report every second, and right after it has won an election.
import { Level } from "../../base/index";
import type { Clock, ClusterLevel, Scheduler } from "../../base/index";
import type { ClusterReports } from "./cluster-reports";
import { GroupMeter } from "./group-meter";
import type { MeterOptions, MeteredGroup } from "./group-meter";
import { encodeReport } from "./report-format";

export interface ReportedDisk {
  readonly isShort: boolean;
  readonly freeBytes: number | undefined;
  readonly totalBytes?: number | undefined;
}

export interface ReporterOptions extends MeterOptions {
  readonly zone: string;
  readonly replicas: readonly MeteredGroup[];
  readonly disk: ReportedDisk;
  /** The time for which the JavaScript thread has worked since it started. */
  readonly busyMs: () => number;
  readonly reports: ClusterReports;
  readonly level: Pick<ClusterLevel, "current">;
  /** Sends a message to the other nodes. */
  readonly tell: (message: Buffer) => void;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

const REPORT_MS = 1000;
/** A failed node's groups hold their elections at almost the same time. Those within this time share one report. */
const GATHER_MS = 2;

export class Reporter {
  private meters = new Map<MeteredGroup, GroupMeter>();
  private cancelTick: (() => void) | undefined;
  private cancelExtra: (() => void) | undefined;
  private busy = { percent: 0, totalMs: 0, atMs: 0 };
  private isStopping = false;

  constructor(private readonly options: ReporterOptions) {}

  start(): void {
    const { busyMs, clock } = this.options;
    this.busy = { percent: 0, totalMs: busyMs(), atMs: clock.monotonicMs() };
    this.schedule();
    this.soon();
  }

  stop(): void {
    this.cancelTick?.();
    this.cancelExtra?.();
    this.cancelTick = this.cancelExtra = undefined;
  }

  /** This node has begun to lead a group. */
  soon(): void {
    if (this.cancelTick === undefined || !this.isUnderstood) return;
    this.cancelExtra ??= this.options.scheduler.after(GATHER_MS, () => {
      this.cancelExtra = undefined;
      this.followLeadership();
      this.send();
    });
  }

  /** Tells the balancer to give this node no leadership. */
  announceStop(): void {
    this.isStopping = true;
    this.soon();
  }

  private get isUnderstood(): boolean {
    return this.options.level.current >= Level.reports;
  }

  private schedule(): void {
    this.cancelTick = this.options.scheduler.after(REPORT_MS, () => {
      this.schedule();
      if (this.isUnderstood) this.tick();
    });
  }

  private tick(): void {
    const { clock, busyMs, reports } = this.options;
    const atMs = clock.monotonicMs();
    const totalMs = busyMs();
    const share = (totalMs - this.busy.totalMs) / Math.max(1, atMs - this.busy.atMs);
    this.busy = { percent: Math.round(100 * Math.min(1, share)), totalMs, atMs };
    this.followLeadership();
    for (const meter of this.meters.values()) meter.sample(atMs);
    this.send();
    reports.expire();
  }

  private followLeadership(): void {
    const { replicas, reports, clock } = this.options;
    const meterOf = (group: MeteredGroup): GroupMeter =>
      this.meters.get(group) ??
      new GroupMeter(group, this.options, reports.groupOf(group.raft.id)?.bytes ?? 0, clock.monotonicMs());
    const led = replicas.filter(({ raft }) => raft.status.leading);
    this.meters = new Map(led.map((group) => [group, meterOf(group)]));
  }

  private send(): void {
    const { self, zone, disk, reports, tell } = this.options;
    const report = {
      node: self,
      zone,
      isShort: disk.isShort,
      isStopping: this.isStopping,
      diskBytes: disk.totalBytes ?? 0,
      freeBytes: disk.freeBytes ?? 0,
      busyPercent: this.busy.percent,
      groups: [...this.meters.values()].map((meter) => meter.report()),
    };
    reports.add(report);
    tell(encodeReport(report));
  }
}
