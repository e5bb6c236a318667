// Distributes the slots over groups, such that a new group takes only its fair share from each other one.
//
// Slots and groups lie on a circle of 2^32 positions. Each group has many points, at the hashes of its id and the point's number. A point
// owns the positions up to the next point:
//
//   0 ──── A1 ──────── B1 ── A2 ────── B2 ──── 2^32       A owns what follows A1 and A2
//   0 ──── A1 ── C1 ── B1 ── A2 ── C2 ─ B2 ─── 2^32       C takes only what lies behind its own points
import { SLOT_COUNT, assert, murmur3, putU32, xxhash32 } from "../../base/primitives/index";

export interface RingOptions {
  readonly hash: "murmur3" | "xxhash";
  /** Points of each group. With more points, shares are more even. */
  readonly virtualNodes: number;
}

const SEED = 0;
const POSITIONS_PER_SLOT = 2 ** 32 / SLOT_COUNT;

/** More groups than any cluster has. A point is one number, position · MAX_GROUPS + place of its group, because numbers sort fast. */
const MAX_GROUPS = 2 ** 20;

/** The group of each slot. */
export function slotsOnRing(groups: readonly number[], options: RingOptions): Uint32Array {
  assert(groups.length > 0 && groups.length <= MAX_GROUPS, "a ring has a group");
  const ordered = [...groups].sort((one, other) => one - other);
  const points = pointsOf(ordered, options);
  const groupAt = (point: number): number => ordered[points[point]! % MAX_GROUPS]!;
  const owners = new Uint32Array(SLOT_COUNT);
  let next = 0;
  // The first positions belong to the last point, because the circle is closed.
  let owner = groupAt(points.length - 1);
  for (let slot = 0; slot < SLOT_COUNT; slot++) {
    const end = (slot * POSITIONS_PER_SLOT + 1) * MAX_GROUPS;
    for (; next < points.length && points[next]! < end; next++) owner = groupAt(next);
    owners[slot] = owner;
  }
  return owners;
}

/** All points in their order on the circle. The hashed bytes are group u32 ‖ number of the point u32. */
function pointsOf(groups: readonly number[], { hash, virtualNodes }: RingOptions): Float64Array {
  const points = new Float64Array(groups.length * virtualNodes);
  const bytes = new Uint8Array(8);
  groups.forEach((group, place) => {
    putU32(bytes, 0, group);
    for (let number = 0; number < virtualNodes; number++) {
      putU32(bytes, 4, number);
      const position = hash === "murmur3" ? murmur3(bytes, 0, bytes.length, SEED) : xxhash32(bytes, SEED);
      points[place * virtualNodes + number] = position * MAX_GROUPS + place;
    }
  });
  return points.sort();
}
