// Porcupine, a checker of linearizability by other authors, must agree with ours on real histories and on damaged ones. It needs Go.
import { execFileSync } from "node:child_process";
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { reportLine } from "../../../scripts/test-reporter/report-line";
import { SeededRandom } from "../../../src/base/primitives/index";
import { CONTENDED_KEYS, keyOf } from "../../support/cluster/load/contended-keys";
import { impossibleHistories } from "../../support/cluster/load/load-check";
import { REPOSITORY } from "../../support/processes/basalt-process";
import type { Operation } from "../../sim/checks/history";
import { DrillProcess, withFolder } from "./drill-process";

const MINUTES = Number(process.env["BASALT_PORCUPINE_MINUTES"] ?? 3);
const SEED = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
const JUDGE = join(REPOSITORY, "build", "tools", "porcupine");
/** The damage lies within this many operations, so that some damaged histories are still legal. */
const NEAR = 6;

type History = readonly Operation[];
type Damage = (history: History, one: Operation, other: Operation) => History;

const replace = (history: History, old: Operation, changes: Partial<Operation>): History =>
  history.map((each) => (each === old ? { ...each, ...changes } : each));

/** `one` and `other` are answered commands of the same kind. */
const DAMAGES: Readonly<Record<string, Damage>> = {
  "a reply is that of another command": (history, one, other) =>
    replace(history, one, { reply: other.reply }),
  "two replies are swapped": (history, one, other) =>
    replace(replace(history, one, { reply: other.reply }), other, { reply: one.reply }),
  "a refused command has run": (history, one) => history.filter((each) => each !== one),
  "a command has run twice": (history, one) => [...history, { ...one, id: -1, process: -1e6 }],
  "a reply has come at once": (history, one) => replace(history, one, { returned: one.invoked }),
  "a reply is lost": (history, one) => replace(history, one, { reply: undefined, returned: Infinity }),
};

/** One history for each strike and key. */
function historiesIn(folder: string): History[] {
  const files = readdirSync(folder).filter((name) => name.startsWith("history-"));
  return files.flatMap((name) => {
    const read = JSON.parse(readFileSync(join(folder, name), "utf8")) as Operation[];
    // JSON has no infinity.
    const operations = read.map((each) =>
      each.reply === undefined ? { ...each, returned: Infinity } : each,
    );
    return CONTENDED_KEYS.map((key) => operations.filter((each) => !each.excluded && keyOf(each) === key));
  });
}

function damaged(history: History, damage: Damage, random: SeededRandom): History {
  const answered = history.filter(({ reply }) => reply !== undefined);
  const one = random.pick(answered);
  const alike = answered.filter(({ words }) => words[0] === one.words[0]);
  const at = alike.indexOf(one);
  const others = alike.slice(Math.max(0, at - NEAR), at + NEAR).filter((each) => each !== one);
  return damage(history, one, others.length === 0 ? one : random.pick(others));
}

/** Returns how many histories both call legal, and how many illegal. */
function compare(name: string, histories: readonly History[]): { Ok: number; Illegal: number } {
  const counts = { Ok: 0, Illegal: 0, Unknown: 0 };
  for (const [at, history] of histories.entries()) {
    const theirs = execFileSync(JUDGE, { input: JSON.stringify(history), encoding: "utf8" }).trim();
    counts[theirs as keyof typeof counts]++;
    if (theirs === "Unknown") continue;
    const [finding] = impossibleHistories(history);
    if ((finding === undefined) !== (theirs === "Ok"))
      throw new Error(
        `${name}, history ${at}, seed ${SEED}: Porcupine says ${theirs}, we say ${finding ?? "Ok"}`,
      );
  }
  const line = `${name}: both call ${counts.Ok} histories legal and ${counts.Illegal} illegal; Porcupine timed out on ${counts.Unknown}.`;
  process.stdout.write(`${line}\n`);
  reportLine(line);
  expect(counts.Unknown).toBeLessThanOrEqual(histories.length / 5);
  return counts;
}

beforeAll(() => {
  execFileSync("go", ["build", "-buildvcs=false", "-o", JUDGE], {
    cwd: join(REPOSITORY, "test/long/drill/porcupine"),
  });
});

test("both accept the histories of a drill, and agree on damaged copies", () =>
  withFolder(async (folder) => {
    const drill = new DrillProcess(
      folder,
      `--minutes ${MINUTES} --seed ${SEED} --histories --faults kill,pause,cut,blackout`,
    );
    await drill.endsWith(0);
    const histories = historiesIn(drill.out);
    expect(histories.flat().some(({ reply }) => reply === undefined)).toBe(true);
    expect(compare("As recorded", histories).Illegal).toBe(0);
    const random = new SeededRandom(SEED);
    const counts = Object.entries(DAMAGES).map(([name, damage]) =>
      compare(
        `If ${name}`,
        histories.map((history) => damaged(history, damage, random)),
      ),
    );
    for (const verdict of ["Ok", "Illegal"] as const)
      expect(counts.reduce((sum, each) => sum + each[verdict], 0)).toBeGreaterThan(histories.length / 2);
  }));

(process.getuid?.() === 0 ? test : test.skip)("both reject a cluster that has lost writes", () =>
  withFolder(async (folder) => {
    const drill = new DrillProcess(folder, `--seed ${SEED} --faults blackout --fsync never`);
    await drill.endsWith(1);
    expect(compare("After a blackout without syncs", historiesIn(drill.out)).Illegal).toBeGreaterThan(0);
  }),
);
