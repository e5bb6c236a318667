// Says how a key of the source differs from the same key in Basalt.
import { BasaltError } from "../../../base/index";
import type { KeyRecord } from "../../../rdb/index";
import { ReplyError } from "../../../resp/index";
import { deferred, real } from "../changes/deferred-expiry";
import type { FetchedKey } from "../key-scan";
import { count } from "../../texts";
import { summaryOf } from "./value-summary";
import type { ValueSummary } from "./value-summary";

export interface Circumstances {
  readonly nowMs: number;
  /** Times may differ by this much, because the source only tells how long its keys have left. */
  readonly toleranceMs: number;
}

interface LiveKey {
  readonly value: ValueSummary | undefined;
  readonly expiryMs: number;
}

/** Undefined if they are equal. A key that has expired counts as missing, even if a server still has it. */
export function differenceOf(
  inSource: FetchedKey,
  inBasalt: FetchedKey,
  { nowMs, toleranceMs }: Circumstances,
): string | undefined {
  if (inSource instanceof ReplyError) return `the source answers: ${inSource.message}`;
  if (inBasalt instanceof ReplyError) return `Basalt answers: ${inBasalt.message}`;
  try {
    return differenceOfLive(liveKey(inSource, nowMs, false), liveKey(inBasalt, nowMs, true), toleranceMs);
  } catch (error) {
    if (!(error instanceof BasaltError)) throw error;
    return `it cannot be compared. ${error.message}`;
  }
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
  basalt: LiveKey | undefined,
  toleranceMs: number,
): string | undefined {
  if (source === undefined) return basalt === undefined ? undefined : "only Basalt has it";
  const [wanted, found] = [source.value, basalt?.value];
  if (wanted === undefined) return "Basalt does not have its type";
  if (basalt === undefined || found === undefined) return "it is missing in Basalt";
  if (wanted.kind !== found.kind)
    return `it is a ${wanted.kind} in the source, and a ${found.kind} in Basalt`;
  if (wanted.size !== found.size) {
    const measure = wanted.kind === "string" ? "length" : "number of elements";
    return `its ${measure} is ${count(wanted.size)} in the source, and ${count(found.size)} in Basalt`;
  }
  if (wanted.content !== found.content) return "its value differs";
  if (wanted.details !== found.details)
    return wanted.kind === "hash" ? "its fields expire at other times" : "its consumer groups differ";
  if (Math.abs(source.expiryMs - basalt.expiryMs) <= toleranceMs) return undefined;
  return `it expires ${when(source.expiryMs)} in the source, and ${when(basalt.expiryMs)} in Basalt`;
}

function when(expiryMs: number): string {
  return expiryMs === 0 ? "never" : `at ${new Date(expiryMs).toISOString()}`;
}
