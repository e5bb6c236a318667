// Finds the files of the npm packages that the server can load. npm unpacks a package three times when it installs it, so its time
// grows with the number of files. Most files of the dependencies are tests, types, documents and copies for browsers.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { buildSync } from "esbuild";

/** No `require` names these, but they are read, or must be passed on. */
const ALWAYS_KEPT = /\/package\.json$|\.(proto|wasm)$|\/[^/]*(licen[cs]e|notice|copying)[^/]*$/i;

/** Returns a test for absolute paths of files in `node_modules`. */
export function loadedFiles(root: string): (path: string) => boolean {
  const modules = readdirSync(join(root, "build/src"), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".js") && !name.endsWith("-bundle.js"))
    .map((name) => `./build/src/${name}`);
  const contents = modules.map((name) => `require(${JSON.stringify(name)});`).join("\n");
  // A package may have other files for the versions of Node.js that can require an ES module.
  const inputs = [[], ["module-sync"]].flatMap((conditions) => {
    const { metafile } = buildSync({
      stdin: { contents, resolveDir: root },
      absWorkingDir: root,
      bundle: true,
      platform: "node",
      mainFields: ["main"],
      conditions,
      ignoreAnnotations: true,
      metafile: true,
      write: false,
      logLevel: "error",
    });
    return Object.keys(metafile.inputs).map((name) => join(root, name));
  });
  const loaded = new Set(inputs);
  return (path) => loaded.has(path) || ALWAYS_KEPT.test(path);
}
