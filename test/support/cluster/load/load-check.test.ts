// The checks of the cluster tests must be able to fail.
import { newOperation } from "../../../sim/checks/history";
import type { Operation } from "../../../sim/checks/history";
import type { Request } from "./contended-keys";
import { impossibleHistories } from "./load-check";
import { OwnKeys } from "./own-keys";

let lastId = 0;

function operation(
  process: number,
  invoked: number,
  returned: number,
  request: Request,
  reply?: string,
): Operation {
  const sent = newOperation(request, { id: ++lastId, process, database: 0, invoked });
  return Object.assign(sent, { returned: reply === undefined ? Infinity : returned, reply });
}

const set = (value: string): Request => ({ words: ["SET", "reg:0", value] });
const get: Request = { words: ["GET", "reg:0"] };

test("a stale read is found", () => {
  const history = [
    operation(1, 1, 2, set("v1."), "OK"),
    operation(1, 3, 4, set("v2."), "OK"),
    operation(2, 5, 6, get, "v1."),
  ];
  expect(impossibleHistories(history)).toEqual([expect.stringContaining("reg:0")]);
  expect(impossibleHistories(history.slice(0, 2))).toEqual([]);
});

test("a write with an unknown outcome may take effect late, but not twice", () => {
  const late = [
    operation(1, 1, 0, set("v1.")),
    operation(2, 2, 3, set("v2."), "OK"),
    operation(2, 4, 5, get, "v2."),
    operation(2, 6, 7, get, "v1."),
  ];
  expect(impossibleHistories(late)).toEqual([]);
  const again = [operation(2, 8, 9, set("v3."), "OK"), operation(2, 10, 11, get, "v1.")];
  expect(impossibleHistories([...late, ...again])).toHaveLength(1);
});

test("an increment that was counted twice is found", () => {
  const count: Request = { words: ["INCR", "cnt:1"] };
  const history = [operation(1, 1, 2, count, ":1"), operation(1, 3, 4, count, ":3")];
  expect(impossibleHistories(history)).toEqual([expect.stringContaining("cnt:1")]);
  expect(impossibleHistories([...history, operation(2, 1, 0, count)])).toEqual([]);
});

test("a lost write to a client's own key is found, and one with an unknown outcome may be missing", async () => {
  const keys = new OwnKeys(1);
  const values = new Map<string, string>();
  const write = (outcome: "answered" | "unknown", takesEffect: boolean): void => {
    const [, name, value] = keys.next();
    if (takesEffect) values.set(name!, value!);
    keys.ended(outcome);
  };
  const check = (): Promise<string[]> => keys.check((name) => Promise.resolve(values.get(name) ?? null));
  write("answered", true);
  write("unknown", false);
  write("answered", true);
  expect(await check()).toEqual([]);
  write("answered", false);
  expect(await check()).toEqual([expect.stringContaining("lost")]);
});
