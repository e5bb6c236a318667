// The part of the sequential specification that concerns sets and sorted sets. Like the rest, it was written from
// Redis's documentation and shares no code with src/. Scores are whole numbers.
import { NIL, WRONG_TYPE, array, integer } from "./replies";
import type { Draft, NamedElements, Value } from "./state";

type Fields = Map<string, string>;
type Type = "set" | "zset";

const TYPE_BY_INITIAL: Readonly<Record<string, Type>> = { S: "set", Z: "zset" };
const RUN = { set: runOnSet, zset: runOnSortedSet } as const;

/** Runs a command on a set or a sorted set. All words but data are upper case. */
export function runOnCollection(draft: Draft, words: readonly string[]): string {
  const [name, key] = words as [string, string];
  const type = TYPE_BY_INITIAL[name[0]!];
  if (type === undefined) throw new Error(`the model knows no command ${name}`);
  if (name === "ZUNIONSTORE") return unite(draft, "zset", key, words.slice(3));
  if (name === "SUNIONSTORE") return unite(draft, "set", key, words.slice(2));
  if (name === "SMOVE") return move(draft, words);
  const old = draft.get(key);
  if (old !== undefined && old.type !== type) return WRONG_TYPE;
  const fields: Fields = new Map(fieldsOf(old));
  const reply = RUN[type](fields, words);
  if (hasChanged(fieldsOf(old), fields)) store(draft, key, { type, fields, expiryMs: old?.expiryMs ?? 0 });
  return reply;
}

function fieldsOf(value: ReturnType<Draft["get"]>): ReadonlyMap<string, string> {
  return value !== undefined && "fields" in value ? value.fields : new Map<string, string>();
}

function hasChanged(before: ReadonlyMap<string, string>, after: Fields): boolean {
  return before.size !== after.size || [...after].some(([name, value]) => before.get(name) !== value);
}

/** A collection without elements does not exist. */
function store(draft: Draft, key: string, value: NamedElements): void {
  if (value.fields.size > 0) draft.set(key, value);
  else if (draft.get(key) !== undefined) draft.remove(key);
}

function removeAll(fields: Fields, names: readonly string[]): string {
  return integer(names.filter((name) => fields.delete(name)).length);
}

/** Stores the union of several values under `to`. The scores of a member are added. In a plain set, each is 1. */
function unite(draft: Draft, type: "set" | "zset", to: string, keys: readonly string[]): string {
  const fits = (source: Value): boolean => source.type === type || (type === "zset" && source.type === "set");
  const fields: Fields = new Map();
  for (const key of keys) {
    const source = draft.get(key);
    // The later keys are not read, so they stay even if they have expired.
    if (source !== undefined && !fits(source)) return WRONG_TYPE;
    for (const [member, score] of fieldsOf(source)) {
      const sum = Number(fields.get(member) ?? 0) + Number(source?.type === "set" ? 1 : score);
      fields.set(member, type === "set" ? "" : scoreText(sum));
    }
  }
  store(draft, to, { type, fields, expiryMs: 0 });
  return integer(fields.size);
}

// ── Sets ──────────────────────────────────────────────────────────────────────────────────────────────────────────────

function runOnSet(fields: Fields, [name, , ...rest]: readonly string[]): string {
  const before = fields.size;
  switch (name) {
    case "SADD":
      for (const member of rest) fields.set(member, "");
      return integer(fields.size - before);
    case "SREM":
      return removeAll(fields, rest);
    case "SCARD":
      return integer(fields.size);
    case "SISMEMBER":
      return integer(fields.has(rest[0]!) ? 1 : 0);
    case "SMEMBERS":
      return array([...fields.keys()].sort());
    default:
      throw new Error(`the model knows no command ${name}`);
  }
}

/** SMOVE source destination member */
function move(draft: Draft, [, from, to, member]: readonly string[]): string {
  const [source, target] = [draft.get(from!), draft.get(to!)];
  if (source === undefined) return integer(0);
  if (source.type !== "set" || (target !== undefined && target.type !== "set")) return WRONG_TYPE;
  const left = new Map(source.fields);
  if (!left.delete(member!)) return integer(0);
  if (from === to) return integer(1);
  store(draft, from!, { ...source, fields: left });
  // Then the target does not change, and clients that watch it are not disturbed.
  if (target !== undefined && fieldsOf(target).has(member!)) return integer(1);
  const fields = new Map(target?.fields).set(member!, "");
  store(draft, to!, { type: "set", fields, expiryMs: target?.expiryMs ?? 0 });
  return integer(1);
}

// ── Sorted sets ─────────────────────────────────────────────────────────────────────────────────────────────────────────

/** Repeated unions make huge scores. Redis 7.4 writes all digits up to 2^62, and above that at most seven trailing zeros. */
export function scoreText(score: number): string {
  if (Math.abs(score) <= 2 ** 62) return String(BigInt(score));
  const rounded = score.toLocaleString("en", { useGrouping: false });
  return /0{8}$/.test(rounded) ? score.toExponential() : rounded;
}

/** All members with their scores, in order. */
function ranked(fields: ReadonlyMap<string, string>): [member: string, score: string][] {
  return [...fields].sort(([one, a], [other, b]) => Number(a) - Number(b) || (one < other ? -1 : 1));
}

function runOnSortedSet(fields: Fields, words: readonly string[]): string {
  const [name, , ...rest] = words as [string, string, ...string[]];
  const [first, second] = rest as [string, string];
  switch (name) {
    case "ZADD":
      return add(fields, rest);
    case "ZINCRBY": {
      const score = scoreText(Number(fields.get(second) ?? 0) + Number(first));
      fields.set(second, score);
      return score;
    }
    case "ZREM":
      return removeAll(fields, rest);
    case "ZSCORE":
      return fields.get(first) ?? NIL;
    case "ZCARD":
      return integer(fields.size);
    case "ZRANK": {
      const rank = ranked(fields).findIndex(([member]) => member === first);
      return rank < 0 ? NIL : integer(rank);
    }
    case "ZRANGE":
      return array(ranked(fields).flat());
    case "ZPOPMIN":
    case "ZPOPMAX": {
      const order = name === "ZPOPMIN" ? ranked(fields) : ranked(fields).reverse();
      const popped = order.slice(0, Number(first));
      for (const [member] of popped) fields.delete(member);
      return array(popped.flat());
    }
    case "ZREMRANGEBYRANK": {
      const removed = ranked(fields).slice(Number(first), Number(second) + 1);
      return removeAll(
        fields,
        removed.map(([member]) => member),
      );
    }
    default:
      throw new Error(`the model knows no command ${name}`);
  }
}

/** ZADD key [NX | XX | GT | LT] [CH] score member … */
function add(fields: Fields, rest: readonly string[]): string {
  const start = rest.findIndex((word) => /^-?[0-9]+$/.test(word));
  const has = (option: string): boolean => rest.slice(0, start).includes(option);
  let added = 0;
  let changed = 0;
  for (let at = start; at < rest.length; at += 2) {
    const [score, member] = [rest[at]!, rest[at + 1]!];
    const old = fields.get(member);
    if (old === undefined ? has("XX") : has("NX") || score === old) continue;
    if (old !== undefined && has("GT") && Number(score) < Number(old)) continue;
    if (old !== undefined && has("LT") && Number(score) > Number(old)) continue;
    fields.set(member, score);
    if (old === undefined) added++;
    else changed++;
  }
  return integer(has("CH") ? added + changed : added);
}
