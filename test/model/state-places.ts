// Numbers the states of a model in the order in which they are found.
//
// States are plain data, and are compared by value. Most steps lead to a known state, and share most of their objects with it. So a
// hash and a comparison cost much less than a text of the whole state.

type Fields = Readonly<Record<string, unknown>>;

export class StatePlaces<State> {
  readonly states: State[] = [];
  /** The last place with each hash. */
  private readonly byHash = new Map<number, number>();
  /** For each place, the previous one with the same hash, or -1. */
  private readonly previous: number[] = [];

  /** Adds the state if it is new. */
  placeOf(state: State): number {
    // V8 stores integers of 30 bits without allocating.
    const hash = hashOf(state, 1) >> 2;
    const last = this.byHash.get(hash) ?? -1;
    for (let place = last; place >= 0; place = this.previous[place]!)
      if (areEqual(this.states[place], state)) return place;
    this.byHash.set(hash, this.states.length);
    this.previous.push(last);
    return this.states.push(state) - 1;
  }
}

function mix(hash: number, value: number): number {
  const product = Math.imul(hash ^ value, 0x9e3779b1);
  return product ^ (product >>> 15);
}

function hashOf(value: unknown, before: number): number {
  if (typeof value === "number") return mix(before, value);
  if (typeof value === "string") {
    let hash = before;
    for (let at = 0; at < value.length; at++) hash = (Math.imul(hash, 31) + value.charCodeAt(at)) | 0;
    return mix(hash, value.length);
  }
  if (typeof value !== "object" || value === null) return mix(before, value === true ? 1 : 2);
  let hash = before;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at++) hash = hashOf(value[at], hash);
    return mix(hash, ~value.length);
  }
  for (const name in value) hash = hashOf((value as Fields)[name], hash ^ name.charCodeAt(0));
  return mix(hash, 3);
}

function areEqual(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (typeof one !== "object" || typeof other !== "object" || one === null || other === null) return false;
  if (Array.isArray(one) || Array.isArray(other)) {
    if (!Array.isArray(one) || !Array.isArray(other) || one.length !== other.length) return false;
    for (let at = 0; at < one.length; at++) if (!areEqual(one[at], other[at])) return false;
    return true;
  }
  let fields = 0;
  for (const name in one) {
    const value = (one as Fields)[name];
    if (!areEqual(value, (other as Fields)[name]) || (value === undefined && !(name in other))) return false;
    fields++;
  }
  return fields === Object.keys(other).length;
}
