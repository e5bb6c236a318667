// Draws a random key of a database. Every live key has the same probability, and the cost does not grow with the
// database. random-key.ts runs the draw. This file keeps what is known of each database.
//
// A database of up to 64 keys is read whole. A larger one is divided into ranges with about 16 keys each (key-density.ts).
// Each try works like this (rejection sampling: Olken and Rotem, "Random Sampling from Databases"):
//
// 1. Take a random range and read its keys.
// 2. Take a random number below 64.
// 3. If the range has a live key with this number, return it. Otherwise try again.
//
// Example: a database has 100 ranges. One has 10 keys, another one 30. In each try, every key of both ranges is
// returned with the same probability: 1/100 × 1/64. So unequal ranges make the draw slower, not unfair. With 16 keys in
// a range, it takes four tries on average.
//
// A range with more than 64 keys has outgrown its division. Its slots are measured again, and the draw goes on.
// Until a draw meets such a range, its keys are never returned. To limit this, all slots are measured again by the time
// that the database has seen N/8 operations, where N is its number of keys. Writing 48 more keys into a range of 16
// makes it outgrown. So N/8 operations can hide at most N/8/48 ranges with 64 keys each, which is N/6 keys. The total
// variation distance from a uniform distribution is therefore at most 1/6. It is 0 if no part of the database has grown
// fourfold.
//
// Clients can create many keys with equal hashes on purpose, which no division separates. In this case, and if nearly
// all keys have expired, the draw gives up after a number of tries and counts the live keys. It then reads the database up to a random one of them, which is exact.
//
// Each server has one instance. It remembers the 16 databases that were used last. If a database lies in several groups, a range
// may have keys in more than one of them.
import { SLOT_COUNT } from "../../../../base/primitives/index";
import { LOGICAL_DATABASES } from "../../../../database/kv/index";
import type { GroupView } from "../../keyspace/group-view";
import type { DatabasePart } from "./database-parts";
import { KeyDensity } from "./key-density";

/** A measurement takes a snapshot and a new division, so it waits until this many slots are due. */
const LEAST_SLOTS = SLOT_COUNT / 8;
/** All slots become due after this many operations for each key. With the wait above, they are measured within an eighth. */
const OPERATIONS_A_KEY = 1 / 9;

export class KnownDatabase extends KeyDensity {
  /** The slot where the next measurement begins. */
  slot = 0;
  /** The number of operations at the last measurement; undefined if not all slots have been measured yet. */
  operationsSeen: number | undefined;
  /** Draws that wait for a measurement under way; undefined if there is none. */
  waiting: (() => void)[] | undefined;

  /** `terms`: those of all groups when the database was measured. */
  constructor(readonly terms: string) {
    super();
  }

  /** The number of slots that must be measured before the next draw. */
  slotsDue(operationsTotal: number): number {
    if (this.operationsSeen === undefined) return SLOT_COUNT;
    const operations = Math.max(0, operationsTotal - this.operationsSeen);
    const share = operations / (Math.max(this.keys, 1) * OPERATIONS_A_KEY);
    const due = Math.min(SLOT_COUNT, Math.ceil(share * SLOT_COUNT));
    return due < LEAST_SLOTS ? 0 : due;
  }

  /** Whether the database may have no more than this many keys. */
  isSmall(keys: number): boolean {
    return this.operationsSeen === undefined || this.keys <= keys;
  }
}

export class KeySampler {
  /** By the physical ids in all groups. The one that was used last is at the end. */
  private readonly known = new Map<string, KnownDatabase>();

  /** What has been measured of a database, which may be nothing yet. */
  of(
    parts: readonly Pick<DatabasePart, "database">[],
    views: readonly Pick<GroupView, "term">[],
  ): KnownDatabase {
    const ids = parts.map(({ database }) => database).join();
    const terms = views.map(({ term }) => term).join();
    let known = this.known.get(ids);
    // Another leader counts its operations from another number.
    if (known === undefined || known.terms !== terms) known = new KnownDatabase(terms);
    this.known.delete(ids);
    this.known.set(ids, known);
    if (this.known.size > LOGICAL_DATABASES) this.known.delete(this.known.keys().next().value!);
    return known;
  }
}
