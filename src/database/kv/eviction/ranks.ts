// Divides an excess among the groups, so that together they evict as one server would.
//
// The policy gives each key a rank, and the lowest goes first. Each leader tells the others how the ranks of its keys are distributed.
// A group's share of the excess is its share of the lowest ranks of the whole database. Example: of the 100 oldest keys, group 1 has
// 75, group 2 has 25, and group 3 none. Of an excess of 4 MiB they evict 3 MiB, 1 MiB and nothing.

/** A number of keys whose ranks are above that of the point before, and not above this one. */
export interface RankPoint {
  readonly rank: number;
  readonly keys: number;
}

export interface GroupRanks {
  readonly group: number;
  /** All keys that the policy may evict. */
  readonly keys: number;
  /** The lowest rank comes first. */
  readonly points: readonly RankPoint[];
}

export interface EvictionPlan {
  /** No key above this rank is evicted. */
  readonly maxRank: number;
  /** By group. They add up to 1. */
  readonly shares: ReadonlyMap<number, number>;
}

const POINTS = 32;
/** This part of all keys decides the shares. A smaller one would have too few keys in a sample. */
const DECIDING_PART = 0.02;
/** Victims come from this part of all keys. A smaller one would need more samples for each victim. */
export const VICTIMS_PART = 0.2;

/** Summarizes rising ranks, each of which stands for `weight` keys, without the first `gone` keys. Low ranks get more points. */
export function pointsOf(ranks: readonly number[], weight: number, gone: number): RankPoint[] {
  const points: RankPoint[] = [];
  const first = Math.floor(gone / weight);
  for (let point = 1, from = first; from < ranks.length; point++) {
    const to = Math.max(from + 1, first + Math.ceil((ranks.length - first) * (point / POINTS) ** 2));
    points.push({ rank: ranks[to - 1]!, keys: Math.ceil((to - from) * weight) });
    from = to;
  }
  return points;
}

/**
 * `excessPart` is the excess divided by the whole size. `exactKeys` is given if the points are no sample, but that many lowest keys
 * of each group. Returns undefined if no group has a victim.
 */
export function planEviction(
  groups: readonly GroupRanks[],
  excessPart: number,
  exactKeys?: number,
): EvictionPlan | undefined {
  const points = groups
    .flatMap(({ group, points: own }) => own.map((point) => ({ group, ...point })))
    .sort((one, other) => one.rank - other.rank);
  if (points.length === 0) return undefined;
  const allKeys = groups.reduce((sum, { keys }) => sum + keys, 0);
  const rankOf = (part: number): number => {
    const wanted = allKeys * (exactKeys === undefined ? Math.max(part, excessPart) : excessPart);
    let left = Math.min(wanted, exactKeys ?? Infinity);
    for (const { rank, keys } of points) {
      left -= keys;
      if (left <= 0) return rank;
    }
    return points.at(-1)!.rank;
  };
  const decidingRank = rankOf(DECIDING_PART);
  const lowest = points.filter(({ rank }) => rank <= decidingRank);
  const total = lowest.reduce((sum, { keys }) => sum + keys, 0);
  const shares = new Map<number, number>();
  for (const { group, keys } of lowest) shares.set(group, (shares.get(group) ?? 0) + keys / total);
  return { maxRank: rankOf(VICTIMS_PART), shares };
}
