// Runs a range of seeds, in one part or in several. It goes on after a failure.
//
// A file in build/sim/ holds the progress after each seed, so a part may also be interrupted. The progress counts only for the compiled
// code that has made it: with other code, a seed is another run.
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import * as path from "node:path";
import { averagesText, sumOf } from "./simulators";
import type { Figures } from "./simulators";
import { inWorkers } from "./workers";

const BUILD = path.join(__dirname, "..", "..", "..");
export const RESULTS = path.join(BUILD, "sim");
const REPORT_MS = 30_000;
const TOTALS = ["acknowledged", "faults", "moves", "cutovers", "replica moves", "restored backups"];

export interface SeedRange {
  readonly simulator: string;
  readonly firstSeed: number;
  readonly seeds: number;
  readonly canary?: string | undefined;
}

export interface PartOptions {
  readonly workers: number;
  /** No seed begins after this time. */
  readonly minutes: number;
  readonly report: (line: string) => void;
  readonly directory?: string;
}

export interface Progress {
  readonly code: string;
  /** The first seed that has not begun. */
  next: number;
  /** Seeds that have begun, but not ended. */
  open: number[];
  passed: number;
  /** The sum over the seeds that have passed. */
  figures: Figures;
  /** `file` has the history around the failure. */
  readonly failures: { readonly seed: number; readonly reason: string; readonly file: string }[];
}

function codeDigest(): string {
  const hash = createHash("sha256");
  for (const folder of ["src", "test/sim"].map((each) => path.join(BUILD, each))) {
    const files = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((file) =>
      file.endsWith(".js"),
    );
    for (const file of files.sort()) hash.update(readFileSync(path.join(folder, file)));
  }
  return hash.digest("hex");
}

function loadProgress(file: string, { firstSeed }: SeedRange, { report }: PartOptions): Progress {
  const code = codeDigest();
  const stored = existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as Progress) : undefined;
  if (stored?.code === code) return stored;
  if (stored !== undefined) report("The code has changed since the last part, so the range begins again.");
  return { code, next: firstSeed, open: [], passed: 0, figures: {}, failures: [] };
}

export function seedsLeft({ seeds }: SeedRange, { passed, failures }: Progress): number {
  return seeds - passed - failures.length;
}

export function progressText(range: SeedRange, { passed, failures, figures }: Progress): string {
  const counts = `${passed} of ${range.seeds} seeds from ${range.firstSeed} have passed, and ${failures.length} have failed.`;
  if (passed === 0) return counts;
  const totals = TOTALS.filter((name) => name in figures).map((name) => `${figures[name]} ${name}`);
  return `${counts} In all: ${totals.join(", ")}. A seed on average: ${averagesText(figures, passed)}.`;
}

/** Continues the range where its last part has stopped. Returns the progress of all parts together. */
export async function runPart(range: SeedRange, options: PartOptions): Promise<Progress> {
  const { simulator, firstSeed, seeds, canary } = range;
  const { workers, minutes, report, directory = RESULTS } = options;
  const name = canary === undefined ? simulator : `${simulator}-${canary.replaceAll(/\W+/g, "-")}`;
  const file = path.join(directory, `${name}-${firstSeed}+${seeds}.json`);
  mkdirSync(directory, { recursive: true });
  const progress = loadProgress(file, range, options);
  const interrupted = [...progress.open];
  const endMs = performance.now() + minutes * 60_000;
  const reporting = setInterval(
    () => report(`${seedsLeft(range, progress)} seeds are left`),
    REPORT_MS,
  ).unref();
  await inWorkers(workers, async (run) => {
    while (interrupted.length > 0 || progress.next < firstSeed + seeds) {
      if (interrupted.length === 0) progress.open.push(progress.next);
      const seed = interrupted.shift() ?? progress.next++;
      const outcome = await run({ simulator, seed, canary });
      progress.open = progress.open.filter((each) => each !== seed);
      if ("figures" in outcome) {
        progress.passed++;
        progress.figures = sumOf(progress.figures, outcome.figures);
      } else {
        const failure = {
          seed,
          reason: outcome.failure.split("\n")[0]!,
          file: path.join(directory, `${name}-seed-${seed}.txt`),
        };
        writeFileSync(failure.file, `${outcome.failure}\n`);
        progress.failures.push(failure);
      }
      writeFileSync(`${file}.new`, JSON.stringify(progress));
      renameSync(`${file}.new`, file);
      if (performance.now() >= endMs) break;
    }
  });
  clearInterval(reporting);
  if (seedsLeft(range, progress) === 0) rmSync(file);
  return progress;
}
