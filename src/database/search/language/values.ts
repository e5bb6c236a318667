// The values of expressions and of the rows of FT.AGGREGATE.

import type { ByteString } from "../../../base/primitives/index";
import { numberOf } from "./words";

/** null stands for a missing value, too. */
export type Value = ByteString | number | null | readonly Value[];
export type Row = Map<ByteString, Value>;

export function isList(value: Value): value is readonly Value[] {
  return Array.isArray(value);
}

/** NaN if the value is no number. */
export function asNumber(value: Value): number {
  return typeof value === "number" ? value : typeof value === "string" ? numberOf(value) : NaN;
}

export function asText(value: Value): ByteString {
  if (typeof value === "number") return numberText(value);
  return isList(value) ? value.map(asText).join() : (value ?? "");
}

export function isTrue(value: Value): boolean {
  return isList(value) ? value.length > 0 : Boolean(value);
}

/** Integers in full, and other numbers with twelve digits. */
export function numberText(value: number): ByteString {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? "nan" : value < 0 ? "-inf" : "inf";
  if (Number.isInteger(value) && Math.abs(value) < 2 ** 63) return BigInt(value).toString();
  return String(Number(value.toPrecision(12)));
}

/** For sorting. Numbers precede texts. Missing values come last in both directions. */
export function compareValues(one: Value, other: Value, isDescending = false): number {
  const [lacksOne, lacksOther] = [one === null || Number.isNaN(one), other === null || Number.isNaN(other)];
  if (lacksOne || lacksOther) return Number(lacksOne) - Number(lacksOther);
  const [a, b] = [
    typeof one === "number" ? one : asText(one),
    typeof other === "number" ? other : asText(other),
  ];
  const order = typeof a !== typeof b ? (typeof a === "number" ? -1 : 1) : a < b ? -1 : a > b ? 1 : 0;
  return isDescending ? -order : order;
}

function isPlain(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return typeof value !== "number" || Number.isFinite(value);
  return (Array.isArray(value) ? value : Object.values(value)).every(isPlain);
}

/** JSON, in which a number that is not finite is `{"n":"Infinity"}`. */
export function encodeJson(value: unknown): ByteString {
  if (isPlain(value)) return JSON.stringify(value);
  return JSON.stringify(value, (_, each: unknown) =>
    typeof each === "number" && !Number.isFinite(each) ? { n: String(each) } : each,
  );
}

export function decodeJson(text: ByteString): unknown {
  if (!text.includes('{"n":')) return JSON.parse(text);
  return JSON.parse(text, (_, each: { n?: unknown } | null) =>
    typeof each?.n === "string" ? Number(each.n) : each,
  );
}
