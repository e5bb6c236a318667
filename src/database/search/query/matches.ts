// Sets of documents with a number for each, and their algebra. Pure. The loops are written out, because the methods of typed arrays are slow.

export interface Matches {
  /** Rising, and each once. */
  readonly ids: Float64Array;
  readonly scores: Float64Array;
}

/** The matches with the highest scores, and the number of all. */
export interface BestMatches extends Matches {
  readonly total: number;
}

export function scored(ids: Float64Array, score = 0): Matches {
  const scores = new Float64Array(ids.length);
  return { ids, scores: score === 0 ? scores : scores.fill(score) };
}

export const NO_MATCHES = scored(new Float64Array());

/** Sorts the ids in place, and drops repeated ones. */
export function distinct(ids: Float64Array): Matches {
  let rising = 1;
  while (rising < ids.length && ids[rising - 1]! <= ids[rising]!) rising++;
  if (rising < ids.length) ids.sort();
  let count = 0;
  for (let at = 0; at < ids.length; at++) if (at === 0 || ids[at] !== ids[at - 1]) ids[count++] = ids[at]!;
  return scored(ids.subarray(0, count));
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

/** Sets of about the same size are joined first, so a document is copied only log(n) times. */
export function union(all: Iterable<Matches>): Matches {
  const stack: Matches[] = [];
  for (let next of all) {
    while (stack.length > 0 && stack.at(-1)!.ids.length <= 2 * next.ids.length)
      next = merged(stack.pop()!, next, true, true);
    if (next.ids.length > 0) stack.push(next);
  }
  return stack.length === 0 ? NO_MATCHES : stack.reduceRight((one, other) => merged(one, other, true, true));
}

/** Without candidates, all matches stay. */
export function among(matches: Matches, candidates: Float64Array | undefined): Matches {
  return candidates === undefined ? matches : common(matches, scored(candidates));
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
  let next = 0;
  return filtered(matches, (id) => {
    while (next < others.length && others[next]! < id) next++;
    return next === others.length || others[next] !== id;
  });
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

const AT_ONCE = 4096;

/** The ids in parts, between which the time is checked. */
export function* partsOf(ids: Float64Array, check: () => void): Generator<Float64Array> {
  for (let at = 0; at < ids.length; at += AT_ONCE) {
    check();
    yield ids.subarray(at, at + AT_ONCE);
  }
}
