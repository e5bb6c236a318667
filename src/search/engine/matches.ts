// Sets of documents with a number for each, and their algebra. Pure. The loops are written out, because the methods of typed arrays are slow.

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
export function counted(ids: Float64Array, weight: number): Matches {
  let rising = 1;
  while (rising < ids.length && ids[rising - 1]! <= ids[rising]!) rising++;
  if (rising < ids.length) ids.sort();
  const scores = new Float64Array(ids.length);
  let last = -1;
  for (let at = 0, previous = 0; at < ids.length; at++) {
    if (ids[at] !== previous) ids[++last] = previous = ids[at]!;
    scores[last]! += weight;
  }
  return { ids: ids.subarray(0, last + 1), scores: scores.subarray(0, last + 1) };
}

export function scaled(matches: Matches, factor: number): Matches {
  if (factor === 1) return matches;
  const scores = matches.scores.slice();
  for (let at = 0; at < scores.length; at++) scores[at]! *= factor;
  return { ids: matches.ids, scores };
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

/** Few documents are looked up in many. */
export function common(one: Matches, other: Matches): Matches {
  const [few, many] = one.ids.length < other.ids.length ? [one, other] : [other, one];
  if (16 * few.ids.length > many.ids.length) return merged(one, other, false, false);
  const { ids, scores } = filtered(few, (id) => positionOf(many.ids, id) >= 0);
  return { ids, scores: scores.map((score, at) => score + many.scores[positionOf(many.ids, ids[at]!)]!) };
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
export function positionOf(ids: Float64Array, id: number, from = 0, to = ids.length): number {
  let low = from;
  for (let high = to; low < high;) {
    const middle = (low + high) >>> 1;
    if (ids[middle]! < id) low = middle + 1;
    else high = middle;
  }
  return ids[low] === id ? low : -1;
}

export function without(ids: Float64Array, others: Float64Array): Float64Array {
  return ids.filter((id) => positionOf(others, id) < 0);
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
