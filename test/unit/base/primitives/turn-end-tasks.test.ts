// The order in which the tasks of a turn's end run.
import { TurnEndTasks } from "../../../../src/base/primitives/index";

let tasks: TurnEndTasks;
let ran: string[];

beforeEach(() => {
  tasks = new TurnEndTasks();
  ran = [];
});

test("the phases run in order, and the tasks of a phase in the order in which they were added", () => {
  tasks.add("send", () => ran.push("send"));
  tasks.add("log", () => ran.push("log"));
  tasks.add("evaluate", () => ran.push("evaluate 1"));
  tasks.add("evaluate", () => ran.push("evaluate 2"));
  tasks.run();
  expect(ran).toEqual(["evaluate 1", "evaluate 2", "log", "send"]);
  expect(tasks.isEmpty).toBe(true);
});

test("commands that a log task resumes are evaluated and logged before replies are sent", () => {
  tasks.add("send", () => ran.push("send"));
  tasks.add("log", () => {
    ran.push("log 1");
    tasks.add("evaluate", () => {
      ran.push("evaluate");
      tasks.add("log", () => ran.push("log 2"));
    });
  });
  tasks.run();
  expect(ran).toEqual(["log 1", "evaluate", "log 2", "send"]);
});

test("a process that is killed within a turn's end runs only the first tasks", () => {
  for (const name of ["1", "2", "3"]) tasks.add("log", () => ran.push(name));
  tasks.run(2);
  expect(ran).toEqual(["1", "2"]);
  tasks.clear();
  tasks.run();
  expect(ran).toEqual(["1", "2"]);
});
