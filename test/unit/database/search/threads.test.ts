// The heap of a search thread, and its crash.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { HeapWatch } from "../../../../src/database/search/threads/heap-watch";
import { workerThreads } from "../../../../src/database/search/threads/threads";
import { searchBudget } from "../../../../src/database/search/threads/budget";
import { REPOSITORY } from "../../../support/processes/basalt-process";

const BUDGET = searchBudget(0);

test("a long job collects garbage only if the heap has grown since the last collection", () => {
  const watch = new HeapWatch({ ...BUDGET, youngHeapBytes: 0 }, { heaps: new Float64Array(1), own: 0 });
  const collections = [20, 30, 50, 60].map((mebibytes) => {
    const collect = jest.fn();
    Object.assign(watch, { collect, measure: () => mebibytes * 2 ** 20 });
    watch.dropGarbage();
    return collect.mock.calls.length > 0;
  });
  expect(collections).toEqual([false, true, false, true]);
});

test("the job of a thread that crashes ends with the reason", async () => {
  jest.spyOn(Worker.prototype, "postMessage").mockImplementationOnce(function (this: Worker) {
    this.emit("error", new Error("out of memory"));
    void this.terminate();
  });
  const thread = workerThreads(BUDGET).all[0]!;
  expect(await new Promise((done) => thread.call("chore", {} as never, done))).toEqual({
    code: "SEARCH_CLOSED",
    message: "out of memory",
  });
  await thread.stop();
});

test("with the server's options for V8, a thread's young generation keeps to the budget", () => {
  const file = JSON.stringify(require.resolve("../../../../src/database/search/threads/threads"));
  const script = `
    process.once("worker", (worker) => worker.once("online", async () => {
      const { heap_size_limit: bytes } = await worker.getHeapStatistics();
      console.log(String(bytes - worker.resourceLimits.maxOldGenerationSizeMb * 2 ** 20));
      await thread.stop();
    }));
    const [thread] = require(${file}).workerThreads(${JSON.stringify(BUDGET)}).all;
    thread.call("chore", {}, () => {});`;
  const youngBytes = execFileSync(join(REPOSITORY, "scripts/node"), ["-e", script], { encoding: "utf8" });
  expect(Number(youngBytes)).toBe(BUDGET.youngHeapBytes);
});
