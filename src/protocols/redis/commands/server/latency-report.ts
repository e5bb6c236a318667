// The texts of LATENCY GRAPH and LATENCY DOCTOR. Words and drawing are Basalt's own.
import type { EventHistory } from "../../accounting/latency-monitor";

const GRAPH_ROWS = 4;
/** The width of a terminal. */
const GRAPH_COLUMNS = 80;

/** Draws a bar for each of the latest spikes, with its age written downwards below it. */
export function latencyGraph(event: string, history: EventHistory, nowSeconds: number): string {
  const samples = history.samples.slice(-GRAPH_COLUMNS);
  const times = samples.map(({ ms }) => ms);
  const high = Math.max(...times);
  const low = Math.min(...times);
  const heights = times.map((ms) =>
    high === low ? 1 : 1 + Math.round(((ms - low) / (high - low)) * (GRAPH_ROWS - 1)),
  );
  const lines = [
    `${event} - high ${high} ms, low ${low} ms (all time high ${history.maxMs} ms)`,
    "-".repeat(GRAPH_COLUMNS),
  ];
  for (let row = GRAPH_ROWS; row >= 1; row--) {
    lines.push(heights.map((height) => (height >= row ? "#" : " ")).join(""));
  }
  lines.push("");
  const ages = samples.map(({ atSeconds }) => age(Math.max(0, nowSeconds - atSeconds)));
  const longest = Math.max(...ages.map((text) => text.length));
  for (let at = 0; at < longest; at++) lines.push(ages.map((text) => text[at] ?? " ").join(""));
  return lines.map((line) => `${line.trimEnd()}\n`).join("");
}

function age(seconds: number): string {
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)}m`;
  if (seconds < 86_400) return `${Math.floor(seconds / 3600)}h`;
  return `${Math.floor(seconds / 86_400)}d`;
}

const ADVICE: ReadonlyMap<string, string> = new Map([
  ["command", "Some commands were slow to run or had to read from disk. SLOWLOG GET lists them."],
  [
    "fast-command",
    "Commands of constant cost were slow. The process was busy, or it did not get enough CPU time.",
  ],
  [
    "aof-fsync-always",
    "Writes waited for the disk. Check the latency of the disk, and what else writes to it.",
  ],
  [
    "checkpoint",
    "Checkpoints took this long. They run in the background and only delay clients if the disk is saturated.",
  ],
]);

/** Lists the figures of each event, then gives advice. */
export function latencyDoctor(events: ReadonlyMap<string, EventHistory>, thresholdMs: number): string {
  if (thresholdMs === 0) {
    return (
      "Latency monitoring is disabled, because latency-monitor-threshold is 0. " +
      "CONFIG SET latency-monitor-threshold 100 records all events of 100 ms or more.\n"
    );
  }
  if (events.size === 0) return `No event of ${thresholdMs} ms or more was recorded.\n`;
  const lines = [`Recent events of ${thresholdMs} ms or more:`, ""];
  let number = 1;
  for (const [event, { samples, maxMs }] of events) {
    const times = samples.map(({ ms }) => ms);
    const mean = times.reduce((sum, ms) => sum + ms, 0) / times.length;
    const deviation = times.reduce((sum, ms) => sum + Math.abs(ms - mean), 0) / times.length;
    const spanSeconds = samples.length < 2 ? 0 : samples.at(-1)!.atSeconds - samples[0]!.atSeconds;
    const period = samples.length < 2 ? "once" : `every ${(spanSeconds / (samples.length - 1)).toFixed(1)} s`;
    lines.push(
      `${number++}. ${event}: ${samples.length} spikes, ${mean.toFixed(0)} ms on average ` +
        `(mean deviation ${deviation.toFixed(0)} ms), ${period}, worst ever ${maxMs} ms.`,
    );
  }
  lines.push("");
  for (const event of events.keys()) {
    const advice = ADVICE.get(event);
    if (advice !== undefined) lines.push(`- ${advice}`);
  }
  return lines.map((line) => `${line}\n`).join("");
}
