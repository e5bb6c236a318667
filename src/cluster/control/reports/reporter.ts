// Broadcasts this node's report every second, and right after it has won an election.
import { IDLE_POLL_MS, Periodic, isIdle } from "../../../base/primitives/index";
import type { Needs } from "../cluster-scope";
import type { Trouble } from "../health/troubles";
import type { Arrivals } from "./arrivals";
import { GroupMeter } from "./group-meter";
import type { MeterOptions, MeteredGroup } from "./group-meter";
import { cachingReportLayout, encodeReport } from "./report-format";
import type { DiskDelays, LedGroup, ReportedArrivals } from "./report-format";

export interface ReportedDisk {
  readonly isShort: boolean;
  readonly freeBytes: number | undefined;
  readonly totalBytes?: number | undefined;
}

export interface Processor {
  /** The time for which the JavaScript thread has worked since it started. */
  busyMs(): number;
  spareCores(): number;
  /** The time for which the cores of the machine were idle, as a sum. */
  idleMs(): number;
}

export interface ReporterOptions extends MeterOptions, Needs<"reports" | "clock" | "scheduler"> {
  readonly zone: string;
  readonly replicas: readonly MeteredGroup[];
  readonly disk: ReportedDisk;
  readonly processor: Omit<Processor, "idleMs">;
  /** Counts of Redis commands, which only grow until a client resets them. */
  readonly commandCounts: () => { readonly all: number; readonly multiKey: number };
  readonly arrivals: Pick<Arrivals, "take" | "mapsShown">;
  readonly troubles: () => readonly Trouble[];
  readonly diskDelays: () => DiskDelays | undefined;
  /** Sends a message to the other nodes. */
  readonly tell: (message: Buffer) => void;
}

const REPORT_MS = 1000;
/** A failed node's groups hold their elections at almost the same time. Those within this time share one report. */
const GATHER_MS = 2;

export class Reporter extends Periodic {
  private meters = new Map<MeteredGroup, GroupMeter>();
  private readonly layout = cachingReportLayout();
  private groups: readonly LedGroup[] = [];
  private sampledMs = 0;
  hasRehearsed = false;
  private isStarted = false;
  private cancelExtra: (() => void) | undefined;
  private startedMs = 0;
  private totals = { atMs: 0, busyMs: 0, all: 0, multiKey: 0 };
  private shares = { busyPercent: 0, multiKeyPercent: 0 };
  private arrivals: ReportedArrivals | undefined;
  private isStopping = false;
  private routerPort = 0;

  constructor(private readonly options: ReporterOptions) {
    super(options.scheduler, REPORT_MS);
  }

  override start(): void {
    this.measure();
    this.startedMs = this.totals.atMs;
    this.isStarted = true;
    super.start();
    this.soon();
  }

  override stop(): void {
    super.stop();
    this.cancelExtra?.();
  }

  /** The other nodes should hear at once, for example that this one has begun to lead a group. */
  soon(): void {
    if (!this.isStarted || this.isStopped) return;
    this.cancelExtra ??= this.options.scheduler.after(GATHER_MS, () => {
      this.cancelExtra = undefined;
      this.followLeadership();
      this.reportGroups();
      this.send();
    });
  }

  /** Tells the balancer to give this node no leadership. */
  announceStop(): void {
    this.isStopping = true;
    this.soon();
  }

  /** Tells the other nodes where this one serves the HTTP router. */
  announceRouter(port: number): void {
    this.routerPort = port;
    this.soon();
  }

  protected poll(): void {
    const before = this.totals;
    const now = this.measure();
    this.shares = {
      busyPercent: percent(now.busyMs - before.busyMs, now.atMs - before.atMs),
      multiKeyPercent: percent(now.multiKey - before.multiKey, now.all - before.all),
    };
    this.arrivals = this.options.arrivals.take(now.atMs - before.atMs);
    if (!isIdle(this.options.scheduler) || now.atMs - this.sampledMs >= IDLE_POLL_MS) {
      this.sampledMs = now.atMs;
      this.followLeadership();
      for (const meter of this.meters.values()) meter.sample(now.atMs, before.atMs);
      this.reportGroups();
    }
    this.send();
    this.options.reports.expire();
  }

  private measure(): Reporter["totals"] {
    const { clock, processor, commandCounts, scheduler } = this.options;
    const { all, multiKey } = isIdle(scheduler) ? this.totals : commandCounts();
    this.totals = { atMs: clock.monotonicMs(), busyMs: processor.busyMs(), all, multiKey };
    return this.totals;
  }

  private followLeadership(): void {
    const { replicas, reports, clock } = this.options;
    const meterOf = (group: MeteredGroup): GroupMeter => {
      const { id, status } = group.raft;
      const meter = this.meters.get(group);
      if (meter?.term === status.term) return meter;
      return new GroupMeter(group, this.options, reports.groupOf(id)?.bytes ?? 0, clock.monotonicMs());
    };
    const led = replicas.filter(({ raft }) => raft.status.leading);
    this.meters = new Map(led.map((group) => [group, meterOf(group)]));
  }

  private reportGroups(): void {
    this.groups = [...this.meters.values()].map((meter) => meter.report());
  }

  private send(): void {
    const { self, zone, disk, processor, reports, tell, clock } = this.options;
    const delays = this.options.diskDelays();
    const { mapsShown } = this.options.arrivals;
    const report = {
      node: self,
      zone,
      isShort: disk.isShort,
      isStopping: this.isStopping,
      hasRehearsed: this.hasRehearsed,
      diskBytes: disk.totalBytes ?? 0,
      freeBytes: disk.freeBytes ?? 0,
      ...this.shares,
      spareCores: processor.spareCores(),
      uptimeSeconds: Math.floor((clock.monotonicMs() - this.startedMs) / 1000),
      groups: this.groups,
      routerPort: this.routerPort,
      troubles: this.options.troubles(),
      ...(this.arrivals && { arrivals: this.arrivals }),
      ...(delays && { delays }),
      ...(mapsShown > 0 && { mapsShown }),
    };
    reports.add(report);
    tell(encodeReport(report, this.layout));
  }
}

function percent(part: number, whole: number): number {
  return part > 0 && whole > 0 ? Math.round(100 * Math.min(1, part / whole)) : 0;
}
