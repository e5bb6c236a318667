/** How many of the first items fit into the limit together. Example: of the sizes 3, 4 and 1, one fits into 5. */
export function countWithin<Item>(
  items: readonly Item[],
  limit: number,
  sizeOf: (item: Item) => number,
): number {
  let total = 0;
  for (let count = 0; count < items.length; count++) {
    total += sizeOf(items[count]!);
    if (total > limit) return count;
  }
  return items.length;
}
