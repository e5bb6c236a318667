// Rewrites three patterns of tsc's output that keep V8 from optimizing (perf-reports/runtime.md). scripts/setup runs this after
// the compiler, so tests and users run the same code. Every line keeps its number, and a second run changes nothing.
// test/unit/scripts/tune-output.test.ts fails if a pattern no longer matches.
import { existsSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * tsc compiles `export { put } from "./batch"` to a getter, and V8 stores an object with many getters as a hash table. A plain
 * property means the same, unless modules import one another in a cycle.
 */
function withoutGetters(code) {
  const getter =
    /^Object\.defineProperty\(exports, "([\w$]+)", \{ enumerable: true, get: function \(\) \{ return ([\w$]+\.[\w$]+); \} \}\);/gm;
  return code.replace(getter, "exports.$1 = $2;");
}

/** V8 treats a property that was assigned only once as a constant. tsc first sets every export to undefined. */
function withoutUndefinedExports(code) {
  return code.replace(/^(exports\.[\w$]+ = )+void 0;$/gm, "");
}

/** The same holds for a declared field that the constructor always assigns. V8 then also knows the type of its value. */
function withoutUndefinedFields(code) {
  return code.replace(/^class .*\{$[^]*?^\}$/gm, (body) => {
    const constructor = /^ {4}constructor\([^]*?^ {4}\}$/m.exec(body)?.[0] ?? "";
    const assigned = new Set(Array.from(constructor.matchAll(/^ {8}this\.(\w+) = /gm), ([, name]) => name));
    return body.replace(/^ {4}(\w+);$/gm, (line, name) => (assigned.has(name) ? "" : line));
  });
}

for (const folder of ["build/src", "build/test", "build/bench", "build/scripts"].filter(existsSync)) {
  for (const name of readdirSync(folder, { recursive: true })) {
    if (!name.endsWith(".js")) continue;
    const path = join(folder, name);
    const code = readFileSync(path, "utf8");
    const tuned = withoutUndefinedFields(withoutUndefinedExports(withoutGetters(code)));
    if (tuned !== code) writeFileSync(path, tuned);
  }
}
