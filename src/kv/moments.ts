// The order of clock values.
import type { Moment } from "./locks/attempt";

export const FIRST_MOMENT: Moment = { ms: 0, counter: 0 };

export function isLater(one: Moment, other: Moment): boolean {
  return one.ms > other.ms || (one.ms === other.ms && one.counter > other.counter);
}

export function laterMoment(one: Moment, other: Moment): Moment {
  return isLater(other, one) ? other : one;
}

/** The counter has 16 bits on disk. */
export function nextMoment({ ms, counter }: Moment): Moment {
  return counter < 0xffff ? { ms, counter: counter + 1 } : { ms: ms + 1, counter: 0 };
}

/** The later one of two times that may be missing. */
export function laterIfAny(one: Moment | undefined, other: Moment | undefined): Moment | undefined {
  return one === undefined || other === undefined ? (one ?? other) : laterMoment(one, other);
}
