// Items and their values, in the shape of DynamoDB's JSON. All values here are canonical: equal numbers and equal binaries have equal text.
//
// Clients choose the names of attributes, and "__proto__" is as good as any. So read and write them only with `attributeOf` and `setAttribute`.
import type { ByteString } from "../../../../base/primitives/index";
import { numberSize, sortableNumber } from "./numbers";
import { Cost } from "./work";
import type { Work } from "./work";

/** Exactly one field is present. Binaries are base64. */
export interface AttributeValue {
  readonly S?: string;
  readonly N?: string;
  readonly B?: string;
  readonly BOOL?: boolean;
  readonly NULL?: true;
  readonly SS?: readonly string[];
  readonly NS?: readonly string[];
  readonly BS?: readonly string[];
  readonly L?: AttributeValue[];
  readonly M?: Item;
}

export type ValueType = keyof AttributeValue;
export type ScalarType = "S" | "N" | "B";

export interface Item {
  [name: string]: AttributeValue;
}

export const MAX_ITEM_BYTES = 400 * 1024;
/** An attribute of the item is at level 1. */
export const MAX_LEVELS = 32;
export const TOO_DEEP = "Nesting Levels have exceeded supported limits";

export function attributeOf(item: Item, name: string): AttributeValue | undefined {
  return Object.hasOwn(item, name) ? item[name] : undefined;
}

export function setAttribute<Value>(item: Record<string, Value>, name: string, value: Value): void {
  if (name !== "__proto__") item[name] = value;
  else Object.defineProperty(item, name, { value, enumerable: true, writable: true, configurable: true });
}

export function typeOf(value: AttributeValue): ValueType {
  return Object.keys(value)[0] as ValueType;
}

export function membersOf(value: AttributeValue): readonly string[] | undefined {
  return value.SS ?? value.NS ?? value.BS;
}

export function utf8Bytes(text: string): ByteString {
  return stringSize(text) === text.length ? text : Buffer.from(text).toString("latin1");
}

export function utf8Text(bytes: ByteString): string {
  return Buffer.byteLength(bytes) === bytes.length ? bytes : Buffer.from(bytes, "latin1").toString();
}

/** Bytes that sort like the values of one type. undefined for types without an order. */
export function sortableBytes({ S, N, B }: AttributeValue): ByteString | undefined {
  if (S !== undefined) return utf8Bytes(S);
  if (N !== undefined) return sortableNumber(N);
  return B === undefined ? undefined : Buffer.from(B, "base64").toString("latin1");
}

/** A filter compares one value of its request with thousands of items. If it is long, it is decoded only once. */
const LONG_VALUE_CHARACTERS = 256;
const decodedValues = new WeakMap<AttributeValue, ByteString>();

export function comparableBytes(value: AttributeValue): ByteString | undefined {
  if (((value.S ?? value.B)?.length ?? 0) < LONG_VALUE_CHARACTERS) return sortableBytes(value);
  const bytes = decodedValues.get(value) ?? sortableBytes(value)!;
  decodedValues.set(value, bytes);
  return bytes;
}

/** Negative, zero or positive. NaN if the two have no common order, so every comparison with it is false. */
export function compareValues(left: AttributeValue, right: AttributeValue): number {
  if (typeOf(left) !== typeOf(right)) return NaN;
  const [first, second] = [comparableBytes(left), comparableBytes(right)];
  if (first === undefined || second === undefined) return NaN;
  return first < second ? -1 : first > second ? 1 : 0;
}

export function areEqual(
  left: AttributeValue | undefined,
  right: AttributeValue | undefined,
  work?: Work,
): boolean {
  work?.add(Cost.value);
  if (left === undefined || right === undefined) return false;
  const text = left.S ?? left.N ?? left.B;
  if (text !== undefined) {
    const other = left.S !== undefined ? right.S : left.N !== undefined ? right.N : right.B;
    if (text.length === other?.length) work?.add(costOfComparing(text));
    return text === other;
  }
  if (left.M !== undefined) return right.M !== undefined && areEqualItems(left.M, right.M, work);
  if (left.L !== undefined)
    return (
      left.L.length === right.L?.length && left.L.every((each, at) => areEqual(each, right.L![at], work))
    );
  const members = membersOf(left);
  if (members === undefined) return left.BOOL === right.BOOL && left.NULL === right.NULL;
  if (members.length !== membersOf(right)?.length || typeOf(left) !== typeOf(right)) return false;
  work?.add(sumOf(members, (member) => Cost.member + costOfComparing(member)));
  const others = new Set(membersOf(right));
  return members.every((member) => others.has(member));
}

export function areEqualItems(left: Item, right: Item, work?: Work): boolean {
  const [names, { length }] = [Object.keys(left), Object.keys(right)];
  work?.add(Cost.member * (names.length + length));
  return (
    names.length === length && names.every((name) => areEqual(left[name], attributeOf(right, name), work))
  );
}

export function costOfComparing(text: string): number {
  return Cost.byte * (text.length >> 4);
}

/** A call of `Buffer.byteLength` costs as much as a look at this many characters. */
const SHORT_CHARACTERS = 32;

function stringSize(text: string): number {
  if (text.length > SHORT_CHARACTERS) return Buffer.byteLength(text);
  for (let at = 0; at < text.length; at++) if (text.charCodeAt(at) > 0x7f) return Buffer.byteLength(text);
  return text.length;
}

export const binarySize = (base64: string): number => Buffer.byteLength(base64, "base64");

function sumOf<Each>(all: readonly Each[], sizeOf: (each: Each) => number): number {
  let sum = 0;
  for (const each of all) sum += sizeOf(each);
  return sum;
}

/** By DynamoDB's rules, on which the limits and the capacity units rest. */
export function valueSize(value: AttributeValue): number {
  if (value.S !== undefined) return stringSize(value.S);
  if (value.N !== undefined) return numberSize(value.N);
  if (value.B !== undefined) return binarySize(value.B);
  if (value.M !== undefined) return 3 + Object.keys(value.M).length + itemSize(value.M);
  if (value.L !== undefined) return 3 + value.L.length + sumOf(value.L, valueSize);
  if (value.SS !== undefined) return sumOf(value.SS, stringSize);
  if (value.NS !== undefined) return sumOf(value.NS, numberSize);
  if (value.BS !== undefined) return sumOf(value.BS, binarySize);
  return 1;
}

export function itemSize(item: Item): number {
  let size = 0;
  for (const name of Object.keys(item)) size += stringSize(name) + valueSize(item[name]!);
  return size;
}

/** 1 for a value that contains no other. */
export function levelsOf({ L, M }: AttributeValue): number {
  let deepest = 0;
  for (const child of L ?? Object.values(M ?? {})) deepest = Math.max(deepest, levelsOf(child));
  return 1 + deepest;
}

/** Those of the named attributes that the item has. */
export function pickAttributes(item: Item, names: Iterable<string>): Item {
  const picked: Item = {};
  for (const name of names) {
    const value = attributeOf(item, name);
    if (value !== undefined) setAttribute(picked, name, value);
  }
  return picked;
}
