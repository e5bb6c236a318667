import { slotsOnRing } from "../../../../src/database/routing/index";
import type { RingOptions } from "../../../../src/database/routing/index";

const MURMUR3: RingOptions = { hash: "murmur3", virtualNodes: 256 };
const XXHASH: RingOptions = { hash: "xxhash", virtualNodes: 256 };

/** Groups 1 to `count`. */
function groups(count: number): number[] {
  return Array.from({ length: count }, (_, at) => at + 1);
}

function shares(owners: Uint32Array, count: number): number[] {
  return groups(count).map((group) => owners.filter((owner) => owner === group).length);
}

// Computed by a Python program with the packages "mmh3" and "xxhash".
test.each([
  [MURMUR3, [5148, 5842, 5394], [2, 2, 1, 2, 2]],
  [XXHASH, [5220, 5501, 5663], [3, 1, 3, 1, 3]],
])("three groups on a ring of %j", (options, expectedShares, samples) => {
  const owners = slotsOnRing(groups(3), options);
  expect(shares(owners, 3)).toEqual(expectedShares);
  expect([0, 100, 5000, 12182, 16383].map((slot) => owners[slot])).toEqual(samples);
});

test.each([MURMUR3, XXHASH])("a new group takes only its fair share, with %j", (options) => {
  for (const count of [1, 2, 3, 10, 100]) {
    const before = slotsOnRing(groups(count), options);
    const after = slotsOnRing(groups(count + 1), options);
    const moved = after.filter((owner, slot) => owner !== before[slot]);
    const fairShare = before.length / (count + 1);
    expect(new Set(moved)).toEqual(new Set([count + 1]));
    expect(moved.length).toBeGreaterThan(fairShare * 0.85);
    expect(moved.length).toBeLessThan(fairShare * 1.15);
  }
});

test("a removed group leaves its slots to the others, and nothing else changes", () => {
  const before = slotsOnRing([1, 2, 3, 4], MURMUR3);
  const after = slotsOnRing([1, 2, 4], MURMUR3);
  for (const [slot, owner] of before.entries()) if (owner !== 3) expect(after[slot]).toBe(owner);
});
