// Rewrites four patterns of tsc's output that keep V8 from optimizing (perf-reports/runtime.md). scripts/setup runs this after
// the compiler, so tests and users run the same code. Every line keeps its number, and a second run changes nothing.
// test/unit/scripts/tune-output.test.ts fails if a pattern no longer matches.
import { existsSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";

/** Marks a class that is tuned. */
const CHANGING = "/* changing */";
/** In TypeScript: a field or a parameter property that is not `readonly`, `static` or `abstract`. */
const CHANGING_FIELD = /(?:^ {2}(?:override )?|\b(?:private|protected|public) )(\w+)[?!]?(?::| =)/gm;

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
    if (body.includes(CHANGING)) return body;
    const constructor = /^ {4}constructor\([^]*?^ {4}\}$/m.exec(body)?.[0] ?? "";
    const assigned = new Set(Array.from(constructor.matchAll(/^ {8}this\.(\w+) = /gm), ([, name]) => name));
    return body.replace(/^ {4}(\w+);$/gm, (line, name) => (assigned.has(name) ? "" : line));
  });
}

/**
 * V8 takes a field for constant until some object changes it, and then drops all compiled code that has read it. A rare event, such as a
 * queue that grows, would thus slow the clients down (perf-reports/latency.md). So each constructor ends by storing again the fields
 * that are not `readonly` in the TypeScript `source`. Optimized code omits these stores.
 */
function withChangingFields(code, source) {
  return code.replace(/^class (\w+).*\{$[^]*?^\}$/gm, (body, name) => {
    const declaration = new RegExp(`^(?:export )?(?:abstract )?class ${name}\\b[^]*?^\\}$`, "m");
    const declared = declaration.exec(source)?.[0] ?? "";
    const stores = Array.from(
      declared.matchAll(CHANGING_FIELD),
      ([, field]) => `this.${field} = this.${field};`,
    ).join(" ");
    if (stores === "" || body.includes(CHANGING)) return body;
    const constructor = /^( {4}constructor\((?:.*\{ \}$|[^]*?^ {4}\}$))/m;
    if (constructor.test(body))
      return body.replace(constructor, (old) => `${old.slice(0, -1)}${CHANGING} ${stores} }`);
    const start = /^class \w+ extends /.test(body) ? "(...all) { super(...all);" : "() {";
    return body.replace(/\{$/m, `{ constructor${start} ${CHANGING} ${stores} }`);
  });
}

for (const folder of ["build/src", "build/test", "build/bench", "build/scripts"].filter(existsSync)) {
  for (const name of readdirSync(folder, { recursive: true })) {
    if (!name.endsWith(".js")) continue;
    const path = join(folder, name);
    const code = readFileSync(path, "utf8");
    const sourcePath = join(relative("build", folder), name.replace(/js$/, "ts"));
    const source = existsSync(sourcePath) ? readFileSync(sourcePath, "utf8") : "";
    const tuned = withChangingFields(
      withoutUndefinedFields(withoutUndefinedExports(withoutGetters(code))),
      source,
    );
    if (tuned !== code) writeFileSync(path, tuned);
  }
}
