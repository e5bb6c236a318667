// Clients for the order model: one scenario for each rule, and all combinations of typical clients.
import {
  copy,
  expire,
  flushall,
  get,
  increment,
  keys,
  mget,
  mgetInTwoRounds,
  mset,
  set,
  setUnless,
} from "./commands";
import type { Command } from "./commands";
import type { OrderRules, Scenario } from "./order";

export interface RuleScenario extends Scenario {
  /** The rule that this scenario needs. */
  readonly rule: keyof OrderRules;
  readonly title: string;
}

export const RULE_SCENARIOS: readonly RuleScenario[] = [
  {
    rule: "readsAreLocked",
    title: "two scripts each write what the other has only read",
    clients: [[setUnless("a", "b", 1)], [setUnless("b", "a", 1)]],
  },
  {
    rule: "readsWait",
    title: "a client sees one half of MSET and then misses the other",
    clients: [[mset(1, "a", "b")], [get("a"), get("b")]],
  },
  {
    rule: "locksTouch",
    title: "MGET misses an MSET that has its OK, but sees a later SET",
    clients: [[mgetInTwoRounds("a", "b")], [mset(1, "a", "c"), set("b", 1)]],
  },
  {
    rule: "lostLeaderTouches",
    title: "a new leader does not know that a watched key has changed",
    clients: [[mgetInTwoRounds("a", "b")], [set("a", 1), set("b", 1)]],
    lostLeaders: 1,
  },
  {
    rule: "lostLeaderTouches",
    title: "effects that a leader has evaluated outlast its term, and overwrite a SET",
    clients: [[increment("a", "b")], [set("a", 1)]],
    lostLeaders: 1,
  },
  {
    rule: "databasesAreLocked",
    title: "FLUSHALL deletes one half of MSET",
    clients: [[mset(1, "a", "b")], [flushall("a", "b")]],
  },
  {
    rule: "viewsWait",
    title: "KEYS misses an MSET that has its OK",
    clients: [[mset(1, "a", "b"), keys("a")]],
  },
  {
    rule: "endIsCommitted",
    title: "GET reads committed data and misses an MSET that has its OK",
    clients: [[mset(1, "a", "b"), get("a")]],
  },
  {
    rule: "expiryIsAWrite",
    title: "a client sees that a key has expired, and then a copy of it appears",
    values: { a: 1 },
    clients: [[copy("a", "b")], [expire("a")], [get("a"), get("b")]],
  },
  {
    rule: "expiryIsAWrite",
    title: "MGET sees a key that expired before the SET that it also sees",
    values: { a: 1 },
    clients: [[mgetInTwoRounds("a", "b")], [expire("a")], [get("a"), set("b", 1)]],
  },
  {
    rule: "onlyOlderWait",
    title: "two MSETs wait for each other",
    clients: [[mset(1, "a", "b")], [mset(2, "a", "b")]],
  },
];

const CLIENTS: readonly (readonly Command[])[] = [
  [mset(2, "a", "b")],
  [mget("a", "b")],
  [mgetInTwoRounds("a", "b")],
  [copy("a", "b")],
  [increment("a", "b")],
  [setUnless("a", "b", 3)],
  [setUnless("b", "a", 4)],
  [flushall("a", "b")],
  [expire("a")],
  [get("a"), get("b")],
  [get("b"), get("a")],
  [set("b", 5), set("a", 6)],
  [set("a", 7), set("b", 8)],
];

/** Every choice of `count` clients. */
export function combinations(count: number, from = 0): (readonly Command[])[][] {
  if (count === 0) return [[]];
  return CLIENTS.slice(from).flatMap((client, at) =>
    combinations(count - 1, from + at).map((others) => [client, ...others]),
  );
}
