// Which group owns which ordered keys.
import type { ByteString } from "../../../base/primitives/index";
import { KeySet } from "../../../database/routing/index";

const HIGH_BYTES = "\xff".repeat(16);

/** The keys [start, end). An empty end is unbounded. */
export interface KeyRange {
  readonly start: ByteString;
  readonly end: ByteString;
}

export interface OwnedRange extends KeyRange {
  readonly group: number;
}

export interface OrderedRoutes {
  readonly groups: readonly number[];
  /** In order, and without gaps. */
  readonly ranges: readonly OwnedRange[];
}

export function isEmpty({ start, end }: KeyRange): boolean {
  return end !== "" && start >= end;
}

/** The first part of a range that lies in one group, or its last part. The range is not empty. */
export function firstPart({ ranges }: OrderedRoutes, { start, end }: KeyRange, reverse: boolean): OwnedRange {
  const reaching = ranges.filter(
    (range) => !isEmpty({ start, end: range.end }) && !isEmpty({ start: range.start, end }),
  );
  if (reverse) reaching.reverse();
  const first = reaching[0]!;
  const others = reaching.findIndex(({ group }) => group !== first.group);
  if (others < 0) return { start, end, group: first.group };
  const next = reaching[others]!;
  return reverse
    ? { start: next.end, end, group: first.group }
    : { start, end: next.start, group: first.group };
}

/** The same by the keys that a group owns, which may be ahead of the catalog. undefined if that part belongs to another group. */
export function ownedPart(
  owned: KeySet,
  { start, end, reverse }: KeyRange & { readonly reverse: boolean },
): KeyRange | undefined {
  const parts = owned
    .intersect(KeySet.ofOrdered(start, end))
    .orderedRanges.map(([start, end]) => ({ start, end }));
  return parts.find((part) => (reverse ? part.end === end : part.start === start));
}

/** The key at which a scan of the range begins. Backwards, there is no exact one, so this is a key close to the end. */
export function firstKeyOf({ start, end }: KeyRange, reverse: boolean): ByteString {
  if (!reverse) return start;
  const last = end.charCodeAt(end.length - 1);
  const below =
    end.slice(0, -1) + (last === 0 ? "" : (end === "" ? "" : String.fromCharCode(last - 1)) + HIGH_BYTES);
  return below > start ? below : start;
}

/** The rest of a range after its first or last part. undefined if it is empty. */
export function restAfter(range: KeyRange, part: KeyRange, reverse: boolean): KeyRange | undefined {
  if (reverse) return part.start === range.start ? undefined : { start: range.start, end: part.start };
  return part.end === range.end ? undefined : { start: part.end, end: range.end };
}

export function ownersOf({ ranges }: OrderedRoutes): readonly number[] {
  return [...new Set(ranges.map(({ group }) => group))];
}
