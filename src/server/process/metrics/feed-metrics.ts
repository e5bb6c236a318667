// The metrics of feeds. Each node reports the part of the shards that it leads.
import type { FeedReport, Feeds } from "../../../database/facade/index";
import type { Metrics } from "../../../base/observability/index";

export function addFeedMetrics(metrics: Metrics, feeds: Feeds): void {
  const byFeed = (figure: (report: FeedReport) => number) => () =>
    feeds.led.map((report) => [{ feed: report.name }, figure(report)] as const);
  metrics.add("basalt_feed_", {
    lag_seconds: [
      "Age of the oldest change of this node's shards that a feed has not delivered",
      byFeed(({ lagMs }) => lagMs / 1000),
    ],
    backlog_bytes: [
      "The size of the changes that a feed has not delivered",
      byFeed(({ backlogBytes }) => backlogBytes),
    ],
    problem: [
      "1 while a feed is behind, drops changes or cannot write its stream",
      byFeed(({ state }) => Number(state !== "current")),
    ],
    entries: [
      "The number of a feed's last entry; 0 except on the leader of its stream",
      byFeed(({ entries }) => entries),
    ],
    gaps: ["The gaps that a feed has had; 0 except on the leader of its stream", byFeed(({ gaps }) => gaps)],
    stream_bytes: [
      "Bytes of the entries in a feed's stream; 0 except on the leader of that stream",
      byFeed(({ bytes }) => bytes),
    ],
  });
}
