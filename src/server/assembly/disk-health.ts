// Notices a disk that does not answer, or is much slower than those of the other nodes. The Raft host then lets other nodes lead.
//
// Each node reports two delays: that of a probe, which is the same work everywhere, and that of its longest operation.
//
//   well ── far worse than half of the others, for 2 s ──▶ slow ── no longer, for 5 s ──▶ well
//
// If all disks become slow, the others' reports say so before the 2 s are over, and nothing happens. The load of a leader can make its
// disk slow, and would then make the next leader's slow. So each relapse doubles the 5 s.
import { BasaltError, Periodic, isIdle } from "../../base/primitives/index";
import type { Clock, Scheduler } from "../../base/primitives/index";
import { SILENT_MS, TroubleKind } from "../../cluster/control/index";
import type { DiskDelays, HeardReport, Trouble } from "../../cluster/control/index";
import type { DiskState } from "../../raft/host/index";
import type { DiskTimes } from "../../storage/engine/index";
import type { DiskSpaceLog } from "./disk-space-monitor";

const POLL_MS = 250;
/** While no node has a notable delay, there is one probe for this many polls. */
const POLLS_PER_PROBE = 4;
/** Shorter delays are no concern. A sound disk may need a while to sync a large file. */
const NOTABLE: DiskDelays = { probeMs: 20, longestMs: 200 };
const FAR_WORSE = 10;
const SLOW_AFTER_MS = 2000;
const MIN_RECOVERY_MS = 5000;
const MAX_RECOVERY_MS = 320_000;
/** A disk that is slow again within this time has had a relapse. */
const RELAPSE_MS = 60_000;
const STUCK_MS = 5000;
/** A node whose data age for this long is of no use to its clients. */
const EXIT_MS = 60_000;

export interface DiskHealthOptions {
  readonly self: number;
  readonly times: DiskTimes;
  /** The latest report of each node. */
  readonly reports: ReadonlyMap<number, HeardReport>;
  readonly isConnected: (node: number) => boolean;
  /** The other nodes should get a report at once. */
  readonly reportSoon: () => void;
  /** `isSlow` has changed. */
  readonly changed: () => void;
  /** This node should exit. */
  readonly failed: (error: BasaltError) => void;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: DiskSpaceLog;
}

export class DiskHealth extends Periodic {
  /** Each is the lower of the last two readings, so one hiccup does not count. */
  delays: DiskDelays = { probeMs: 0, longestMs: 0 };
  isSlow = false;
  private isStuck = false;
  private lastLongestMs = 0;
  private probesMs: readonly [number, number] = [0, 0];
  /** When the running probe began. */
  private probeBeganMs: number | undefined;
  private probeFails = false;
  private polls = 0;
  /** When the comparison with the others last agreed with `isSlow`. */
  private agreedMs: number;
  private recoveredMs = Number.NEGATIVE_INFINITY;
  private recoveryMs = MIN_RECOVERY_MS;

  constructor(private readonly options: DiskHealthOptions) {
    super(options.scheduler, POLL_MS, POLLS_PER_PROBE * POLL_MS);
    this.agreedMs = options.clock.monotonicMs();
  }

  /** For how long the oldest operation has waited for the disk. */
  get pendingMs(): number {
    return this.options.times.pendingMs();
  }

  /** The disk has answered promptly until now, so the JavaScript thread may risk to wait for it. */
  get isPrompt(): boolean {
    return !isNotable(this.delays) && this.pendingMs < NOTABLE.longestMs;
  }

  get isProbeLate(): boolean {
    return (
      this.probeBeganMs !== undefined && this.options.clock.monotonicMs() - this.probeBeganMs >= POLL_MS / 2
    );
  }

  /** The disk does not answer, while others do. */
  get isLeftBehind(): boolean {
    return this.isSlow && this.isStuck;
  }

  get troubles(): readonly Trouble[] {
    return [
      ...(this.isSlow ? [{ kind: TroubleKind.diskSlow, value: 0 }] : []),
      ...(this.isStuck ? [{ kind: TroubleKind.diskStuck, value: Math.floor(this.pendingMs / 1000) }] : []),
    ];
  }

  stateOf(node: number): DiskState {
    const { self, reports } = this.options;
    if (node === self) return this.isSlow ? "slow" : "well";
    const report = reports.get(node);
    if (report === undefined || !this.isAnswering(report)) return "absent";
    return report.troubles?.some(({ kind }) => kind === TroubleKind.diskSlow) === true ? "slow" : "well";
  }

  protected poll(): void {
    const { self, reports, scheduler } = this.options;
    const { pendingMs } = this;
    const others = [...reports.values()].flatMap((report) =>
      report.node !== self && this.isAnswering(report) ? (report.delays ?? []) : [],
    );
    this.measure(pendingMs);
    const isAnyNotable = [this.delays, ...others].some(isNotable);
    const isProbeDue = ++this.polls % POLLS_PER_PROBE === 0 || isAnyNotable || isIdle(scheduler);
    if (isAnyNotable || this.lastLongestMs >= NOTABLE.longestMs) scheduler.polls?.stir();
    if (isProbeDue && others.length > 0) this.beginProbe();
    const faster = others.filter((other) => isFarWorse(this.delays, other)).length;
    this.judge(faster > 0 && 2 * faster >= others.length);
    this.noteStuck(pendingMs);
    // If too few others are well, the cluster needs this node as soon as its disk answers.
    if (pendingMs >= EXIT_MS && this.isSlow && 2 * faster > others.length) this.giveUp(pendingMs);
  }

  private isAnswering({ node, heardMs }: HeardReport): boolean {
    return this.options.clock.monotonicMs() - heardMs <= SILENT_MS && this.options.isConnected(node);
  }

  private measure(pendingMs: number): void {
    const longestMs = Math.max(pendingMs, this.options.times.takeLongestMs());
    const before = this.delays;
    this.delays = {
      probeMs: Math.ceil(Math.min(...this.probesMs)),
      longestMs: Math.ceil(Math.min(longestMs, this.lastLongestMs)),
    };
    this.lastLongestMs = longestMs;
    if (isFarWorse(this.delays, before) || isNotable(this.delays) !== isNotable(before))
      this.options.reportSoon();
  }

  private beginProbe(): void {
    if (this.probeBeganMs !== undefined) return;
    this.probeBeganMs = this.options.clock.monotonicMs();
    this.options.times.probe((ms, failure) => {
      this.probeBeganMs = undefined;
      this.probesMs = [this.probesMs[1], ms];
      if (failure !== undefined && !this.probeFails)
        this.options.logger.warn({ failure }, "the disk cannot be probed");
      this.probeFails = failure !== undefined;
    });
  }

  private judge(isWorse: boolean): void {
    const { self: node, clock, logger, changed, reportSoon } = this.options;
    const nowMs = clock.monotonicMs();
    if (isWorse === this.isSlow) this.agreedMs = nowMs;
    if (nowMs - this.agreedMs < (this.isSlow ? this.recoveryMs : SLOW_AFTER_MS)) return;
    this.isSlow = isWorse;
    this.agreedMs = nowMs;
    if (isWorse) {
      const isRelapse = nowMs - this.recoveredMs < RELAPSE_MS;
      this.recoveryMs = isRelapse ? Math.min(2 * this.recoveryMs, MAX_RECOVERY_MS) : MIN_RECOVERY_MS;
      logger.warn(
        { node, ...this.delays },
        "this node's disk is much slower than the others: they lead in its place",
      );
    } else {
      this.recoveredMs = nowMs;
      logger.info({ node }, "this node's disk keeps up with the others again");
    }
    changed();
    reportSoon();
  }

  private noteStuck(pendingMs: number): void {
    const { self: node, logger, reportSoon } = this.options;
    const isStuck = pendingMs >= STUCK_MS;
    if (isStuck === this.isStuck) return;
    this.isStuck = isStuck;
    if (this.isStuck)
      logger.warn({ node, waitedMs: Math.round(pendingMs) }, "this node's disk does not answer");
    else logger.info({ node }, "this node's disk answers again");
    reportSoon();
  }

  private giveUp(pendingMs: number): void {
    const { self, failed } = this.options;
    this.stop();
    const seconds = Math.floor(pendingMs / 1000);
    const text = `The disk of node ${self} has not answered for ${seconds} seconds, so the other nodes go on without it.`;
    failed(
      new BasaltError("DISK_STUCK", `${text} Repair the disk and start the node again, or replace the node.`),
    );
  }
}

function isNotable({ probeMs, longestMs }: DiskDelays): boolean {
  return probeMs >= NOTABLE.probeMs || longestMs >= NOTABLE.longestMs;
}

function isFarWorse(own: DiskDelays, other: DiskDelays): boolean {
  const isWorseAt = (name: keyof DiskDelays): boolean =>
    own[name] >= NOTABLE[name] && own[name] >= FAR_WORSE * other[name];
  // The other node's figure for probes is outdated while a long one is running.
  return isWorseAt("longestMs") || (isWorseAt("probeMs") && other.longestMs < NOTABLE.longestMs);
}
