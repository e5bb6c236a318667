// One test for each rewrite of scripts/tune-output.mjs. It fails if the compiler's output changes, so that the pattern no longer matches.
import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { NAMES_BEFORE_EXPORTS, Sample } from "./tuned-sample";

const SOURCES = join(__dirname, "..", "..", "..", "src");

/** It runs in a process of its own, because it needs a V8 flag. */
const SCRIPT = `
  const doors = process.argv.slice(1).map((path) => [path, require(path)]);
  // With this flag from the start, V8 would refuse the cached code of all modules.
  require("node:v8").setFlagsFromString("--allow-natives-syntax");
  const hasFastProperties = new Function("door", "return %HasFastProperties(door)");
  for (const [path, door] of doors) {
    const getters = Object.entries(Object.getOwnPropertyDescriptors(door)).filter(([, { get }]) => get !== undefined);
    if (getters.length > 0) console.log(path + ": getters: " + getters.map(([name]) => name).join(" "));
    if (!hasFastProperties(door)) console.log(path + ": a hash table");
  }`;

test("no index.js exports getters or is stored as a hash table", () => {
  const doors = readdirSync(SOURCES, { recursive: true, encoding: "utf8" }).filter(
    (name) => basename(name) === "index.js",
  );
  expect(doors.map((name) => dirname(name))).toEqual(
    expect.arrayContaining(["base/primitives", "database/kv", "formats/resp", "storage/engine"]),
  );
  const paths = doors.map((name) => join(SOURCES, name));
  const run = spawnSync(process.execPath, ["-e", SCRIPT, ...paths], {
    encoding: "utf8",
  });
  expect(run).toMatchObject({ status: 0, stdout: "", stderr: "" });
});

test("an export is not set to undefined before it gets its value", () => {
  expect(NAMES_BEFORE_EXPORTS).toEqual([]);
});

test("a field is set to undefined first only if the constructor may leave it out", () => {
  expect(new Sample(0).namesBeforeConstructor).toEqual(["sometimes"]);
});

test.each([
  ["Counter", "count", true],
  ["NamedCounter", "name", true],
  ["BoundedCounter", "most", true],
  ["Counter", "step", false],
  ["BoundedCounter", "least", false],
])("compiled code that reads a %s survives the first change of `%s`: %s", (name, field, survives) => {
  const script = `
    const { ${name} } = require(process.argv[1]);
    const [one, other] = [new ${name}(5, 1), new ${name}(5, 1)];
    const read = (object) => object.${field};
    %PrepareFunctionForOptimization(read);
    read(one);
    %OptimizeFunctionOnNextCall(read);
    read(one);
    other.${field} += 1;
    console.log(%ActiveTierIsTurbofan(read));`;
  const words = ["--allow-natives-syntax", "-e", script, join(__dirname, "tuned-sample.js")];
  expect(spawnSync(process.execPath, words, { encoding: "utf8" }).stdout).toBe(`${survives}\n`);
});
