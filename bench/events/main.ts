// Measures p99 at a steady rate while a cluster does its other work, against its quiet p99.
import { overTimeChart } from "../charts/index";
import { median, table, thousands } from "../harness/index";
import type { Cell, OptionsOf, Report, Rig } from "../harness/index";
import { STEADY_LOAD, STEADY_RATE } from "../load/index";
import { latenciesIn, loadSecondsAt, runCourse } from "./course";
import type { Course } from "./course";
import { backup, base, compression, expiry, index, move } from "./data-events";
import { failover, handover, rollingRestart, snapshot } from "./node-events";

/** The last two leave nodes that have not compiled their code yet. */
const EVENTS = {
  compression,
  backup,
  base,
  move,
  snapshot,
  index,
  expiry,
  handover,
  failover,
  restart: rollingRestart,
};
const NAMES = Object.keys(EVENTS) as readonly (keyof typeof EVENTS)[];
const [FLOOR, AIM] = [2, 1.2];
const WINDOW_SECONDS = 0.5;
/** Of a core. */
const LEAST_NAMED_PERCENT = 4;

export const SUMMARY =
  "Measures p99 on three nodes during backups, moves, restarts and other events. Takes about six minutes.";
export const OPTIONS = {
  only: { placeholder: "NAMES", meaning: `only some events, of ${NAMES.join(",")}` },
  repeat: { placeholder: "N", meaning: "repetitions, each on a new cluster", fallback: "1" },
  "quiet-seconds": { placeholder: "N", meaning: "quiet load before each event", fallback: "4" },
  "warm-up-seconds": {
    placeholder: "N",
    meaning: "first load, while the nodes compile their code",
    fallback: "10",
  },
  scale: { placeholder: "N", meaning: "share of the usual numbers of keys and documents", fallback: "1" },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const names = options.some("only", NAMES);
  const scale = options.number("scale", 0.01, 100);
  const plan = {
    events: names.map((name) => EVENTS[name]),
    keys: Math.round(scale * STEADY_LOAD.keys),
    scale,
    quietSeconds: options.number("quiet-seconds", 0.1, 600),
    warmUpSeconds: options.number("warm-up-seconds", 0, 600),
  };
  const courses: Course[] = [];
  for (let left = options.integer("repeat", 1, 100); left > 0; left--)
    courses.push(await runCourse(rig, plan));

  const quietMs = median(courses.map(quietP99Ms));
  report.add(`Three nodes with three shards had ${thousands(plan.keys)} keys. Clients sent ${thousands(STEADY_RATE)} requests a second to one node, a fifth of them SETs.
The quiet p99 was ${quietMs.toFixed(1)} ms: the median of the seconds before each event. The floor is ${FLOOR} times as much, and the aim ${AIM}.
"Added work" is CPU time of all nodes, in percent of a core.${scale === 1 ? "" : ` The events had ${scale} times their usual data.`}`);
  report.add(
    table(
      ["event", "p99 against quiet", "reached", "p50, ms", "p99, ms", "highest, ms", "seconds", "added work"],
      plan.events.map(({ title }, at) => [title, ...cellsOf(courses, at)]),
    ),
  );
  report.chart("p99", chartOf(courses.at(-1)!, names));
}

function quietP99Ms(course: Course): number {
  return median(course.events.map(({ quiet }) => latenciesIn(course, quiet).percentileMs(99)));
}

/** Medians of the repetitions. */
function cellsOf(courses: readonly Course[], at: number): Cell[] {
  const runs = courses.map((course) => {
    const event = course.events[at]!;
    return { ...event, latencies: latenciesIn(course, event.during), quietMs: quietP99Ms(course) };
  });
  const middle = (figure: (run: (typeof runs)[number]) => number): number => median(runs.map(figure));
  const ratio = middle(({ latencies, quietMs }) => latencies.percentileMs(99) / quietMs);
  const added = [...runs[0]!.during.percents.keys()]
    .map((kind) => ({
      kind,
      percent: middle(
        ({ during, quiet }) => (during.percents.get(kind) ?? 0) - (quiet.percents.get(kind) ?? 0),
      ),
    }))
    .filter(({ percent }) => percent >= LEAST_NAMED_PERCENT)
    .sort((one, other) => other.percent - one.percent);
  return [
    `**${ratio.toFixed(2)} ×**`,
    ratio <= AIM ? "aim" : ratio <= FLOOR ? "floor" : "**no**",
    ...[50, 99, 100].map((percentile) => middle(({ latencies }) => latencies.percentileMs(percentile))),
    middle(({ during }) => (during.toMs - during.fromMs) / 1000),
    added.map(({ kind, percent }) => `${kind} ${Math.round(percent)}`).join(", "),
  ];
}

function chartOf(course: Course, names: readonly string[]): string {
  const points: [number, number][] = [];
  let offset = 0;
  for (const trace of course.traces) {
    for (const [second, ms] of trace.overTime(99, WINDOW_SECONDS)) points.push([offset + second, ms]);
    offset += trace.seconds;
  }
  const spans = course.events.map(({ during }, at) => ({
    name: names[at]!,
    from: loadSecondsAt(course, during.fromMs),
    to: loadSecondsAt(course, during.toMs),
  }));
  const levels = [{ name: `${FLOOR} × quiet`, y: FLOOR * quietP99Ms(course) }];
  return overTimeChart("p99 of each half second", [{ name: "GET and SET", points }], { spans, levels });
}
