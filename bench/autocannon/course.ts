// The course of a benchmark of an HTTP API: its options, the warm-up, the check in CI, and the report.
import { inTurns, ratioOf } from "../harness/index";
import type { Comparison, OptionsOf, Report, Results, Sample } from "../harness/index";

/** CI runs on busy machines, so it only finds gross mistakes. */
const CI_SHARE_OF_FLOOR = 0.5;
/** CI's first look is so short that a slow machine is still compiling, and a shared one may halve its speed within a pair. */
const SECOND_LOOK = { repetitions: 7, seconds: 2 };

export interface Course<Name extends string> {
  /** The report's first paragraph. */
  readonly setting: string;
  readonly loads: Readonly<Record<Name, { readonly title: string }>>;
  readonly comparisons: readonly Comparison<Name>[];
  readonly ciLoads: readonly Name[];
  readonly ciWarmUpSeconds: number;
  /** Starts the servers that the chosen loads need. */
  start(names: readonly Name[]): Promise<{ run(name: Name, seconds: number): Promise<Sample> }>;
}

export function courseOptions(loadNames: readonly string[], ciLoads: readonly string[]) {
  return {
    repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
    seconds: { placeholder: "N", meaning: "duration of each load", fallback: "2" },
    // V8's compilers are busy for the first five seconds of a load. And a run should inherit nothing from the one before.
    "lead-in-seconds": {
      placeholder: "N",
      meaning: "load before each run; twice as long a warm-up comes first",
      fallback: "2",
    },
    loads: { placeholder: "NAMES", meaning: `only some loads, of ${loadNames.join(",")}` },
    ci: {
      meaning: `only ${ciLoads.join(",")}; fails if a figure is below ${CI_SHARE_OF_FLOOR} × its floor, also at a longer second look`,
    },
  } as const;
}

/** Returns the exit status. */
export async function runCourse<Name extends string>(
  course: Course<Name>,
  options: OptionsOf<ReturnType<typeof courseOptions>>,
  report: Report,
): Promise<number> {
  const isCi = options.has("ci");
  const repetitions = options.integer("repeat", 1, 1000);
  const seconds = options.number("seconds", 0.1, 600);
  const leadInSeconds = options.number("lead-in-seconds", 0.1, 600);
  const all = Object.keys(course.loads) as Name[];
  const names = options.some("loads", all, isCi ? course.ciLoads : all);
  const titleOf = (name: Name): string => course.loads[name].title;
  const session = await course.start(names);
  for (const name of names) await session.run(name, isCi ? course.ciWarmUpSeconds : 2 * leadInSeconds);
  const afterLeadIn = async (name: Name, measuredSeconds: number): Promise<Sample> => {
    await session.run(name, leadInSeconds);
    return session.run(name, measuredSeconds);
  };
  if (!isCi) {
    report.add(
      `${course.setting}\nEach load ran for ${leadInSeconds} s in each repetition, and was then measured for ${seconds} s.`,
    );
    const results = await inTurns(names, repetitions, (name) => afterLeadIn(name, seconds));
    report.compare(course.comparisons, results, titleOf);
    return 0;
  }
  report.name += "-ci";
  const lenient = course.comparisons
    .filter(({ judged, pair }) => judged === "speed" && pair.every((name) => names.includes(name)))
    .map((each) => ({ ...each, floor: each.floor! * CI_SHARE_OF_FLOOR }));
  const missedIn = (results: Results<Name>, comparisons: typeof lenient): typeof lenient => {
    report.compare(comparisons, results, titleOf);
    return comparisons.filter(({ pair, floor }) => !((ratioOf(results, pair)?.median ?? NaN) >= floor));
  };
  const missed = missedIn(await inTurns(names, repetitions, (name) => session.run(name, seconds)), lenient);
  if (missed.length === 0) return 0;
  const secondLook = await inTurns(
    names.filter((name) => missed.some(({ pair }) => pair.includes(name))),
    Math.max(repetitions, SECOND_LOOK.repetitions),
    (name) => afterLeadIn(name, Math.max(seconds, SECOND_LOOK.seconds)),
  );
  return missedIn(secondLook, missed).length === 0 ? 0 : 1;
}
