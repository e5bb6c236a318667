// Reads the options of commands that a server has already accepted. So their syntax is known to be right.
import type { ByteString } from "../../../base/primitives/index";

export type Command = readonly ByteString[];

/** The options that name a time, with their unit and whether it counts from now. */
const TIMES: ReadonlyMap<string, { readonly unitMs: number; readonly isRelative: boolean }> = new Map([
  ["PXAT", { unitMs: 1, isRelative: false }],
  ["EXAT", { unitMs: 1000, isRelative: false }],
  ["PX", { unitMs: 1, isRelative: true }],
  ["EX", { unitMs: 1000, isRelative: true }],
]);

/** A word in capitals. Empty after the last one. */
export function wordAt(words: Command, at: number): string {
  return (words[at] ?? "").toUpperCase();
}

export function isTimeOption(option: string): boolean {
  return TIMES.has(option);
}

/** Milliseconds since the epoch, at least 1. */
export function timeOf(option: string, text: ByteString | undefined, nowMs: number): number {
  const { unitMs, isRelative } = TIMES.get(option)!;
  return Math.max(1, Number(text) * unitMs + (isRelative ? nowMs : 0));
}

/**
 * Separates a list such as `FIELDS 2 a b` from the options before and after it. It is looked for from word `from` on. Each of
 * its items has `width` words.
 */
export function separateList(
  words: Command,
  from: number,
  keyword: string,
  width = 1,
): { readonly options: Command; readonly items: Command } {
  const at = words.findIndex((_, i) => i >= from && wordAt(words, i) === keyword);
  if (at < 0) return { options: words.slice(from), items: [] };
  const end = at + 2 + width * Number(words[at + 1]);
  return { options: [...words.slice(from, at), ...words.slice(end)], items: words.slice(at + 2, end) };
}
