// Preloaded into the processes that tests start, of which there are thousands. Without it, each would spend most of its time on
// finding and compiling the same 1,400 modules. The long tests run without this one.
//
// The first process that exits by itself stores V8's bytecode of each module. An entry is named by the module's path and time.
//
// It replaces two private functions of Node's loader (perf-reports/runtime.md). code-cache.test.ts fails if Node stops calling one.
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  statSync,
  writeFileSync,
} from "node:fs";
import Module from "node:module";
import { dirname, join, sep } from "node:path";
import { cachedDataVersionTag } from "node:v8";
import { Script } from "node:vm";
import { threadId } from "node:worker_threads";

const BUILD = join(__dirname, "..", "..") + sep;
const REPOSITORY = dirname(BUILD) + sep;
/** The tag covers V8's version and options. */
const FOLDER = join(BUILD, ".code-cache", String(cachedDataVersionTag()));

interface Loaded extends Module {
  _compile: (this: Loaded, source: string, path: string, format?: string) => unknown;
}
const loader = Module as unknown as {
  readonly prototype: Loaded;
  _resolveFilename: (request: string, parent: Module | undefined, ...rest: unknown[]) => string;
};
const { _resolveFilename: resolve } = loader;
const { _compile: compile } = loader.prototype;
const unstored = new Map<string, Script>();
/** V8 has read an entry before its module runs, so all entries can share one buffer. */
const entryBuffer = Buffer.allocUnsafeSlow(1024 * 1024);

/** The compiled tree has no links and no packages, so its relative imports need no search. The file may be missing. */
function compiledPathOf(request: string, parent: Module | undefined): string | undefined {
  if (parent?.path.startsWith(BUILD) !== true) return undefined;
  if (request.startsWith("./")) return `${parent.path}${request.slice(1)}.js`;
  let folder = parent.path;
  let start = 0;
  for (; request.startsWith("../", start); start += 3) folder = folder.slice(0, folder.lastIndexOf(sep));
  return start === 0 ? undefined : `${folder}${sep}${request.slice(start)}.js`;
}

function readEntry(entry: string): Buffer | undefined {
  if (!existsSync(entry)) return undefined;
  const file = openSync(entry, "r");
  const length = readSync(file, entryBuffer, 0, entryBuffer.length, 0);
  closeSync(file);
  return length < entryBuffer.length ? entryBuffer.subarray(0, length) : readFileSync(entry);
}

loader._resolveFilename = (request, parent, ...rest) => {
  const path = compiledPathOf(request, parent);
  if (path !== undefined && (path in require.cache || existsSync(path))) return path;
  return resolve.call(Module, request, parent, ...rest);
};

loader.prototype._compile = function (source, path, format) {
  // Cached code cannot use `import()`.
  if (
    !path.startsWith(REPOSITORY) ||
    format === "module" ||
    source.startsWith("#!") ||
    /\bimport\(/.test(source)
  )
    return compile.call(this, source, path, format);
  const entry = `${FOLDER}${sep}${path.slice(REPOSITORY.length).replaceAll(sep, "+")}+${statSync(path).ctimeMs}`;
  const script = new Script(Module.wrap(source), { filename: path, cachedData: readEntry(entry) });
  if (script.cachedDataRejected !== false) unstored.set(entry, script);
  const body = script.runInThisContext() as (...values: unknown[]) => unknown;
  return body.call(this.exports, this.exports, requireOf(this), this, path, this.path);
};

function requireOf(module: Module): unknown {
  return Object.assign((name: string): unknown => module.require(name), {
    resolve: (name: string, options?: object) => loader._resolveFilename(name, module, false, options),
    main: require.main ?? process.mainModule,
    cache: require.cache,
  });
}

// By now the bytecode also has the functions that were compiled at their first call.
process.once("exit", () => {
  mkdirSync(FOLDER, { recursive: true });
  const draft = join(FOLDER, `draft-${process.pid}-${threadId}`);
  for (const [entry, script] of unstored) {
    writeFileSync(draft, script.createCachedData());
    renameSync(draft, entry);
  }
});
