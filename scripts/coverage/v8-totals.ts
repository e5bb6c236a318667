// Adds the records of a run to the totals of earlier runs. The totals of a file are dropped when its code changes.
import { createHash } from "node:crypto";
import { existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { CompiledFile } from "./compiled-file";
import type { FileCoverage } from "./file-coverage";
import { RECORDS, ROOT, TOTALS } from "./places";
import type { RecordLine } from "./recorder";

/** By compiled file: the hash of its code, and the probes that have run. */
type Totals = Record<string, { readonly hash: string; readonly reached: readonly number[] }>;

/** Also the files that no test has loaded. The console runs in a browser, and is not compiled to single files. */
function compiledPaths(): string[] {
  const sources = readdirSync(join(ROOT, "src"), { recursive: true, encoding: "utf8" });
  return sources
    .filter((name) => /(?<!\.d)\.[jt]s$/.test(name) && !/^(tools\/console|client\/build)\//.test(name))
    .map((name) => (name.endsWith(".js") ? `src/${name}` : `build/src/${name.replace(/ts$/, "js")}`))
    .sort();
}

/** Returns the coverage of all of src/, and deletes the records. */
export function addRecords(): FileCoverage[] {
  const earlier = existsSync(TOTALS) ? (JSON.parse(readFileSync(TOTALS, "utf8")) as Totals) : {};
  const files = new Map(
    compiledPaths().map((path) => {
      const code = readFileSync(join(ROOT, path), "utf8");
      const hash = createHash("sha256").update(code).digest("hex");
      const reached = new Set(earlier[path]?.hash === hash ? earlier[path].reached : []);
      return [path, { file: new CompiledFile(path, code), hash, reached }];
    }),
  );
  // Most servers do the same in most files.
  const seen = new Set<string>();
  for (const name of readdirSync(RECORDS).filter((each) => each.endsWith(".gz"))) {
    for (const line of gunzipSync(readFileSync(join(RECORDS, name)))
      .toString()
      .trimEnd()
      .split("\n")) {
      const digest = createHash("md5").update(line).digest("binary");
      if (seen.has(digest)) continue;
      seen.add(digest);
      const [path, functions] = JSON.parse(line) as RecordLine;
      const measured = files.get(path);
      for (const ranges of functions) measured?.file.mark(ranges, measured.reached);
    }
  }
  const totals = [...files].map(([path, { hash, reached }]) => [path, { hash, reached: [...reached] }]);
  writeFileSync(TOTALS, JSON.stringify(Object.fromEntries(totals)));
  rmSync(RECORDS, { recursive: true });
  return [...files.values()].map(({ file, reached }) => file.coverage(reached));
}
