// The keys for which all clients contend, and the commands that they send.
//
//   reg:0 … reg:4   SET with unique values, GET, and transactions that read and replace the value
//   cnt:0 … cnt:2   INCR, GET, and transactions that count and read
//   log:0, log:1    APPEND of unique words, GET
//
// Each command touches one key, so the keys can be checked one by one.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import type { Operation } from "../../../sim/checks/history";

export type Request = Pick<Operation, "words" | "transaction">;

const REGISTERS = 5;
const COUNTERS = 3;
const LOGS = 2;

export const CONTENDED_KEYS: readonly string[] = [
  ...names("reg", REGISTERS),
  ...names("cnt", COUNTERS),
  ...names("log", LOGS),
];

/** `value` returns another text at each call. */
export function contendedRequest(random: SeededRandom, value: () => string): Request {
  const key = random.pick(CONTENDED_KEYS);
  if (random.chance(0.5)) return { words: ["GET", key] };
  const inTransaction = random.chance(0.2);
  if (key.startsWith("log")) return { words: ["APPEND", key, value()] };
  if (key.startsWith("cnt")) {
    const count = ["INCR", key];
    return inTransaction ? transactionOf(count, ["GET", key]) : { words: count };
  }
  const write = ["SET", key, value()];
  return inTransaction ? transactionOf(["GET", key], write) : { words: write };
}

function transactionOf(...queued: string[][]): Request {
  return { words: ["EXEC"], transaction: { queued, isAborted: false } };
}

export function keyOf({ words, transaction }: Request): string {
  return transaction?.queued[0]?.[1] ?? words[1] ?? "";
}

function names(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}:${at}`);
}
