// The command line of `npm run hunt`, which draws fresh seeds, and of `npm run sim`, which runs chosen ones.
import { availableParallelism } from "node:os";
import { Command, InvalidArgumentError, Option } from "commander";
import { errorText } from "../../../src/base/primitives/index";
import { ALL_CANARIES, measureCanaries } from "./canary-rates";
import type { Sought } from "./canary-rates";
import { hunt } from "./hunt";
import type { HuntOptions, Tally } from "./hunt";
import { marksInSource } from "./marks";
import { WORLDS, worldNamed } from "./worlds";
import type { World } from "./worlds";

interface Flags extends Pick<HuntOptions, "with" | "without" | "canary" | "workers"> {
  readonly minutes: number;
  readonly seed: number;
  readonly seeds: number;
  readonly canaries?: boolean;
  readonly shrink?: boolean;
}

const EXIT = { passed: 0, failed: 1, unfinished: 2 } as const;
/** Short names for a world with a feature. */
const SHORTHANDS: Readonly<Record<string, readonly [world: string, feature: string]>> = {
  ...Object.fromEntries(
    ["tables", "replicas", "documents", "searches"].map((name) => [name, ["shards", name]]),
  ),
  feeds: ["shards", "feed"],
  "lone-standby": ["archives", "standby"],
};

function report(line: string): void {
  process.stdout.write(`${line}\n`);
}

function positive(text: string): number {
  if (Number(text) > 0) return Number(text);
  throw new InvalidArgumentError("It must be a number above 0.");
}

function whole(text: string): number {
  if (Number.isSafeInteger(positive(text))) return Number(text);
  throw new InvalidArgumentError("It must be a whole number.");
}

function canariesOf(worlds: readonly World[], text: string, allowsSeveral = false): Sought[] {
  const own = ALL_CANARIES.filter(({ world }) => worlds.includes(world));
  const named = own.filter(({ canary }) => canary.name.includes(text));
  const exact = named.filter(({ canary }) => allowsSeveral || named.length === 1 || canary.name === text);
  if (exact.length > 0) return exact;
  const names = (named.length > 0 ? named : own).map(({ canary }) => `  ${canary.name}`).join("\n");
  throw new Error(`'${text}' is in the names of ${named.length} canaries. Choose one of these:\n${names}`);
}

function optionsOf(name: string | undefined, flags: Flags): Omit<HuntOptions, "shrinks"> {
  const [worldName, ...features] = SHORTHANDS[name ?? ""] ?? [name];
  const named = worldName === undefined ? WORLDS : [worldNamed(worldName)];
  const forced = [...features, ...(flags.with ?? [])];
  const known = named.flatMap((world) => Object.keys(world.features));
  const dropped = flags.without?.filter((each) => !/^(fault|aimed|ambush|lasting)-\d+$/.test(each)) ?? [];
  const unknown = [...forced, ...dropped].find((each) => !known.includes(each));
  if (unknown !== undefined)
    throw new Error(`There is no feature '${unknown}' here, only: ${[...new Set(known)].join(", ")}.`);
  const sought =
    flags.canary === undefined || flags.canaries === true ? undefined : canariesOf(named, flags.canary)[0];
  const fits = ({ features }: World): boolean =>
    forced.every((each) => each in features && !features[each]!.excludes?.some((it) => forced.includes(it)));
  const worlds = (sought ? [sought.world] : named).filter(fits);
  const both = forced.find((each) => dropped.includes(each));
  if (both !== undefined) throw new Error(`No run can be with and without '${both}'.`);
  if (worlds.length === 0)
    throw new Error(`No run has all of these: ${[...forced, flags.canary ?? []].flat().join(", ")}.`);
  let endMs = performance.now() + flags.minutes * 60_000;
  const stop = (): void => {
    endMs = 0;
  };
  // A search for canaries has no summary: it stores each rate at once.
  if (flags.canaries !== true) process.once("SIGINT", stop);
  const canary = sought?.canary.name;
  return { ...flags, worlds, with: forced, canary, isOver: () => performance.now() >= endMs, report };
}

function summarize(tallies: readonly Tally[]): number {
  for (const { world, passed, failures, cpuMs } of tallies)
    report(
      `${world.name}: ${passed} passed, ${failures.length} failed, ${(cpuMs / 1000).toFixed(0)} s of CPU time`,
    );
  if (tallies.some(({ failures }) => failures.length > 0)) return EXIT.failed;
  return tallies.some(({ passed }) => passed > 0) ? EXIT.passed : EXIT.unfinished;
}

async function huntFreshSeeds(name: string | undefined, flags: Flags): Promise<number> {
  const options = optionsOf(name, flags);
  if (flags.canaries === true) {
    const sought = canariesOf(options.worlds, flags.canary ?? "", true);
    const missed = await measureCanaries(sought, { ...options, seconds: flags.minutes * 60 });
    report(`${sought.length - missed.length} of ${sought.length} canaries were found.`);
    return missed.length > 0 ? EXIT.failed : EXIT.passed;
  }
  const tallies = await hunt({ ...options, shrinks: flags.shrink !== false });
  const all = new Set([...marksInSource(), ...tallies.flatMap(({ figures }) => Object.keys(figures))]);
  const missed = [...all].filter((name) => !tallies.some(({ figures }) => figures[name]! > 0));
  report(["Not reached:", ...missed].join("\n    "));
  return summarize(tallies);
}

async function runSeeds(name: string, flags: Flags): Promise<number> {
  const range = { first: flags.seed, count: flags.seeds };
  const tallies = await hunt({ ...optionsOf(name, flags), range, shrinks: flags.shrink === true });
  const { begun, passed, figures } = tallies[0]!;
  const averages = Object.entries(figures).map(
    ([figure, count]) => `${(count / passed).toFixed(1)} ${figure}`,
  );
  if (passed > 0) report(`A seed on average: ${averages.join(", ")}.`);
  const code = summarize(tallies);
  if (begun === flags.seeds) return code;
  report(`The time is over. Go on with --seed ${flags.seed + begun} --seeds ${flags.seeds - begun}.`);
  return code === EXIT.failed ? code : EXIT.unfinished;
}

const program = new Command("npm run").exitOverride((end) => process.exit(end.exitCode && EXIT.unfinished));

function command(name: string, run: (world: string, flags: Flags) => Promise<number>): Command {
  const list = (text: string, earlier: string[] = []): string[] => [...earlier, ...text.split(",")];
  return program
    .command(name)
    .option("--minutes <number>", "begin no seed after this time", positive, 10)
    .option("--workers <number>", "processes", whole, availableParallelism())
    .option("--with <features>", "turn these features on", list)
    .option("--without <parts>", "leave these features or faults out", list)
    .option("--canary <text>", "put in the bug that has this text in its name")
    .action(async (world: string, flags: Flags) => {
      process.exitCode = await run(world, flags);
    });
}

const WORLD = `one of ${[...WORLDS.map(({ name }) => name), ...Object.keys(SHORTHANDS)].join(", ")}`;
command("hunt", huntFreshSeeds)
  .argument("[world]", `${WORLD} (default: all)`)
  .option("--no-shrink", "report failures as they are")
  .addOption(
    new Option(
      "--canaries",
      "measure how soon each canary is found, within --minutes of a hunt's CPU time",
    ).conflicts(["with", "without"]),
  );
command("sim", runSeeds)
  .argument("[world]", WORLD, "cluster")
  .option("--seed <number>", "the first seed", whole, 1)
  .option("--seeds <number>", "how many seeds", whole, 100)
  .option("--shrink", "drop the parts that a failure does not need");

program.parseAsync().catch((error: unknown) => {
  process.stderr.write(`${errorText(error)}\n`);
  process.exitCode = EXIT.unfinished;
});
