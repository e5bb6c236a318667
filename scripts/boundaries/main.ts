// `npm run boundaries`: checks the imports of src/, bench/ and scripts/, and other rules for the rooms of src/. Prints
// one line per violation and exits with status 1 if there is any. First it tries the checker on its canaries.
import { readFileSync, readdirSync } from "node:fs";
import { join, sep } from "node:path";
import { CANARIES, CYCLE_CANARIES, failedCanaries, failedCycleCanaries } from "./canary";
import { cycleViolations, importGraph } from "./cycles";
import { violationsIn } from "./rules";
import { factsOf } from "./source-facts";

const REPOSITORY = join(__dirname, "..", "..", "..");
const CHECKED_FOLDERS = ["src", "bench", "scripts"];

function main(): number {
  const canaries = CANARIES.length + CYCLE_CANARIES.length;
  const failed = [...failedCanaries(), ...failedCycleCanaries()];
  for (const sentence of failed) console.error(sentence);
  if (failed.length > 0) {
    console.error(
      `The checker itself is broken: ${failed.length} of ${canaries} canaries were judged wrongly.`,
    );
    return 1;
  }
  const files = CHECKED_FOLDERS.flatMap(sourcesIn);
  const facts = new Map(
    files.map((file) => [file, factsOf(file, readFileSync(join(REPOSITORY, file), "utf8"))]),
  );
  const imports = new Map([...facts].map(([file, { imports }]) => [file, imports]));
  const violations = [
    ...[...facts].flatMap(([file, found]) => violationsIn(file, found)),
    ...cycleViolations(importGraph(imports)),
  ];
  for (const { rule, file, line, sentence } of violations)
    console.error(`${file}:${line} [${rule}] ${sentence}`);
  if (violations.length > 0) return 1;
  console.log(`Room boundaries hold: ${files.length} files; ${canaries} canaries were judged correctly.`);
  return 0;
}

function sourcesIn(folder: string): string[] {
  return readdirSync(join(REPOSITORY, folder), { recursive: true, encoding: "utf8" })
    .filter((name) => /\.tsx?$/.test(name))
    .map((name) => `${folder}/${name.split(sep).join("/")}`)
    .sort();
}

process.exitCode = main();
