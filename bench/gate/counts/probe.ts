// Counts the work of a server's JavaScript thread. Load it with `node --require`. Each connection to its socket gets the counts since
// the last one, as JSON.
//
// V8 counts how often each block of source runs. Weighted by its length, that stands in for instructions, which few virtual machines
// can count. The optimizing compilers are off, because they remove allocations at moments that vary.
import { Session } from "node:inspector";
import type { Profiler } from "node:inspector";
import { createServer } from "node:net";
import { GCProfiler, getHeapStatistics, setFlagsFromString } from "node:v8";
import { isMainThread } from "node:worker_threads";
import { charactersRun, probeAddress } from "./thread-counts";
import type { ThreadCounts } from "./thread-counts";

type Callable = (this: unknown, ...given: unknown[]) => unknown;

/** Timers and the pace of other threads decide how often these are called. */
const UNCOUNTED = ["constructor", "poll", "limitCache"];

let addonCalls = 0;

/** Also counts the calls of a function that the addon returns. */
function counted(call: Callable): Callable {
  return function (this: unknown, ...given: unknown[]): unknown {
    addonCalls++;
    const result = call.apply(this, given);
    return typeof result === "function" ? counted(result as Callable) : result;
  };
}

/** The methods of the addon's classes cannot be replaced, so a subclass overrides them. */
function countedClass(native: new (...given: unknown[]) => object): unknown {
  class Counted extends native {}
  const methods = Object.entries(Object.getOwnPropertyDescriptors(native.prototype));
  for (const [name, { value }] of methods) {
    if (!UNCOUNTED.includes(name) && typeof value === "function")
      Object.defineProperty(Counted.prototype, name, { value: counted(value as Callable) });
  }
  return Counted;
}

function countAddons(): void {
  const open = process.dlopen.bind(process);
  process.dlopen = (module: { exports?: Record<string, unknown> }, path: string): void => {
    open(module, path);
    const exported = module.exports ?? {};
    for (const [name, value] of Object.entries(exported)) {
      if (typeof value !== "function") continue;
      exported[name] = /^[A-Z]/.test(name) ? countedClass(value as never) : counted(value as Callable);
    }
  };
}

function serve(): void {
  const session = new Session();
  session.connect();
  session.post("Profiler.enable");
  session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  const collections = new GCProfiler();
  collections.start();
  let usedBefore = 0;
  const take = (): ThreadCounts => {
    let allocatedBytes = getHeapStatistics().used_heap_size - usedBefore;
    for (const { beforeGC, afterGC } of collections.stop().statistics)
      allocatedBytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
    let scripts: Profiler.ScriptCoverage[] = [];
    // A session of the thread itself answers at once.
    session.post("Profiler.takePreciseCoverage", (error, { result }) => {
      if (error !== null) throw error;
      scripts = result.filter(({ url }) => !url.includes("/bench/gate/counts/"));
    });
    const counts = { sourceCharacters: charactersRun(scripts), allocatedBytes, addonCalls };
    // This function's own work belongs to no request.
    addonCalls = 0;
    collections.start();
    usedBefore = getHeapStatistics().used_heap_size;
    return counts;
  };
  createServer((socket) => socket.end(JSON.stringify(take())))
    .listen(probeAddress(process.pid))
    .unref();
}

if (isMainThread) {
  for (const flag of ["--no-opt", "--no-maglev"]) setFlagsFromString(flag);
  countAddons();
  serve();
}
