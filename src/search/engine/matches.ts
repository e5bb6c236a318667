// Sets of documents with a number for each, and their algebra. Pure.

export interface Matches {
  /** Rising, and each once. */
  readonly ids: Float64Array;
  readonly scores: Float64Array;
}

export function scored(ids: Float64Array, score = 0): Matches {
  return { ids, scores: new Float64Array(ids.length).fill(score) };
}

export const NO_MATCHES = scored(new Float64Array());

/** Sorts the ids in place. Each gets `weight` for every time that it occurs. */
export function counted(occurrences: Float64Array, weight: number): Matches {
  const ids = occurrences.every((id, at) => at === 0 || id >= occurrences[at - 1]!)
    ? occurrences
    : occurrences.sort();
  const scores = new Float64Array(ids.length);
  let last = -1;
  for (const id of ids) {
    if (id !== ids[last]) ids[++last] = id;
    scores[last]! += weight;
  }
  return { ids: ids.subarray(0, last + 1), scores: scores.subarray(0, last + 1) };
}

/** The documents of both sets, and those of only one if that is kept. Scores are added. */
export function merged(one: Matches, other: Matches, keepsOne: boolean, keepsOther: boolean): Matches {
  const most = keepsOther ? one.ids.length + other.ids.length : one.ids.length;
  const [ids, scores] = [new Float64Array(most), new Float64Array(most)];
  let count = 0;
  for (let i = 0, j = 0; i < one.ids.length || (keepsOther && j < other.ids.length);) {
    const a = i < one.ids.length ? one.ids[i]! : Infinity;
    const b = j < other.ids.length ? other.ids[j]! : Infinity;
    const score = (a <= b ? one.scores[i++]! : 0) + (b <= a ? other.scores[j++]! : 0);
    if (a !== b && !(a < b ? keepsOne : keepsOther)) continue;
    ids[count] = Math.min(a, b);
    scores[count++] = score;
  }
  return { ids: ids.subarray(0, count), scores: scores.subarray(0, count) };
}

export function union(one: Matches, other: Matches): Matches {
  return one.ids.length === 0 ? other : other.ids.length === 0 ? one : merged(one, other, true, true);
}

export function filtered({ ids, scores }: Matches, keeps: (id: number, at: number) => boolean): Matches {
  const [keptIds, keptScores] = [new Float64Array(ids.length), new Float64Array(ids.length)];
  let count = 0;
  for (let at = 0; at < ids.length; at++) {
    if (!keeps(ids[at]!, at)) continue;
    keptIds[count] = ids[at]!;
    keptScores[count++] = scores[at]!;
  }
  return { ids: keptIds.subarray(0, count), scores: keptScores.subarray(0, count) };
}

export function except(matches: Matches, others: Float64Array): Matches {
  return filtered(matches, (id) => positionOf(others, id) < 0);
}

/** -1 if the id is absent. */
export function positionOf(ids: Float64Array, id: number): number {
  let low = 0;
  for (let high = ids.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (ids[middle]! < id) low = middle + 1;
    else high = middle;
  }
  return ids[low] === id ? low : -1;
}

export function without(ids: Float64Array, others: Float64Array): Float64Array {
  return ids.filter((id) => positionOf(others, id) < 0);
}

/** The ids without some of them, and with higher ones at their end. All lists are rising. */
export function spliced(ids: Float64Array, removed: Float64Array, added: readonly number[]): Float64Array {
  const result = new Float64Array(ids.length - removed.length + added.length);
  let from = 0;
  for (let gaps = 0; gaps <= removed.length; gaps++) {
    const to = gaps < removed.length ? positionOf(ids, removed[gaps]!) : ids.length;
    result.set(ids.subarray(from, to), from - gaps);
    from = to + 1;
  }
  result.set(added, result.length - added.length);
  return result;
}

/** Whether one position of each list can be chosen with at most `slop` other words between them. The lists are sorted. */
export function areClose(lists: readonly (readonly number[])[], slop: number, isInOrder: boolean): boolean {
  const places = lists.map(() => 0);
  for (;;) {
    let [first, last, lowest] = [Infinity, -1, 0];
    for (const [at, list] of lists.entries()) {
      while (isInOrder && list[places[at]!]! <= last) places[at]!++;
      const position = list[places[at]!];
      if (position === undefined) return false;
      if (position < first) [first, lowest] = [position, at];
      last = Math.max(last, position);
    }
    if (last - first - (lists.length - 1) <= slop) return true;
    places[lowest]!++;
  }
}
