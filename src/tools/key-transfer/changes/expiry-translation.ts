// Rewrites the commands that set times to live, so that the times are deferred (deferred-expiry.ts). Older versions of Redis
// also send times that count from now.
import { bytesOf } from "../../../base/primitives/index";
import {
  PAYLOAD_END_BYTES,
  hasFieldExpiries,
  payloadType,
  withFieldExpiries,
} from "../../../formats/rdb/index";
import { isTimeOption, separateList, timeOf, wordAt } from "./command-options";
import type { Command } from "./command-options";
import { deferred, deferredField } from "./deferred-expiry";

/** Commands whose argument is a time, and the option that has the same meaning. */
const EXPIRIES: ReadonlyMap<string, string> = new Map([
  ["PEXPIREAT", "PXAT"],
  ["EXPIREAT", "EXAT"],
  ["PEXPIRE", "PX"],
  ["EXPIRE", "EX"],
]);
/** A server passes SET on only if its condition has held. So these can be left out, together with their arguments. */
const COMPARISONS = new Set(["IFEQ", "IFNE", "IFDEQ", "IFDNE"]);

/** The command with a deferred time for its key. Undefined if it is of another kind. */
export function withKeyDeferred(name: string, words: Command, nowMs: number): Command | undefined {
  const [, key = "", time, value = ""] = words;
  const at = (option: string): string => String(deferred(timeOf(option, time, nowMs)));
  const optionsFrom = (from: number): Command => [
    ...words.slice(0, from),
    ...deferredOptions(words.slice(from), deferred, nowMs),
  ];
  const option = EXPIRIES.get(name);
  if (option !== undefined) return ["PEXPIREAT", key, at(option), ...words.slice(3)];
  switch (name) {
    case "SET":
      return words.length === 3 ? words : optionsFrom(3);
    case "GETEX":
      return optionsFrom(2);
    case "MSETEX":
      return optionsFrom(2 + 2 * Number(key));
    case "SETEX":
    case "PSETEX":
      return ["SET", key, value, "PXAT", at(name === "SETEX" ? "EX" : "PX")];
    case "RESTORE": {
      if (time === "0") return words;
      const options = words.slice(4).filter((word) => word.toUpperCase() !== "ABSTTL");
      const isAbsolute = options.length < words.length - 4;
      return ["RESTORE", key, at(isAbsolute ? "PXAT" : "PX"), value, ...options, "ABSTTL"];
    }
    default:
      return undefined;
  }
}

/**
 * The command with deferred times for the fields of a hash. Undefined if it sets none. Redis 8 takes the options in any order,
 * so they are put into the one that all servers know.
 */
export function withFieldsDeferred(name: string, words: Command, nowMs: number): Command | undefined {
  const key = words[1] ?? "";
  if (name === "RESTORE") return restoreWithFieldsDeferred(words);
  if (name === "HSETEX" || name === "HGETEX") {
    const width = name === "HSETEX" ? 2 : 1;
    const { options, items } = separateList(words, 2, "FIELDS", width);
    return [
      name,
      key,
      ...deferredOptions(options, deferredField, nowMs),
      "FIELDS",
      String(items.length / width),
      ...items,
    ];
  }
  const option = name.startsWith("H") ? EXPIRIES.get(name.slice(1)) : undefined;
  if (option === undefined) return undefined;
  const { options, items } = separateList(words, 2, "FIELDS");
  const time = String(deferredField(timeOf(option, options[0], nowMs)));
  return ["HPEXPIREAT", key, time, ...options.slice(1), "FIELDS", String(items.length), ...items];
}

function restoreWithFieldsDeferred(words: Command): Command | undefined {
  const payload = bytesOf(words[3] ?? "");
  if (payload.length <= PAYLOAD_END_BYTES || !hasFieldExpiries(payloadType(payload, 0, payload.length)))
    return undefined;
  const changed = withFieldExpiries(payload, deferredField).payload.toString("latin1");
  return [...words.slice(0, 3), changed, ...words.slice(4)];
}

function deferredOptions(options: Command, defer: (ms: number) => number, nowMs: number): Command {
  const kept: string[] = [];
  for (let at = 0; at < options.length; at++) {
    const option = wordAt(options, at);
    if (isTimeOption(option)) kept.push("PXAT", String(defer(timeOf(option, options[++at], nowMs))));
    else if (COMPARISONS.has(option)) at++;
    else kept.push(options[at]!);
  }
  return kept;
}
