import { setImmediate as nextPass } from "node:timers/promises";
import { EventLoopScheduler } from "../../../../src/server/process/event-loop";

let nowMs: number;
let scheduler: EventLoopScheduler;
let done: string[];

beforeEach(() => {
  nowMs = 1000;
  jest.spyOn(performance, "now").mockImplementation(() => nowMs);
  scheduler = new EventLoopScheduler();
  done = [];
});

function input(name: string): void {
  scheduler.handleInput(() => {
    scheduler.atTurnEnd("send", () => done.push(`send ${name}`));
    scheduler.atTurnEnd("log", () => done.push(`log ${name}`));
  });
}

test("input on an idle thread ends its turn at once, and input on a busy one shares a turn", async () => {
  input("a");
  expect(done.splice(0)).toEqual(["log a", "send a"]);
  input("b");
  nowMs += 1;
  input("c");
  expect(done).toEqual([]);
  await nextPass();
  expect(done).toEqual(["log b", "log c", "send b", "send c"]);
});
