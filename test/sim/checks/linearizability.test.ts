// Tests the linearizability checker itself: which histories it must accept, and which it must reject.
import { SeededRandom } from "../../../src/base/primitives/index";
import { firstContradiction } from "./contradiction";
import { checkLinearizability } from "./linearizability";
import type { Operation } from "./history";
import { applyCommand } from "../reference/model";
import { EMPTY_STATE } from "../reference/state";
import type { State } from "../reference/state";

let lastId = 0;

function operation(
  process: number,
  invoked: number,
  returned: number,
  command: string,
  reply: string | undefined,
  nowMs = 1000,
): Operation {
  const words = command.split(" ");
  return {
    id: ++lastId,
    process,
    words,
    database: 0,
    invoked,
    returned,
    reply,
    excluded: false,
    nowMs,
    order: undefined,
  };
}

const UNKNOWN = undefined;
const NEVER = Number.POSITIVE_INFINITY;

function verdict(...operations: Operation[]): boolean {
  return checkLinearizability(operations).ok;
}

test("operations that overlap may take effect in either order, others may not", () => {
  const set = operation(1, 0, 10, "SET a 1", "OK");
  expect(verdict(set, operation(2, 5, 15, "GET a", "1"))).toBe(true);
  expect(verdict(set, operation(2, 5, 15, "GET a", "nil"))).toBe(true);
  expect(verdict(set, operation(2, 11, 15, "GET a", "nil"))).toBe(false);
  expect(verdict(set, operation(2, 5, 15, "GET a", "2"))).toBe(false);
});

test("commands of one connection take effect in the order in which they were sent, even if they overlap", () => {
  expect(verdict(operation(1, 0, 10, "SET a 1", "OK"), operation(1, 0, 10, "GET a", "1"))).toBe(true);
  expect(verdict(operation(1, 0, 10, "SET a 1", "OK"), operation(1, 0, 10, "GET a", "nil"))).toBe(false);
});

test("all readers must see two writes in the same order", () => {
  const writes = [operation(1, 0, 50, "SET a 1", "OK"), operation(2, 0, 50, "SET a 2", "OK")];
  const read = (process: number, at: number, reply: string): Operation =>
    operation(process, at, at + 1, "GET a", reply);
  expect(verdict(...writes, read(3, 10, "1"), read(3, 20, "2"), read(4, 11, "1"), read(4, 21, "2"))).toBe(
    true,
  );
  expect(verdict(...writes, read(3, 10, "1"), read(3, 20, "2"), read(4, 11, "2"), read(4, 21, "1"))).toBe(
    false,
  );
});

test("an operation with an unknown outcome takes effect at most once, before it is decided", () => {
  const unknown = operation(1, 0, NEVER, "INCR n", UNKNOWN);
  const get = (at: number, reply: string): Operation => operation(2, at, at + 1, "GET n", reply);
  expect(verdict(unknown, get(10, "nil"), get(20, "nil"))).toBe(true);
  expect(verdict(unknown, get(10, "nil"), get(20, "1"))).toBe(true);
  expect(verdict(unknown, get(10, "1"), get(20, "nil"))).toBe(false);
  expect(verdict(unknown, get(10, "1"), get(20, "2"))).toBe(false);
  const decided = operation(1, 0, 15, "INCR n", UNKNOWN);
  expect(verdict(decided, get(10, "nil"), get(20, "1"))).toBe(true);
  expect(verdict(decided, get(16, "nil"), get(20, "1"))).toBe(false);
});

test("a command that was not run has no effect", () => {
  const refused: Operation = { ...operation(1, 0, 5, "INCR n", UNKNOWN), excluded: true };
  expect(verdict(refused, operation(2, 6, 7, "GET n", "nil"))).toBe(true);
  expect(verdict(refused, operation(2, 6, 7, "GET n", "1"))).toBe(false);
});

test("a command on several keys takes effect on all of them at once", () => {
  const set = operation(1, 0, 50, "MSET a 1 b 1", "OK");
  const read = (at: number, reply: string): Operation => operation(2, at, at + 1, "MGET a b", reply);
  expect(verdict(set, read(10, "[nil nil]"), read(20, "[1 1]"))).toBe(true);
  expect(verdict(set, read(10, "[1 nil]"))).toBe(false);
  const read2 = (at: number, key: string, reply: string): Operation =>
    operation(2, at, at + 1, `GET ${key}`, reply);
  expect(verdict(set, read2(10, "a", "1"), read2(20, "b", "nil"))).toBe(false);
});

test("a key that has expired for one reader stays expired for all later readers, even if their clock is behind", () => {
  const set = operation(1, 0, 1, "SET a 1 PX 100", "OK", 1000);
  const get = (at: number, nowMs: number, reply: string): Operation =>
    operation(2, at, at + 1, "GET a", reply, nowMs);
  expect(verdict(set, get(10, 1050, "1"), get(20, 1100, "nil"), get(30, 1200, "nil"))).toBe(true);
  expect(verdict(set, get(10, 1100, "nil"), get(20, 1050, "1"))).toBe(false);
  const keys = operation(2, 10, 11, "KEYS *", "[]", 1100);
  expect(verdict(set, keys, get(20, 1050, "1"))).toBe(false);
  expect(verdict(set, keys, get(20, 1050, "nil"))).toBe(true);
});

describe("random histories of a sequential store with delays", () => {
  const COMMANDS = ["INCR n", "SET n 5", "GET n", "DEL n", "APPEND s x", "GET s", "DEL s", "MGET n s"];

  /** Four clients. Each command takes effect at one moment of its interval. Some outcomes stay unknown. */
  function history(random: SeededRandom): Operation[] {
    const operations: Operation[] = [];
    let state: State = EMPTY_STATE;
    const freeAt = [0, 0, 0, 0];
    for (let moment = 10; moment < 600; moment += 10) {
      const process = random.below(4);
      const words = random.pick(COMMANDS).split(" ");
      const lost = random.chance(0.1);
      const happened = !lost || random.chance(0.5);
      const outcome = applyCommand(state, words, 0, 1000);
      if (happened) state = outcome.state;
      // The interval contains this moment, and begins after the client's previous command.
      const invoked = Math.max(freeAt[process]!, moment - random.below(60)) + 0.5;
      const returned = moment + random.between(1, 60);
      freeAt[process] = lost ? moment : returned;
      const reply = lost ? undefined : outcome.reply;
      const interval = { invoked: Math.min(invoked, moment), returned: lost ? NEVER : returned };
      const id = ++lastId;
      operations.push({
        id,
        process,
        words,
        database: 0,
        ...interval,
        reply,
        excluded: false,
        nowMs: 1000,
        order: undefined,
      });
    }
    return operations;
  }

  test("are accepted, and nearly all are rejected after one reply is changed", () => {
    const first = Number(process.env["BASALT_SIM_SEED"] ?? 1);
    let refused = 0;
    for (let seed = first; seed < first + 60; seed++) {
      const random = new SeededRandom(seed);
      const operations = history(random);
      // A client that gets no reply sends its next command as a new process.
      const renamed = separate(operations);
      expect({ seed, ok: checkLinearizability(renamed).ok }).toEqual({ seed, ok: true });
      const reads = renamed.filter((each) => each.reply !== undefined && each.words[0] === "GET");
      const target = random.pick(reads);
      const wrong = renamed.map((each) => (each === target ? { ...each, reply: `${each.reply}0` } : each));
      if (!checkLinearizability(wrong).ok) refused++;
    }
    expect(refused).toBeGreaterThanOrEqual(58);
  });

  function separate(operations: readonly Operation[]): Operation[] {
    const names = new Map<number, number>();
    let next = 100;
    return operations.map((operation) => {
      const name = names.get(operation.process) ?? next++;
      names.set(operation.process, name);
      if (operation.reply === undefined) names.delete(operation.process);
      return { ...operation, process: name };
    });
  }
});

test("a history without an order is described by the first reply that cannot be explained", () => {
  const before = [
    operation(1, 0, 10, "RPUSH l 1 2", ":2"),
    operation(2, 5, 60, "BLPOP other 0", "[other 3]"),
    operation(3, 20, 30, "LPOP l", "1"),
  ];
  const wrong = operation(1, 25, 40, "LPOP l", "nil");
  const behind = [operation(3, 50, 55, "RPUSH other 3", ":1"), operation(3, 70, 75, "LLEN l", ":1")];
  const operations = [...before, wrong, ...behind];
  expect(verdict(...operations)).toBe(false);
  expect(firstContradiction(operations)).toEqual({
    step: 40,
    text: `no order of the commands explains this reply: #${wrong.id} db0 LPOP l => nil (expected for example 2)`,
  });
});

describe("in a crowd, a read is hinted first although it sees a key expire", () => {
  function history(lateReturns: number, earlyReply: string): Operation[] {
    const operations = [
      operation(1, 0, 1, "SET a 1 PX 50", "OK", 1000),
      operation(2, 2, lateReturns, "GET a", "nil", 1100),
      ...Array.from({ length: 20 }, (_, at) => operation(4 + at, 2, 100, "GET b", "nil", 1100)),
      operation(3, 10, 11, "GET a", earlyReply, 1010),
    ];
    const hint = { group: 1, epoch: 1, sequence: 1, committed: false, survived: true };
    return operations.map((each, count) => ({ ...each, order: { ...hint, count, wrote: count === 0 } }));
  }

  test("an order is found if it overlaps the read with the earlier time", () => {
    expect(checkLinearizability(history(100, "1"), EMPTY_STATE, 100).ok).toBe(true);
  });

  test("none is found if the key has come back, or has a wrong value", () => {
    expect(checkLinearizability(history(5, "1"), EMPTY_STATE, 100).ok).toBe(false);
    expect(checkLinearizability(history(100, "2"), EMPTY_STATE, 100).ok).toBe(false);
  });
});

test("in a crowd, a read that sees a key expire finds its place between two writes with earlier times", () => {
  const hint = { group: 1, epoch: 1, sequence: 1, committed: false, survived: true };
  const operations = [
    operation(1, 0, 1, "SET a 1 PX 50", "OK", 1000),
    operation(2, 2, 100, "GET a", "nil", 1100),
    ...Array.from({ length: 20 }, (_, at) => operation(5 + at, 2, 100, "GET b", "nil", 1100)),
    operation(3, 2, 100, "APPEND a 2", ":2", 1010),
    operation(4, 2, 100, "SET a 33", "OK", 1020),
  ].map((each, count) => ({ ...each, order: { ...hint, count, wrote: each.words[0] !== "GET" } }));
  const { order } = checkLinearizability(operations, EMPTY_STATE, 100);
  const onKey = order.map((each) => each.operation.words).filter((words) => words[1] === "a");
  expect(onKey.map(([name]) => name)).toEqual(["SET", "APPEND", "GET", "SET"]);
});
