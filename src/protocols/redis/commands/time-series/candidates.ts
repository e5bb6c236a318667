// The incarnations that a search by labels has found in the index, each as key ‖ version. The search marks those that pass a test.
//
// A hash table finds them by their version, which nearly always differs among the series of a group. A `Set` of strings would cost more
// than all the rest of a wide search.
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { VERSION_BYTES, getU32String } from "../../../../storage/engine/index";
import { eachInSteps } from "../many-arguments";

export type Incarnation = ByteString;

export function keyOf(incarnation: Incarnation): ByteString {
  return incarnation.slice(0, -VERSION_BYTES);
}

export class Candidates {
  markedCount = 0;
  private readonly marks: Uint8Array;
  /** Positions in `all`, plus 1. At least half of the places are empty. */
  private readonly places: Uint32Array;
  private readonly shift: number;

  private constructor(readonly all: readonly Incarnation[]) {
    this.marks = new Uint8Array(all.length);
    this.shift = Math.clz32(2 * all.length + 1);
    this.places = new Uint32Array(2 ** (32 - this.shift));
  }

  static *of(all: readonly Incarnation[]): Steps<Candidates> {
    const candidates = new Candidates(all);
    const { places } = candidates;
    yield* eachInSteps(all, (incarnation, at) => {
      let place = candidates.placeOf(incarnation);
      while (places[place] !== 0) place = (place + 1) % places.length;
      places[place] = at + 1;
    });
    return candidates;
  }

  /** Marks the candidate, if there is one, whose key is `keyed[keyAt, keyEnd)`, and whose version ends `versioned`. */
  mark(keyed: ByteString, keyAt: number, keyEnd: number, versioned: ByteString): void {
    const { all, marks, places } = this;
    const keyBytes = keyEnd - keyAt;
    for (let place = this.placeOf(versioned); places[place] !== 0; place = (place + 1) % places.length) {
      const at = places[place]! - 1;
      const candidate = all[at]!;
      const isNamed =
        candidate.length === keyBytes + VERSION_BYTES &&
        areEqual(candidate, keyBytes, versioned, versioned.length - VERSION_BYTES, VERSION_BYTES) &&
        areEqual(candidate, 0, keyed, keyAt, keyBytes);
      if (!isNamed) continue;
      this.markedCount += 1 - marks[at]!;
      marks[at] = 1;
      return;
    }
  }

  /** Those with a mark, or those without one, in their order. */
  *thatAre(isMarked: boolean): Steps<readonly Incarnation[]> {
    if (this.markedCount === (isMarked ? this.all.length : 0)) return this.all;
    const kept: Incarnation[] = [];
    yield* eachInSteps(
      this.all,
      (incarnation, at) => (this.marks[at] === 1) === isMarked && kept.push(incarnation),
    );
    return kept;
  }

  private placeOf(versioned: ByteString): number {
    const { length } = versioned;
    const mixed =
      Math.imul(getU32String(versioned, length - VERSION_BYTES), 0x85eb_ca6b) ^
      getU32String(versioned, length - 4);
    return Math.imul(mixed ^ (mixed >>> 13), 0x9e37_79b1) >>> this.shift;
  }
}

function areEqual(
  one: ByteString,
  oneAt: number,
  other: ByteString,
  otherAt: number,
  length: number,
): boolean {
  for (let at = 0; at < length; at++)
    if (one.charCodeAt(oneAt + at) !== other.charCodeAt(otherAt + at)) return false;
  return true;
}
