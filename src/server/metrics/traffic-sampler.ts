// Takes a sample of this node's requests every second, for the console's charts. It reads histograms that exist anyway, so requests pay nothing.
import { LatencyHistogram } from "../../base/index";
import type { Clock } from "../../base/index";
import { TRAFFIC_SECONDS } from "../../cluster/index";
import type { TrafficSample } from "../../cluster/index";
import type { CallStatistics } from "../../observability/index";
import type { FullNode } from "../../protocols/index";

export class TrafficSampler {
  private readonly samples: TrafficSample[] = [];
  /** All requests up to the latest sample. */
  private before = new LatencyHistogram();
  private standInReplies = 0;
  private beforeMs: number;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly node: FullNode,
    private readonly calls: CallStatistics,
    private readonly clock: Clock,
  ) {
    node.traffic = this.samples;
    this.beforeMs = clock.monotonicMs();
  }

  /** All nodes take their samples in the middle of a second, so that they can be added. */
  start(): void {
    const tick = (): void => {
      this.sample();
      this.start();
    };
    this.timer = setTimeout(tick, 1500 - (this.clock.wallMs() % 1000)).unref();
  }

  stop(): void {
    clearTimeout(this.timer);
  }

  private sample(): void {
    const { redis, shards } = this.node;
    const nowMs = this.clock.monotonicMs();
    const second = Math.floor(this.clock.wallMs() / 1000);
    if (second <= (this.samples.at(-1)?.second ?? 0)) return;
    const total = new LatencyHistogram();
    for (const { latencyUs } of redis.table.everyCommand) total.add(latencyUs);
    // The router's calls begin in lower case. They count as the Redis commands that they run.
    for (const [{ method }, durationUs] of this.calls.durations())
      if (!/^[a-z]/.test(String(method))) total.add(durationUs);
    const latest = total.since(this.before);
    const own = Math.max(0, latest.count - (redis.standInRepliesTotal - this.standInReplies));
    this.standInReplies = redis.standInRepliesTotal;
    const { freeBytes = 0, totalBytes = 0 } = this.node.monitor ?? {};
    this.samples.push({
      second,
      requests: Math.round((own * 1000) / (nowMs - this.beforeMs)),
      p50Us: latest.quantile(0.5),
      p99Us: latest.quantile(0.99),
      diskBytes: totalBytes,
      usedBytes: totalBytes - freeBytes,
      dataBytes: shards.groups.all.reduce(
        (sum, { group }) => sum + (shards.reports.groupOf(group)?.bytes ?? 0),
        0,
      ),
    });
    if (this.samples.length > TRAFFIC_SECONDS) this.samples.shift();
    [this.before, this.beforeMs] = [total, nowMs];
  }
}
