// Divides the size limit of a database among its groups, while the ranks of some group are unknown (ranks.ts), because its leader is silent.
//
// Each group is entitled to a share by its slots. The room that small groups leave goes to the others. Example: the limit is 90, and
// three groups with equal slots have 10, 45 and 60. The first keeps its 10, and the others may have 40 each.
//
// Leaders decide from sizes that are slightly out of date. That does no harm: the result stays the same while others evict.
export interface GroupSize {
  readonly group: number;
  readonly bytes: number;
  /** It has keys that the policy may evict. */
  readonly canEvict: boolean;
}

/**
 * The bytes that a group which can evict may keep for each of its slots. Infinity if everything fits. Negative if the other groups
 * alone exceed the limit.
 */
export function bytesPerSlot(
  limitBytes: number,
  sizes: readonly GroupSize[],
  slotsOf: (group: number) => number,
): number {
  const evicting = sizes.filter(({ canEvict }) => canEvict);
  let room = sizes.reduce((left, { bytes, canEvict }) => (canEvict ? left : left - bytes), limitBytes);
  if (room < 0) return -1;
  let slots = evicting.reduce((sum, { group }) => sum + slotsOf(group), 0);
  const density = ({ group, bytes }: GroupSize): number => bytes / slotsOf(group);
  for (const size of evicting.sort((one, other) => density(one) - density(other))) {
    if (density(size) > room / slots) return room / slots;
    room -= size.bytes;
    slots -= slotsOf(size.group);
  }
  return Infinity;
}
