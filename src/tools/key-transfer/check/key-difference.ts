// Says how a key of the source differs from the same key in the target.
import { BasaltError } from "../../../base/primitives/index";
import { PAYLOAD_END_BYTES } from "../../../formats/rdb/index";
import type { KeyRecord } from "../../../formats/rdb/index";
import { ReplyError } from "../../../formats/resp/index";
import { deferred, real } from "../changes/deferred-expiry";
import type { FetchedKey } from "../key-scan";
import { Unsupported, formOfSeries } from "../series/series-type";
import { count } from "../../terminal/index";
import type { Direction } from "./direction";
import { summaryOf } from "./value-summary";
import type { ValueSummary } from "./value-summary";

export interface Circumstances {
  readonly direction: Direction;
  readonly nowMs: number;
  /** Times may differ by this much, because one side only tells how long its keys have left. */
  readonly toleranceMs: number;
}

/** By the kind of the value. */
const OTHER_DETAILS: Readonly<Record<string, string>> = {
  hash: "its fields expire at other times",
  stream: "its consumer groups differ",
  "time series": "its options, labels or rules differ",
};

interface LiveKey {
  readonly value: ValueSummary | undefined;
  readonly expiryMs: number;
}

/** Undefined if they are equal. A key that has expired counts as missing, even if a server still has it. */
export function differenceOf(
  inSource: FetchedKey,
  inTarget: FetchedKey,
  circumstances: Circumstances,
): string | undefined {
  const { direction, nowMs } = circumstances;
  if (inSource instanceof Unsupported) return inSource.message;
  if (inSource instanceof ReplyError) return `${direction.source} answers: ${inSource.message}`;
  if (inTarget instanceof ReplyError) return `${direction.target} answers: ${inTarget.message}`;
  if (inSource !== undefined && inTarget !== undefined && isSameBytes(inSource, inTarget)) return undefined;
  try {
    if (inSource !== undefined && formOfSeries(inSource) === "redis")
      return "it is a time series of Redis, which can only be compared with a running server";
    const found = liveKey(inTarget, nowMs, direction.defersTimes);
    return differenceOfLive(liveKey(inSource, nowMs, false), found, circumstances);
  } catch (error) {
    if (!(error instanceof BasaltError)) throw error;
    return `it cannot be compared. ${error.message}`;
  }
}

/** Most strings are, which spares their summaries. The ends of the payloads have the servers' versions. */
function isSameBytes(a: KeyRecord, b: KeyRecord): boolean {
  const valueOf = ({ payload }: KeyRecord): Buffer => payload.subarray(0, -PAYLOAD_END_BYTES);
  return a.expiryMs === b.expiryMs && a.type === b.type && valueOf(a).equals(valueOf(b));
}

function liveKey(key: KeyRecord | undefined, nowMs: number, mayBeDeferred: boolean): LiveKey | undefined {
  if (key === undefined) return undefined;
  const expiryMs = real(mayBeDeferred ? key.expiryMs : deferred(key.expiryMs));
  if (expiryMs !== 0 && expiryMs <= nowMs) return undefined;
  const value = summaryOf(key, nowMs, mayBeDeferred);
  return value?.kind === "hash" && value.size === 0 ? undefined : { value, expiryMs };
}

function differenceOfLive(
  source: LiveKey | undefined,
  target: LiveKey | undefined,
  { direction: names, toleranceMs }: Circumstances,
): string | undefined {
  if (source === undefined) return target === undefined ? undefined : `only ${names.target} has it`;
  const [wanted, found] = [source.value, target?.value];
  if (wanted === undefined) return `${names.target} does not have its type`;
  if (target === undefined || found === undefined) return `it is missing in ${names.target}`;
  if (wanted.kind !== found.kind)
    return `it is a ${wanted.kind} in ${names.source}, and a ${found.kind} in ${names.target}`;
  if (wanted.size !== found.size) {
    const measure = wanted.kind === "string" ? "length" : "number of elements";
    return `its ${measure} is ${count(wanted.size)} in ${names.source}, and ${count(found.size)} in ${names.target}`;
  }
  if (wanted.content !== found.content) return "its value differs";
  if (wanted.details !== found.details) return OTHER_DETAILS[wanted.kind];
  if (Math.abs(source.expiryMs - target.expiryMs) <= toleranceMs) return undefined;
  return `it expires ${when(source.expiryMs)} in ${names.source}, and ${when(target.expiryMs)} in ${names.target}`;
}

function when(expiryMs: number): string {
  return expiryMs === 0 ? "never" : `at ${new Date(expiryMs).toISOString()}`;
}
