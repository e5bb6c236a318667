// Counts the work between the nodes of a cluster, from their metrics.
import { BasaltError } from "../../src/base/primitives/index";

/** Each is a sum over all nodes. So an entry counts once for each copy. */
const SERIES = {
  syncs: /^basalt_storage_log_syncs_total /,
  raftMessages: /^basalt_cluster_messages_sent_total\{lane="(urgent|bulk)"/,
  forwardingMessages: /^basalt_cluster_messages_sent_total\{lane="(?!urgent|bulk)/,
  entries: /^basalt_storage_log_entries_total /,
  loggedBytes: /^basalt_storage_log_bytes_total /,
} as const;

export type WorkCounts = Readonly<Record<keyof typeof SERIES, number>>;

/** Returns a function that tells the work since this call. */
export async function countWork(metricsPorts: readonly number[]): Promise<() => Promise<WorkCounts>> {
  const isAlone = metricsPorts.length === 1;
  const before = await scrape(metricsPorts);
  return async () => {
    const after = await scrape(metricsPorts);
    const growth = (series: RegExp): number => sumOf(series, after) - sumOf(series, before);
    return {
      syncs: growth(SERIES.syncs),
      raftMessages: isAlone ? 0 : growth(SERIES.raftMessages),
      forwardingMessages: isAlone ? 0 : growth(SERIES.forwardingMessages),
      loggedBytes: growth(SERIES.loggedBytes),
      entries: growth(SERIES.entries),
    };
  };
}

export async function scrape(ports: readonly number[]): Promise<string[]> {
  const pages = ports.map(async (port) => (await fetch(`http://127.0.0.1:${port}/metrics`)).text());
  return (await Promise.all(pages)).flatMap((page) => page.split("\n"));
}

export function sumOf(series: RegExp, lines: readonly string[]): number {
  const found = lines.filter((line) => series.test(line));
  if (found.length === 0) throw new BasaltError("BAD_REPLY", `No metric matches ${series.source}.`);
  return found.reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(" "))), 0);
}
