// Decides whether two replies to the same command are equal. Normally every byte and every type must be the same. If
// the order or the moment decides, a rule in the table below says how to compare. Each rule names the accepted
// difference that allows it.
import type { ByteString } from "../../src/base/primitives/index";
import { TypedReply, floatOf, formatFloat, formatSeventeenDigits } from "../../src/formats/resp/index";
import { IS_CLUSTER } from "../support/cluster/tested-server";
import { ABSOLUTE_FROM_SECONDS } from "./command-maker";
import {
  countsTheSame,
  describesTheSame,
  documentsTheSame,
  listsTheSame,
  sameOptions,
} from "./introspection-replies";
import { withoutTimes } from "./stream-replies";
import { inSharedWords } from "./older-words";
import { fieldsOf, isError, itemsOf, render } from "./typed-client";

export interface Rule {
  /** An id of differences.json. */
  readonly difference: string;
  readonly applies: (name: string, subcommand: string) => boolean;
  readonly same: (redis: TypedReply, basalt: TypedReply) => boolean;
}

/** Times to live may differ by this much. Two different ones are far further apart, and no command takes this long. */
const TIME_TOLERANCE_SECONDS = 60;

const WRITES_DOUBLES = /^(B?Z|EVAL|FCALL)/i;

const named =
  (...names: string[]) =>
  (name: string): boolean =>
    names.includes(name);
const subcommand =
  (container: string, ...names: string[]) =>
  (name: string, second: string): boolean =>
    name === container && names.includes(second);

/** Errors are never normalised. Two errors are equal only if their texts are. */
export const RULES: readonly Rule[] = [
  {
    // Redis counts the current references to its object, including those from a transaction's queue. A small number
    // that Redis has computed is not always a shared object.
    difference: "object-history",
    applies: subcommand("OBJECT", "REFCOUNT"),
    same: (a, b) =>
      a.type === b.type && Number(a.value) < 10 && (Number(b.value) < 10 || b.value === 0x7fff_ffff),
  },
  {
    difference: "unordered",
    applies: subcommand("FUNCTION", "LIST"),
    same: (a, b) => librariesOf(a) === librariesOf(b),
  },
  {
    difference: "unordered",
    applies: named("KEYS", "HKEYS", "HVALS", "SMEMBERS", "SINTER", "SUNION", "SDIFF", "SPOP"),
    same: (a, b) => sorted(a) === sorted(b),
  },
  { difference: "unordered", applies: named("HGETALL"), same: (a, b) => pairsOf(a) === pairsOf(b) },
  {
    difference: "time-passes",
    applies: named("TTL"),
    same: (a, b) => timesAgree(a, b, TIME_TOLERANCE_SECONDS),
  },
  {
    difference: "time-passes",
    applies: named("PTTL"),
    same: (a, b) => timesAgree(a, b, TIME_TOLERANCE_SECONDS * 1000),
  },
  {
    difference: "time-passes",
    applies: named("EXPIRETIME"),
    same: (a, b) => expiriesAgree(a, b, 1),
  },
  {
    difference: "time-passes",
    applies: named("PEXPIRETIME"),
    same: (a, b) => expiriesAgree(a, b, 1000),
  },
  {
    difference: "idle-consumers",
    applies: (name, subcommand) => name === "XGROUP" && subcommand === "CREATECONSUMER",
    same: (redis, basalt) => render(redis) === render(basalt) || (redis.value === 1 && basalt.value === 0),
  },
  {
    difference: "time-passes",
    applies: (name) => name.startsWith("X"),
    same: (a, b) => withoutTimes(a) === withoutTimes(b),
  },
  { difference: "random-key", applies: named("RANDOMKEY"), same: bothOrNone },
  {
    difference: "stored-distances",
    applies: (name, second) => name.startsWith("Z") && second === "DISTANCES",
    same: distancesAgree,
  },
  {
    difference: "random-element",
    applies: named("HRANDFIELD", "SRANDMEMBER", "ZRANDMEMBER"),
    same: sameShape,
  },
  { difference: "negative-zero", applies: (name) => /^B?Z/.test(name), same: zerosAgree },
  { difference: "dump-encoding", applies: named("DUMP"), same: bothOrNone },
  { difference: "memory-usage", applies: subcommand("MEMORY", "USAGE"), same: bothOrNone },
  { difference: "object-history", applies: subcommand("OBJECT", "ENCODING"), same: encodingsAgree },
  { difference: "client-id", applies: subcommand("CLIENT", "ID"), same: sameType },
  { difference: "hello-version", applies: named("HELLO"), same: (a, b) => helloOf(a) === helloOf(b) },
  { difference: "info-figures", applies: named("INFO"), same: sameType },
  { difference: "config-options", applies: subcommand("CONFIG", "GET"), same: sameOptions },
  {
    difference: "client-setinfo",
    applies: subcommand("CLIENT", "SETINFO"),
    same: (_, b) => render(b) === '+"OK"',
  },
  { difference: "help-texts", applies: (_, second) => second === "HELP", same: sameType },
  { difference: "fewer-commands", applies: subcommand("COMMAND", "COUNT"), same: countsTheSame },
  { difference: "command-docs-texts", applies: subcommand("COMMAND", "DOCS"), same: documentsTheSame },
  {
    difference: "observations",
    applies: named("SLOWLOG", "LATENCY", "MEMORY", "TIME", "LASTSAVE"),
    same: sameType,
  },
  ...(IS_CLUSTER ? [{ difference: "observations", applies: named("WAIT", "ROLE"), same: sameType }] : []),
  { difference: "observations", applies: named("ROLE"), same: (a, b) => roleOf(a) === roleOf(b) },
  { difference: "lolwut", applies: named("LOLWUT"), same: sameType },
  { difference: "fewer-commands", applies: subcommand("COMMAND", "LIST"), same: listsTheSame },
  { difference: "fewer-subcommands", applies: subcommand("COMMAND", "INFO", ""), same: describesTheSame },
];

/** The rule by which the replies of a command are compared, if it has one. */
export function ruleFor(words: readonly ByteString[]): Rule | undefined {
  const name = (words[0] ?? "").toUpperCase();
  const second = (words[1] ?? "").toUpperCase();
  return RULES.find((rule) => rule.applies(name, second));
}

export function isSame(words: readonly ByteString[], redis: TypedReply, basalt: TypedReply): boolean {
  if (render(redis) === render(basalt)) return true;
  if (WRITES_DOUBLES.test(words[0] ?? "")) redis = withShortestNumbers(redis, basalt);
  if (inSharedWords(render(redis)) === inSharedWords(render(basalt))) return true;
  const rule = ruleFor(words);
  if (rule === undefined) return false;
  if (rule.difference !== "client-setinfo" && (isError(redis) || isError(basalt))) return false;
  return rule.same(redis, basalt);
}

/**
 * The difference "shortest-numbers": where Redis has 17 digits and Basalt the shortest text of the same double, this takes Basalt's text.
 * Redis 7.0 writes all doubles so. Only a run against Redis 7.4 checks their form.
 */
export function withShortestNumbers(redis: TypedReply, basalt: TypedReply | undefined): TypedReply {
  if (basalt?.type !== redis.type) return redis;
  if (Array.isArray(redis.value) && Array.isArray(basalt.value))
    return new TypedReply(
      redis.type,
      itemsOf(redis).map((item, at) => withShortestNumbers(item, itemsOf(basalt)[at])),
    );
  const value = typeof redis.value === "string" ? floatOf(redis.value) : undefined;
  const isSameDouble = value !== undefined && redis.value === formatSeventeenDigits(value);
  return isSameDouble && basalt.value === formatFloat(value) ? basalt : redis;
}

/** Compares the replies to EXEC: each queued command by its own rule. */
export function isSameTransaction(
  queued: readonly (readonly ByteString[])[],
  redis: TypedReply,
  basalt: TypedReply,
  isSameReply = isSame,
): boolean {
  if (render(redis) === render(basalt)) return true;
  if (!Array.isArray(redis.value) || !Array.isArray(basalt.value) || redis.type !== basalt.type) return false;
  const [theirs, mine] = [itemsOf(redis), itemsOf(basalt)];
  return (
    theirs.length === queued.length &&
    mine.length === queued.length &&
    queued.every((words, i) => isSameReply(words, theirs[i]!, mine[i]!))
  );
}

function sameType(redis: TypedReply, basalt: TypedReply): boolean {
  return redis.type === basalt.type;
}

/** The types of all items, without their values. */
function shapeOf(reply: TypedReply): string {
  if (reply.value === null) return `${reply.type} null`;
  return Array.isArray(reply.value) ? `${reply.type}(${itemsOf(reply).map(shapeOf).join(" ")})` : reply.type;
}

/** Both replies have a value, or neither has one. */
function bothOrNone(redis: TypedReply, basalt: TypedReply): boolean {
  return redis.type === basalt.type && (redis.value === null) === (basalt.value === null);
}

/** The replies are equal if -0 equals 0. */
function zerosAgree(redis: TypedReply, basalt: TypedReply): boolean {
  const unsigned = (reply: TypedReply): string =>
    render(reply).replaceAll('$"-0"', '$"0"').replaceAll(",-0", ",0");
  return unsigned(redis) === unsigned(basalt);
}

/** The replies have the same members, and scores that only differ in their last digits. */
function distancesAgree(redis: TypedReply, basalt: TypedReply): boolean {
  const [theirs, mine] = [redis.value, basalt.value];
  if (Array.isArray(theirs) && Array.isArray(mine)) {
    return (
      theirs.length === mine.length &&
      theirs.every((item, i) => distancesAgree(item as TypedReply, mine[i] as TypedReply))
    );
  }
  const [a, b] = [Number(theirs), Number(mine)];
  return redis.type === basalt.type && (theirs === mine || Math.abs(a - b) <= 1e-12 * a + 1e-7);
}

/** Both replies have a value, or as many items. */
function sameShape(redis: TypedReply, basalt: TypedReply): boolean {
  return shapeOf(redis) === shapeOf(basalt);
}

/** Redis shows how the value was stored at some time. Basalt shows how it would be stored now. */
function encodingsAgree(redis: TypedReply, basalt: TypedReply): boolean {
  const [was, is] = [redis.value, basalt.value];
  if (redis.type !== basalt.type) return false;
  if (was === "hashtable" || was === "skiplist" || was === "quicklist")
    return is === "listpack" || is === "intset";
  // After APPEND and similar commands, a string stays raw. After INCRBYFLOAT, a whole number stays a text.
  return is === "int" ? was === "raw" || was === "embstr" : was === "raw" && is === "embstr";
}

function sorted(reply: TypedReply): string {
  return [reply.type, ...itemsOf(reply).map(render).sort()].join(" ");
}

/** Alternating keys and values, as sorted lines. */
function linesOf(reply: TypedReply): string[] {
  const items = itemsOf(reply);
  const lines: string[] = [];
  for (let i = 0; i < items.length; i += 2) lines.push(`${render(items[i]!)} ${render(items[i + 1]!)}`);
  return lines.sort();
}

function pairsOf(reply: TypedReply): string {
  return [reply.type, ...linesOf(reply)].join(" ");
}

function timesAgree(redis: TypedReply, basalt: TypedReply, tolerance: number): boolean {
  const [a, b] = [redis.value, basalt.value];
  if (typeof a !== "number" || typeof b !== "number" || redis.type !== basalt.type) return false;
  return a >= 0 && b >= 0 && Math.abs(a - b) <= tolerance;
}

/** Only a time that was given as a relative one may differ. */
function expiriesAgree(redis: TypedReply, basalt: TypedReply, unitsPerSecond: number): boolean {
  const isRelative = Number(redis.value) < ABSOLUTE_FROM_SECONDS * unitsPerSecond;
  return isRelative && timesAgree(redis, basalt, TIME_TOLERANCE_SECONDS * unitsPerSecond);
}

function helloOf(reply: TypedReply): string {
  const volatileFields = /^\$"(version|id|modules)" /;
  return [reply.type, ...linesOf(reply).map((line) => volatileFields.exec(line)?.[0] ?? line)].join(" ");
}

/** Everything but the offset, which counts each server's own bytes. */
function roleOf(reply: TypedReply): string {
  return itemsOf(reply)
    .filter((_, at) => at !== 1)
    .map(render)
    .join(" ");
}

/** FUNCTION LIST: only the order of the libraries, and of the functions in each, may differ. */
function librariesOf(reply: TypedReply): string {
  const libraries = itemsOf(reply).map((library) => {
    const fields = [...fieldsOf(library)].map(
      ([name, value]) => `${name} ${name === "functions" ? sorted(value) : render(value)}`,
    );
    return `${library.type}(${fields.join(" ")})`;
  });
  return [reply.type, ...libraries.sort()].join(" ");
}
