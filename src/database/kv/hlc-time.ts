// The order of clock values.
import type { HlcTime } from "./locks/attempt";

export const FIRST_TIME: HlcTime = { ms: 0, counter: 0 };

export function isLater(one: HlcTime, other: HlcTime): boolean {
  return one.ms > other.ms || (one.ms === other.ms && one.counter > other.counter);
}

export function laterTime(one: HlcTime, other: HlcTime): HlcTime {
  return isLater(other, one) ? other : one;
}

/** The counter has 16 bits on disk. */
export function nextTime({ ms, counter }: HlcTime): HlcTime {
  return counter < 0xffff ? { ms, counter: counter + 1 } : { ms: ms + 1, counter: 0 };
}

/** The later one of two times that may be missing. */
export function laterIfAny(one: HlcTime | undefined, other: HlcTime | undefined): HlcTime | undefined {
  return one === undefined || other === undefined ? (one ?? other) : laterTime(one, other);
}
