// HOTKEYS starts and stops the search for the busiest keys (accounting/hot-keys.ts), and shows its results.
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import type { HotKeyOptions, HotKeyReport } from "../../accounting/hot-keys";
import { ERR_SYNTAX } from "../../errors";
import { local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { container } from "../introspection/containers";
import { writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import { onAllCores, sumOf } from "./all-cores";
import type { AllCoresContext } from "./all-cores";

const SLOTS = 16_384;

/** The highest value of each option, and the error for a wrong one. */
const NUMBERS = {
  COUNT: [64, "ERR COUNT must be between 1 and 64"],
  DURATION: [1_000_000, "ERR DURATION must be between 1 and 1000000"],
  SAMPLE: [2 ** 31 - 1, "ERR SAMPLE ratio must be positive"],
} as const;

/** The options of HOTKEYS START, or the error to reply with. */
function optionsOf(args: Arguments, isClusterMode: boolean): HotKeyOptions | string {
  if (args.count < 4 || !args.isWord(2, "METRICS")) return "ERR METRICS parameter is required";
  const length = args.safeInteger(3) ?? 0;
  if (length < 1 || length > 2) return "ERR METRICS count must be > 0 and <= 2";
  if (4 + length > args.count) return "ERR METRICS count does not match number of metric types provided";
  const metrics = Array.from({ length }, (_, at) => ["CPU", "NET"].find((word) => args.isWord(4 + at, word)));
  if (metrics.every((word) => word === undefined))
    return "ERR METRICS no valid metrics passed. Supported: CPU|NET";
  if (metrics[0] === metrics[1]) return `ERR METRICS ${metrics[0]} defined more than once!`;
  const numbers = { COUNT: 10, DURATION: 0, SAMPLE: 1 };
  let slots: readonly number[] = [];
  for (let at = 4 + length; at < args.count; at += 2) {
    if (at + 1 === args.count) return ERR_SYNTAX;
    const value = args.safeInteger(at + 1) ?? 0;
    const word = (["COUNT", "DURATION", "SAMPLE"] as const).find((each) => args.isWord(at, each));
    if (word !== undefined) {
      if (value < 1 || value > NUMBERS[word][0]) return NUMBERS[word][1];
      numbers[word] = value;
      continue;
    }
    if (!args.isWord(at, "SLOTS") || slots.length > 0) return ERR_SYNTAX;
    if (!isClusterMode) return "ERR SLOTS parameter cannot be used in non-cluster mode";
    if (value < 1 || value > SLOTS || at + 2 + value > args.count) return ERR_SYNTAX;
    slots = Array.from({ length: value }, (_, i) => args.safeInteger(at + 2 + i) ?? -1).sort((a, b) => a - b);
    if (slots[0]! < 0 || slots.at(-1)! >= SLOTS) return "ERR Invalid or out of range slot";
    at += value;
  }
  const [byTime, byBytes] = [metrics.includes("CPU"), metrics.includes("NET")];
  return {
    byTime,
    byBytes,
    count: numbers.COUNT,
    durationMs: numbers.DURATION * 1000,
    sampleRatio: numbers.SAMPLE,
    slots,
  };
}

function start(context: AllCoresContext): void | Steps {
  const { args, reply, server } = context;
  const options = optionsOf(args, server.settings.clusterMode);
  if (typeof options === "string") return reply.error(options);
  return onAllCores(context, "startHotKeys", options, (wereActive) =>
    wereActive.includes(true) ? reply.error("ERR hotkey tracking session already in progress") : reply.ok(),
  );
}

function stop(context: AllCoresContext): void | Steps {
  const { reply } = context;
  return onAllCores(context, "stopHotKeys", undefined, (wereActive) =>
    wereActive.includes(true) ? reply.ok() : reply.null(),
  );
}

function reset(context: AllCoresContext): void | Steps {
  const { reply } = context;
  return onAllCores(context, "resetHotKeys", undefined, (wereActive) =>
    wereActive.includes(true)
      ? reply.error("ERR hotkey tracking session in progress, stop tracking first")
      : reply.ok(),
  );
}

function get(context: AllCoresContext): void | Steps {
  return onAllCores(context, "hotKeys", undefined, (results) => {
    const reports = results.filter((report) => report !== null);
    if (reports.length === 0) context.reply.null();
    else writeReply(context.reply, [fieldsOf(reports)]);
  });
}

/** Adds up the reports of all cores. */
function fieldsOf(reports: readonly HotKeyReport[]): Record<string, NestedReply> {
  const { options, startedMs, elapsedMs } = reports[0]!;
  const total = (of: (report: HotKeyReport) => number): number => Math.round(sumOf(reports.map(of)));
  const ranking = (name: "byTime" | "byBytes"): NestedReply => {
    const costs = new Map<ByteString, number>();
    for (const [key, cost] of reports.flatMap((report) => report[name]))
      costs.set(key, (costs.get(key) ?? 0) + cost);
    return [...costs]
      .sort((a, b) => b[1] - a[1])
      .slice(0, options.count)
      .flatMap(([key, cost]) => [key, Math.ceil(cost)]);
  };
  const hasSlots = options.slots.length > 0;
  const isSampled = hasSlots && options.sampleRatio > 1;
  return {
    "tracking-active": Number(reports.some(({ isActive }) => isActive)),
    "sample-ratio": options.sampleRatio,
    "selected-slots": hasSlots ? rangesOf(options.slots) : [[0, SLOTS - 1]],
    ...(isSampled && { "sampled-commands-selected-slots-us": total(({ costs }) => costs.sampled.us) }),
    ...(hasSlots && { "all-commands-selected-slots-us": total(({ costs }) => costs.selected.us) }),
    "all-commands-all-slots-us": total(({ costs }) => costs.all.us),
    ...(isSampled && {
      "net-bytes-sampled-commands-selected-slots": total(({ costs }) => costs.sampled.bytes),
    }),
    ...(hasSlots && { "net-bytes-all-commands-selected-slots": total(({ costs }) => costs.selected.bytes) }),
    "net-bytes-all-commands-all-slots": total(({ costs }) => costs.all.bytes),
    "collection-start-time-unix-ms": Math.floor(startedMs),
    "collection-duration-ms": Math.floor(elapsedMs),
    ...(options.byTime && {
      "total-cpu-time-user-ms": total(({ cpuUs }) => cpuUs.user / 1000),
      "total-cpu-time-sys-ms": total(({ cpuUs }) => cpuUs.system / 1000),
    }),
    ...(options.byBytes && { "total-net-bytes": total(({ costs }) => costs.all.bytes) }),
    ...(options.byTime && { "by-cpu-time-us": ranking("byTime") }),
    ...(options.byBytes && { "by-net-bytes": ranking("byBytes") }),
  };
}

/** A slot alone, or the first and the last one of a run. */
function rangesOf(slots: readonly number[]): number[][] {
  const ranges: number[][] = [];
  for (const slot of new Set(slots)) {
    const range = ranges.at(-1);
    if (range?.at(-1) === slot - 1) range[1] = slot;
    else ranges.push([slot]);
  }
  return ranges;
}

const FLAGS = ["admin", "noscript"] as const;
const ONE_NODE = { tips: ["request_policy:special"] } as const;

export const HOTKEYS: Row<AllCoresContext> = container("hotkeys", [
  local("start", -2, FLAGS, start, ONE_NODE),
  local("stop", 2, FLAGS, stop, ONE_NODE),
  local("get", 2, FLAGS, get, {
    tips: ["nondeterministic_output", "request_policy:special", "response_policy:special"],
  }),
  local("reset", 2, FLAGS, reset, ONE_NODE),
]);
