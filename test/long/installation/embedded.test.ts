// Installs a package in a project, and runs the examples of docs/embedding.md with Jest, Vitest and node:test.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { reportLine } from "../../../scripts/test-reporter/report-line";
import { REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";
import { run } from "./programs";

const TOOLS = "jest@30 vitest@5 ioredis@6 bullmq@6 typescript@7 @types/node@26".split(" ");
/** In the order of the page. */
const EXAMPLES = ["counter.test.js", "queue.test.mts", "failover.test.mjs"];
const MISUSE = `import { start } from "@basalt-db/server";
  // @ts-expect-error
  void start({ datadir: "data" });
  // @ts-expect-error
  void start({ fsync: "sometimes" });
  void start({ dataDir: "data", clusterMode: true, memory: "1GiB", kvPort: "off" });`;
/** Each start is the first of its program. */
const TIMING = `const began = performance.now();
  require("@basalt-db/server").start().then(async (db) => {
    const started = performance.now();
    await db.reset();
    console.log(JSON.stringify({ startMs: started - began, resetMs: performance.now() - started }));
    await db.stop();
  });`;

const directory = temporaryDirectory("examples");
afterAll(() => directory.remove());

const npm = (...words: string[]): string => run(REPOSITORY, ["npm", "--silent", ...words]).trim();

test.each([
  ["release", () => npm("run", "release")],
  ["source", () => join(directory.path, npm("pack", "--pack-destination", directory.path))],
])("the examples pass with a %s package, which starts within 600 ms and resets within 20", (name, pack) => {
  const project = join(directory.path, name);
  mkdirSync(project);
  const inProject = (...words: string[]): string =>
    run(project, words, { XDG_CACHE_HOME: join(directory.path, "my cache"), NO_COLOR: "1" });
  inProject("npm", "install", "--ignore-scripts", "--prefix", ".", pack(), ...TOOLS);
  const page = readFileSync(join(REPOSITORY, "docs/embedding.md"), "utf8");
  const blocks = [...page.matchAll(/^```[jt]s\n(.*?)^```$/gms)].map(([, code]) => code!);
  expect(blocks).toHaveLength(EXAMPLES.length);
  EXAMPLES.forEach((file, at) => writeFileSync(join(project, file), blocks[at]!));
  writeFileSync(join(project, "misuse.cts"), MISUSE);

  // The first start of a source package builds it.
  const times = Array.from(
    { length: 8 },
    () => JSON.parse(inProject("node", "-e", TIMING)) as Record<string, number>,
  );
  const shown = (key: string): string => times.map((each) => each[key]!.toFixed()).join(", ");
  reportLine(
    `${name} package: start() takes ${shown("startMs")} ms, and the first reset() ${shown("resetMs")} ms`,
  );
  const median = (key: string): number => times.map((each) => each[key]!).sort((a, b) => a - b)[4]!;

  expect(JSON.parse(inProject("npx", "jest", "--json", EXAMPLES[0]!))).toMatchObject({ numPassedTests: 2 });
  expect(inProject("npx", "vitest", "run", EXAMPLES[1]!)).toContain("1 passed");
  expect(inProject("node", "--test", EXAMPLES[2]!)).toMatch(/pass 1$/m);
  const strict = "--noEmit --strict --skipLibCheck --module nodenext --target es2022".split(" ");
  inProject("npx", "tsc", ...strict, EXAMPLES[1]!, "misuse.cts");
  expect(median("startMs")).toBeLessThan(600);
  expect(median("resetMs")).toBeLessThan(20);
});
