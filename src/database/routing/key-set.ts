// A set of slots and of ordered keys: what a group owns, or what a move carries. It is a value.
//
// Both parts are lists of rising borders. A range begins at the first border, ends before the second, begins again at the third:
//
//   slots     [10, 20, 50, 51]     10 to 19, and 50
//   ordered   ["a", "c", "x"]      from "a" up to "c", and everything from "x" on
import { SLOT_COUNT, assert } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { orderedKeyOfRow, slotOfRow } from "../../storage/engine/index";
import type { Catalog } from "./catalog";

/** A key set as JSON. */
export interface KeyBorders {
  readonly slots: readonly number[];
  readonly ordered: readonly ByteString[];
}

export class KeySet implements KeyBorders {
  static readonly EMPTY = new KeySet([], []);
  static readonly ALL = new KeySet([0, SLOT_COUNT], [""]);

  private constructor(
    readonly slots: readonly number[],
    readonly ordered: readonly ByteString[],
  ) {}

  static from({ slots, ordered }: KeyBorders): KeySet {
    assert(rises(slots) && rises(ordered) && slots.length % 2 === 0, "the borders of a key set rise");
    return new KeySet(slots, ordered);
  }

  /** The slots from `start` up to, but without, `end`. */
  static ofSlots(start: number, end: number): KeySet {
    return start < end ? new KeySet([start, end], []) : KeySet.EMPTY;
  }

  static ofSlotsWhere(isWanted: (slot: number) => boolean): KeySet {
    const slots: number[] = [];
    for (let slot = 0; slot <= SLOT_COUNT; slot++)
      if ((slot < SLOT_COUNT && isWanted(slot)) !== (slots.length % 2 === 1)) slots.push(slot);
    return new KeySet(slots, []);
  }

  /** The ordered keys from `start` up to, but without, `end`. An empty end is unbounded. */
  static ofOrdered(start: ByteString, end: ByteString): KeySet {
    return KeySet.from({ slots: [], ordered: end === "" ? [start] : [start, end] });
  }

  /** The keys that the catalog routes to a group. */
  static ofGroup(
    { routes, orderedRoutes }: Pick<Catalog, "routes" | "orderedRoutes">,
    group: number,
  ): KeySet {
    const slots: number[] = [];
    const ordered: ByteString[] = [];
    for (const route of routes) if (route.group === group) extend(slots, route.start, route.end);
    for (const route of orderedRoutes)
      if (route.group === group) extend(ordered, route.start, route.end === "" ? undefined : route.end);
    return new KeySet(slots, ordered);
  }

  get isEmpty(): boolean {
    return this.slots.length === 0 && this.ordered.length === 0;
  }

  get slotCount(): number {
    return this.slots.reduce((sum, border, at) => (at % 2 === 0 ? sum - border : sum + border), 0);
  }

  get slotRanges(): (readonly [start: number, end: number])[] {
    return pairsOf(this.slots, SLOT_COUNT);
  }

  /** An empty end is unbounded. */
  get orderedRanges(): (readonly [start: ByteString, end: ByteString])[] {
    return pairsOf(this.ordered, "");
  }

  get onlySlots(): KeySet {
    return new KeySet(this.slots, []);
  }

  get onlyOrdered(): KeySet {
    return new KeySet([], this.ordered);
  }

  hasSlot(slot: number): boolean {
    return bordersUpTo(this.slots, slot) % 2 === 1;
  }

  hasOrdered(key: ByteString): boolean {
    return bordersUpTo(this.ordered, key) % 2 === 1;
  }

  /** Whether a row belongs to one of these keys. undefined if it belongs to no key at all. */
  hasRow(row: ByteString): boolean | undefined {
    const slot = slotOfRow(row);
    if (slot !== undefined) return this.hasSlot(slot);
    const key = orderedKeyOfRow(row);
    return key === undefined ? undefined : this.hasOrdered(key);
  }

  /** The first range of slots that ends after `slot`. */
  slotRangeFrom(slot: number): readonly [start: number, end: number] | undefined {
    const at = bordersUpTo(this.slots, slot) & ~1;
    return at < this.slots.length ? [this.slots[at]!, this.slots[at + 1]!] : undefined;
  }

  /** The lowest `count` slots. */
  firstSlots(count: number): KeySet {
    let left = count;
    return KeySet.ofSlotsWhere((slot) => this.hasSlot(slot) && left-- > 0);
  }

  union(other: KeySet): KeySet {
    return this.combined(other, (here, there) => here || there);
  }

  intersect(other: KeySet): KeySet {
    return this.combined(other, (here, there) => here && there);
  }

  without(other: KeySet): KeySet {
    return this.combined(other, (here, there) => here && !there);
  }

  covers(other: KeySet): boolean {
    return other.without(this).isEmpty;
  }

  private combined(other: KeySet, keeps: Rule): KeySet {
    return new KeySet(combine(this.slots, other.slots, keeps), combine(this.ordered, other.ordered, keeps));
  }
}

type Border = number | ByteString;
type Rule = (isInOne: boolean, isInOther: boolean) => boolean;

function rises(borders: readonly Border[]): boolean {
  return borders.every((border, at) => at === 0 || borders[at - 1]! < border);
}

/** Appends a range, and joins it with the last one if they touch. */
function extend<T extends Border>(borders: T[], start: T, end: T | undefined): void {
  if (borders.at(-1) === start) borders.pop();
  else borders.push(start);
  if (end !== undefined) borders.push(end);
}

function pairsOf<T extends Border>(borders: readonly T[], unbounded: T): (readonly [T, T])[] {
  const pairs: (readonly [T, T])[] = [];
  for (let at = 0; at < borders.length; at += 2) pairs.push([borders[at]!, borders[at + 1] ?? unbounded]);
  return pairs;
}

/** The number of borders that are not above `place`. */
function bordersUpTo<T extends Border>(borders: readonly T[], place: T): number {
  let low = 0;
  for (let high = borders.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (borders[middle]! <= place) low = middle + 1;
    else high = middle;
  }
  return low;
}

function combine<T extends Border>(one: readonly T[], other: readonly T[], keeps: Rule): T[] {
  const borders: T[] = [];
  for (let a = 0, b = 0; a < one.length || b < other.length;) {
    const border = b === other.length || (a < one.length && one[a]! < other[b]!) ? one[a]! : other[b]!;
    if (one[a] === border) a++;
    if (other[b] === border) b++;
    if (keeps(a % 2 === 1, b % 2 === 1) !== (borders.length % 2 === 1)) borders.push(border);
  }
  return borders;
}
