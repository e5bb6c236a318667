// Loads the modules of the tests for Jest, with Node's own loader. A worker loads the product and the packages once.
//
// This is safe because the product has no mutable state at module level (`npm run boundaries`). The modules of test/ may have
// some, so each file gets most of them anew. `jest.mock` does not exist: hand the dependency in instead.
//
// This file and environment.ts rely on Jest's insides. test-runtime.test.ts fails if an upgrade changes them.
import { AsyncLocalStorage } from "node:async_hooks";
import { createRequire } from "node:module";
import { join, sep } from "node:path";
import type SharedEnvironment from "./environment";
import { isLasting } from "./lasting-modules";

const TESTS = join(__dirname, "..", "..", "test") + sep;

/**
 * Jest makes an AsyncLocalStorage for each file, and never disables it. Node copies the value of each enabled one to every new promise
 * and timer, so each file would slow down all later files of its worker.
 */
const enabledStorages = new Set<AsyncLocalStorage<unknown>>();
const run = Reflect.get(AsyncLocalStorage.prototype, "run") as (...values: unknown[]) => unknown;
Object.assign(AsyncLocalStorage.prototype, {
  run(this: AsyncLocalStorage<unknown>, ...values: unknown[]): unknown {
    enabledStorages.add(this);
    return run.apply(this, values);
  },
});

/** The functions of Jest's `jest` object that the tests use. */
function jestObjectOf({ moduleMocker: mocks, fakeTimersModern: timers }: SharedEnvironment): object {
  return {
    fn: mocks.fn.bind(mocks),
    spyOn: mocks.spyOn.bind(mocks),
    restoreAllMocks: mocks.restoreAllMocks.bind(mocks),
    useFakeTimers: timers.useFakeTimers.bind(timers),
    useRealTimers: timers.useRealTimers.bind(timers),
    advanceTimersByTime: timers.advanceTimersByTime.bind(timers),
    advanceTimersByTimeAsync: timers.advanceTimersByTimeAsync.bind(timers),
    getTimerCount: timers.getTimerCount.bind(timers),
    setTimeout: (ms: number) => Reflect.set(globalThis, Symbol.for("TEST_TIMEOUT_SYMBOL"), ms),
  };
}

export default class SharedRuntime {
  constructor(_config: unknown, environment: SharedEnvironment) {
    Object.assign(globalThis, { jest: jestObjectOf(environment) });
  }

  /** Runs a module anew. A new `require` loads it, because a lasting one would keep all its children alive. */
  requireModule(path: string): unknown {
    delete require.cache[path];
    return createRequire(path)(path);
  }

  requireInternalModule(path: string): unknown {
    return this.requireModule(path);
  }

  teardown(): void {
    for (const storage of enabledStorages) storage.disable();
    enabledStorages.clear();
    // A lasting module cannot use `afterAll`, because it is loaded only once.
    (process as NodeJS.EventEmitter).emit("testFileEnded");
    for (const path of Object.keys(require.cache))
      if (path.startsWith(TESTS) && !isLasting(path)) delete require.cache[path];
  }

  // Jest also calls these. They serve ES modules, transformers and coverage, which the tests do not use.
  unstable_shouldLoadAsEsm = (): boolean => false;
  getSourceMaps = (): Map<string, string> => new Map();
  getAllCoverageInfoCopy = (): undefined => undefined;
  setGlobalsForRuntime = (): void => undefined;
  enterTestCode = (): void => undefined;
  leaveTestCode = (): void => undefined;
}
