// The part of the sequential specification that concerns hashes. Like the rest, it was written from Redis's documentation and shares no
// code with src/. Times are given in milliseconds from now.
import { NIL, WRONG_TYPE, array, integer } from "./replies";
import type { Draft } from "./state";

class Hash {
  constructor(
    readonly fields: Map<string, string>,
    readonly times: Map<string, number>,
    readonly nowMs: number,
  ) {}

  /** Returns whether the field is new. */
  put(name: string, value: string, time: number | undefined): boolean {
    const isNew = !this.fields.has(name);
    this.fields.set(name, value);
    this.expire(name, time);
    return isNew;
  }

  /** Undefined: the field stays for ever. */
  expire(name: string, time: number | undefined): void {
    if (time === undefined) this.times.delete(name);
    else if (time <= this.nowMs) this.remove(name);
    else this.times.set(name, time);
  }

  remove(name: string): boolean {
    this.times.delete(name);
    return this.fields.delete(name);
  }
}

/** Undefined for other commands. All words but data are upper case. */
export function runOnHash(draft: Draft, [name, key, ...rest]: readonly string[]): string | undefined {
  if (!name!.startsWith("H")) return undefined;
  const old = draft.getFields(key!);
  if (old !== undefined && old.type !== "hash") return WRONG_TYPE;
  const hash = new Hash(new Map(old?.fields), new Map(old?.times), draft.nowMs);
  const reply = rest.includes("FIELDS") ? runWithTimes(hash, name!, rest) : run(hash, name!, rest);
  const { fields, times } = hash;
  const isChanged =
    fields.size !== (old?.fields.size ?? 0) ||
    [...fields].some(
      ([field, value]) => value !== old?.fields.get(field) || times.get(field) !== old.times?.get(field),
    );
  if (isChanged && fields.size > 0)
    draft.set(key!, { type: "hash", fields, times, expiryMs: old?.expiryMs ?? 0 });
  else if (isChanged && old !== undefined) draft.remove(key!);
  return reply;
}

function pairsOf(words: readonly string[]): (readonly [string, string])[] {
  return words.flatMap((word, at) => (at % 2 === 0 ? [[word, words[at + 1]!] as const] : []));
}

function run(hash: Hash, name: string, rest: readonly string[]): string {
  const { fields } = hash;
  const [first, second] = rest as [string, string];
  switch (name) {
    case "HGET":
      return fields.get(first) ?? NIL;
    case "HGETALL":
      return array([...fields].map(([field, value]) => `${field}=${value}`).sort());
    case "HLEN":
      return integer(fields.size);
    case "HSET":
      return integer(pairsOf(rest).filter(([field, value]) => hash.put(field, value, undefined)).length);
    case "HSETNX":
      return integer(!fields.has(first) && hash.put(first, second, undefined) ? 1 : 0);
    case "HDEL":
      return integer(rest.filter((field) => hash.remove(field)).length);
    default:
      throw new Error(`the model knows no command ${name}`);
  }
}

/** The commands of the form: name key option … FIELDS count field … */
function runWithTimes(hash: Hash, name: string, rest: readonly string[]): string {
  const { fields, times, nowMs } = hash;
  const options = rest.slice(0, rest.indexOf("FIELDS"));
  const named = rest.slice(options.length + 2);
  const given = options.find((word) => /^[0-9]+$/.test(word));
  const time = given === undefined ? undefined : nowMs + Number(given);
  const each = (absent: string, answer: (field: string, value: string) => string | number): string =>
    array(named.map((field) => (fields.has(field) ? String(answer(field, fields.get(field)!)) : absent)));
  switch (name) {
    case "HPTTL":
      return each("-2", (field) => (times.has(field) ? times.get(field)! - nowMs : -1));
    case "HPEXPIRE":
      return each("-2", (field) => {
        const old = times.get(field) ?? Infinity;
        if ((options.includes("GT") && time! <= old) || (options.includes("LT") && time! >= old)) return 0;
        hash.expire(field, time);
        return time! > nowMs ? 1 : 2;
      });
    case "HPERSIST":
      return each("-2", (field) => {
        const had = times.has(field);
        hash.expire(field, undefined);
        return had ? 1 : -1;
      });
    case "HGETEX":
    case "HGETDEL":
      return each(NIL, (field, value) => {
        hash.expire(field, name === "HGETDEL" ? nowMs : time);
        return value;
      });
    case "HSETEX": {
      const pairs = pairsOf(named);
      if (options.includes("FNX") && pairs.some(([field]) => fields.has(field))) return integer(0);
      for (const [field, value] of pairs)
        hash.put(field, value, options.includes("KEEPTTL") ? times.get(field) : time);
      return integer(1);
    }
    default:
      throw new Error(`the model knows no command ${name}`);
  }
}
