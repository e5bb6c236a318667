// The keys of the clients. Each type has one key in each of the first three groups. Two of them lie in slots that a new group wants, so
// they change hands if they are absent at that moment.
import { slotOfString } from "../../../src/base/primitives/index";
import { FIRST_CATALOG, slotsOnRing } from "../../../src/database/routing/index";

export const FIRST_GROUPS: readonly number[] = [1, 2, 3];
export const ADDED_GROUPS: readonly number[] = [4, 5];
/** Runs that move keys add groups up to this one. */
export const MOST_GROUPS = 8;

const RINGS = [0, 1, 2].map((added) =>
  slotsOnRing([...FIRST_GROUPS, ...ADDED_GROUPS.slice(0, added)], FIRST_CATALOG.ring),
);

/** The groups that should own a key: at first, and after each added group. */
function ownersOf(key: string): readonly number[] {
  return RINGS.map((ring) => ring[slotOfString(key)]!);
}

function keysOfType(prefix: string, type: number): readonly string[] {
  return FIRST_GROUPS.map((group) => {
    const owners = [
      [group, 4, 4],
      [group, type % 2 === 0 ? 4 : group, 5],
      [group, group, group],
    ][(group + type) % 3]!;
    let number = 0;
    while (String(ownersOf(prefix + number)) !== String(owners)) number++;
    return prefix + number;
  });
}

export const STRINGS = keysOfType("s", 0);
export const COUNTERS = keysOfType("n", 1);
export const HASHES = keysOfType("h", 2);
export const LISTS = keysOfType("l", 3);
export const SETS = keysOfType("e", 4);
export const SORTED_SETS = keysOfType("z", 5);
export const STREAMS = keysOfType("x", 6);
export const TYPES = [STRINGS, COUNTERS, HASHES, LISTS, SETS, SORTED_SETS, STREAMS] as const;
export const SHARD_KEYS: readonly string[] = TYPES.flat();
/** Documents take the keys of other types, so that each meets the others. */
export const DOCUMENT_KEYS = {
  JSON: HASHES.slice(0, 2),
  BF: SETS,
  CF: LISTS,
  CMS: SORTED_SETS,
  TOPK: STREAMS,
  TDIGEST: COUNTERS,
  TS: ["t0", "t1", "t2", HASHES[1]!],
};

const OWNERS = new Map(SHARD_KEYS.map((key) => [key, ownersOf(key)]));

/** Whether two of these words are keys that never lie in the same group. */
export function spanGroups(words: readonly string[]): boolean {
  const owners = words.flatMap((word) => (OWNERS.has(word) ? [OWNERS.get(word)!] : []));
  return owners.some((one) => owners.some((other) => one.every((group) => !other.includes(group))));
}
