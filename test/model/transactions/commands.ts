// The commands of the order model, and the check that a history of them is strictly serializable.
//
// There are three keys, a, b and c, each in a group of its own. A value is a number; 0 means that the key does not exist.

export type Key = "a" | "b" | "c";
export type Values = Readonly<Record<Key, number>>;

/**
 * How a command runs:
 *
 * - `alone`: on one key, in one step.
 * - `split`: a transaction whose parts need no data from one another.
 * - `joined`: a transaction that reads and watches keys first, and prepares its effects then.
 * - `reading`: reads and watches all keys, then asks every group whether its key is untouched.
 * - `view`: reads one key from a snapshot, which knows nothing of locks by itself.
 * - `expiry`: no client's command. A key's time to live ends.
 * - `flush`: a split transaction on whole databases, which finds its keys by itself.
 */
export type Way = "alone" | "split" | "joined" | "reading" | "view" | "expiry" | "flush";

export interface Command {
  readonly text: string;
  readonly way: Way;
  readonly reads: readonly Key[];
  readonly writes: readonly Key[];
  /** The new value of a key in `writes`. */
  value(key: Key, seen: Partial<Values>): number;
}

const NOTHING = (): number => 0;

const command = (text: string, way: Way, reads: Key[], writes: Key[], value: Command["value"]): Command => ({
  text,
  way,
  reads,
  writes,
  value,
});

export const set = (key: Key, value: number): Command =>
  command(`SET ${key} ${value}`, "alone", [], [key], () => value);
export const get = (key: Key): Command => command(`GET ${key}`, "alone", [key], [], NOTHING);
export const keys = (key: Key): Command => command(`KEYS ${key}`, "view", [key], [], NOTHING);
export const expire = (key: Key): Command => command(`${key} expires`, "expiry", [], [key], NOTHING);
export const mset = (value: number, ...keys: Key[]): Command =>
  command(`MSET ${keys.join(" ")} = ${value}`, "split", [], keys, () => value);
export const mget = (...keys: Key[]): Command =>
  command(`MGET ${keys.join(" ")}`, "split", keys, [], NOTHING);
export const mgetInTwoRounds = (...keys: Key[]): Command =>
  command(`MGET ${keys.join(" ")} in two rounds`, "reading", keys, [], NOTHING);
export const flushall = (...keys: Key[]): Command => command("FLUSHALL", "flush", [], keys, NOTHING);
/** Like SUNIONSTORE: `to` gets the value of `from`. */
export const copy = (from: Key, to: Key): Command =>
  command(`COPY ${from} ${to}`, "joined", [from], [to], (_, seen) => seen[from]!);
/** Like a script: writes `to` only if `from` does not exist. */
export const setUnless = (from: Key, to: Key, value: number): Command =>
  command(`SET ${to} ${value} UNLESS ${from}`, "joined", [from, to], [to], (_, seen) =>
    seen[from] === 0 ? value : seen[to]!,
  );

/** Like MULTI with an INCR of each key. Each leader evaluates its part, watches its key, and keeps the effects until the prepare. */
export const increment = (...keys: Key[]): Command =>
  command(`INCR ${keys.join(" ")}`, "joined", keys, keys, (key, seen) => seen[key]! + 10);

export interface HistoryEntry {
  readonly command: Command;
  readonly seen: Partial<Values>;
  /** The commands that had their replies when this one began. */
  readonly after: readonly number[];
}

/** Whether one order of the commands explains all replies and the final values, and agrees with real time. */
export function isStrictlySerializable(
  history: readonly HistoryEntry[],
  initial: Values,
  final: Values,
): boolean {
  const place = (done: readonly number[], values: Values): boolean => {
    if (done.length === history.length) return JSON.stringify(values) === JSON.stringify(final);
    return history.some(({ command, seen, after }, at) => {
      if (done.includes(at) || !after.every((earlier) => done.includes(earlier))) return false;
      if (command.reads.some((key) => seen[key] !== values[key])) return false;
      const written = Object.fromEntries(command.writes.map((key) => [key, command.value(key, seen)]));
      return place([...done, at], { ...values, ...written });
    });
  };
  return place([], initial);
}
