// The event classes of notify-keyspace-events as bits, and the letters that Redis uses for them. Pure.

export const KeyspaceEvent = {
  keyspace: 1 << 0,
  keyevent: 1 << 1,
  generic: 1 << 2,
  string: 1 << 3,
  list: 1 << 4,
  set: 1 << 5,
  hash: 1 << 6,
  sortedSet: 1 << 7,
  expired: 1 << 8,
  evicted: 1 << 9,
  stream: 1 << 10,
  keyMiss: 1 << 11,
  module: 1 << 12,
  newKey: 1 << 13,
} as const;

/** The classes that `A` includes, in the order in which Redis shows their letters. */
const CLASSES: readonly (readonly [letter: string, bit: number])[] = [
  ["g", KeyspaceEvent.generic],
  ["$", KeyspaceEvent.string],
  ["l", KeyspaceEvent.list],
  ["s", KeyspaceEvent.set],
  ["h", KeyspaceEvent.hash],
  ["z", KeyspaceEvent.sortedSet],
  ["x", KeyspaceEvent.expired],
  ["e", KeyspaceEvent.evicted],
  ["t", KeyspaceEvent.stream],
  ["d", KeyspaceEvent.module],
];
const ALL = CLASSES.reduce((bits, [, bit]) => bits | bit, 0);
/** Not part of `A`. Like Redis, this shows it only if the classes are listed one by one. */
const BESIDE_CLASSES: readonly (readonly [string, number])[] = [["n", KeyspaceEvent.newKey]];
const ALWAYS_SHOWN: readonly (readonly [string, number])[] = [
  ["K", KeyspaceEvent.keyspace],
  ["E", KeyspaceEvent.keyevent],
  ["m", KeyspaceEvent.keyMiss],
];
const BIT_OF = new Map([["A", ALL] as const, ...CLASSES, ...BESIDE_CLASSES, ...ALWAYS_SHOWN]);

/** Undefined if a letter is unknown. */
export function parseKeyspaceEvents(letters: string): number | undefined {
  let bits = 0;
  for (const letter of letters) {
    const bit = BIT_OF.get(letter);
    if (bit === undefined) return undefined;
    bits |= bit;
  }
  return bits;
}

export function showKeyspaceEvents(bits: number): string {
  const shown = (letters: readonly (readonly [string, number])[]): string =>
    letters.map(([letter, bit]) => ((bits & bit) !== 0 ? letter : "")).join("");
  const classes = (bits & ALL) === ALL ? "A" : shown(CLASSES) + shown(BESIDE_CLASSES);
  return classes + shown(ALWAYS_SHOWN);
}
