// Takes a sample of this node's requests every second and every minute, for the console's charts. It reads figures that exist anyway, so
// requests pay nothing.
import { createHash } from "node:crypto";
import { existsSync, readFileSync, statSync } from "node:fs";
import { hostname } from "node:os";
import { LatencyHistogram, isIdle, nextPoll } from "../../../base/primitives/index";
import type { Clock } from "../../../base/primitives/index";
import { TRAFFIC_SERIES } from "../../../cluster/control/index";
import type { TrafficSample, TrafficSeries } from "../../../cluster/control/index";
import type { CallStatistics } from "../../../base/observability/index";
import type { FullNode } from "../../protocol-wiring/index";

/** Figures that only grow, until a client resets them. */
interface Totals {
  readonly atMs: number;
  readonly latencyUs: LatencyHistogram;
  readonly standInReplies: number;
  readonly errors: number;
  readonly busyMs: number;
}

/** The samples of one length, and what the next one is made from. */
interface Series {
  readonly samples: TrafficSample[];
  before: Totals;
  waitMs: number;
}

const [COPY_SECONDS, IDLE_COPY_SECONDS] = [3, 30];
const BOOT_ID = "/proc/sys/kernel/random/boot_id";

export class TrafficSampler {
  private readonly series: Readonly<Record<TrafficSeries, Series>>;
  private readonly disk: string;
  private second: number;
  private cancel: (() => void) | undefined;
  private redisLatencyUs = new LatencyHistogram();

  constructor(
    private readonly node: FullNode,
    private readonly calls: CallStatistics,
    private readonly clock: Clock,
  ) {
    const newSeries = (): Series => ({ samples: [], before: this.totals(), waitMs: 0 });
    this.series = {
      traffic: newSeries(),
      trafficByMinute: newSeries(),
    };
    const { traffic, trafficByMinute } = this.series;
    node.traffic = { traffic: traffic.samples, trafficByMinute: trafficByMinute.samples };
    this.disk = fileSystemOf(node.options.config.dataDir);
    this.second = Math.floor(clock.wallMs() / 1000);
  }

  /** All nodes take their samples in the middle of a second, so that they can be added. */
  start(servesConsole: boolean): void {
    const tick = (): void => {
      this.sample();
      if (servesConsole) this.copyOthers();
      this.start(servesConsole);
    };
    this.cancel = nextPoll(this.node.options.scheduler, tick, 1000);
  }

  stop(): void {
    this.cancel?.();
  }

  private sample(): void {
    const second = Math.floor(this.clock.wallMs() / 1000);
    if (second <= this.second) return;
    const [totals, waitMs] = [this.totals(), this.longestWaitMs()];
    for (const [name, series] of Object.entries(this.series)) {
      const { step, seconds } = TRAFFIC_SERIES[name as TrafficSeries];
      const end = second - (second % step);
      series.waitMs = Math.max(series.waitMs, waitMs);
      if (end <= this.second) continue;
      if (series.samples.push(this.sampleOf(end, series, totals)) > seconds / step) series.samples.shift();
      series.before = totals;
      series.waitMs = 0;
    }
    this.second = second;
  }

  private copyOthers(): void {
    const management = this.node.cluster?.management;
    const seconds = isIdle(this.node.options.scheduler) ? IDLE_COPY_SECONDS : COPY_SECONDS;
    if (this.second % seconds === 0) management?.keepTraffic("traffic");
    if (this.second % TRAFFIC_SERIES.trafficByMinute.step === COPY_SECONDS)
      management?.keepTraffic("trafficByMinute");
  }

  private sampleOf(second: number, { before, waitMs }: Series, now: Totals): TrafficSample {
    const { shards, monitor } = this.node;
    const { freeBytes = 0, totalBytes = 0 } = monitor ?? {};
    const elapsedMs = now.atMs - before.atMs;
    const rateOf = (count: number): number => Math.round((Math.max(0, count) * 100_000) / elapsedMs) / 100;
    const latest = now.latencyUs.since(before.latencyUs);
    return {
      second,
      requests: rateOf(latest.count - (now.standInReplies - before.standInReplies)),
      errors: rateOf(now.errors - before.errors),
      p50Us: latest.quantile(0.5),
      p99Us: latest.quantile(0.99),
      waitMs,
      busyPercent: Math.min(100, Math.round((100 * (now.busyMs - before.busyMs)) / elapsedMs)),
      memoryBytes: process.memoryUsage.rss(),
      disk: this.disk,
      diskBytes: totalBytes,
      usedBytes: totalBytes - freeBytes,
      dataBytes: shards.groups.all.reduce(
        (sum, { group }) => sum + (shards.reports.groupOf(group)?.bytes ?? 0),
        0,
      ),
    };
  }

  private totals(): Totals {
    const { redis } = this.node;
    const latencyUs = new LatencyHistogram();
    let errors = redis.accounting.errors.total;
    if (!isIdle(this.node.options.scheduler)) {
      this.redisLatencyUs = new LatencyHistogram();
      for (const command of redis.table.everyCommand) this.redisLatencyUs.add(command.latencyUs);
    }
    latencyUs.add(this.redisLatencyUs);
    // The router's calls begin in lower case. They count as the Redis commands that they run.
    const isOwn = (method: unknown): boolean => !/^[a-z]/.test(String(method));
    for (const [{ method }, durationUs] of this.calls.durations())
      if (isOwn(method)) latencyUs.add(durationUs);
    for (const [{ method, outcome }, total] of this.calls.totals())
      if (isOwn(method) && outcome !== "OK") errors += total;
    const [atMs, busyMs] = [this.clock.monotonicMs(), performance.eventLoopUtilization().active];
    return { atMs, latencyUs, standInReplies: redis.standInRepliesTotal, errors, busyMs };
  }

  /** A histogram learns of a request only when it ends. In an outage, none does for seconds. */
  private longestWaitMs(): number {
    const nowMs = this.clock.monotonicMs();
    let sinceMs = nowMs;
    for (const client of this.node.redis.clientList.own.values()) {
      if (client.lastInteractionMs < sinceMs && client.isBusy && !client.isBlocked)
        sinceMs = client.lastInteractionMs;
    }
    return Math.round(nowMs - sinceMs);
  }
}

/** Containers on one machine have their own host names, but share the id of its boot. */
function fileSystemOf(directory: string): string {
  const machine = existsSync(BOOT_ID) ? readFileSync(BOOT_ID, "utf8") : hostname();
  return createHash("sha256")
    .update(`${machine} ${statSync(directory).dev}`)
    .digest("base64url")
    .slice(0, 12);
}
