// Eras let a cluster's time go back while its timestamps go on rising.
//
// The milliseconds of a timestamp are `era × 2^42 + time`. Timestamps are ordered by the whole number, and keys expire by the time alone.
// A cluster stays in era 0 unless its time is reset. The time lasts until the year 2109, and 48 bits hold 64 eras.
//
// Example: wrong clocks have taken a group to the year 2031, where its time stands still. A reset in 2027 logs "era 1, 2027". That
// timestamp is above "era 0, 2031", so no version is used twice. But keys now expire by 2027.

export const ERA_MS = 2 ** 42;
export const LAST_ERA = 63;

/** The era of a timestamp's milliseconds. */
export function eraOf(stampMs: number): number {
  return Math.floor(stampMs / ERA_MS);
}

/** The time of a timestamp's milliseconds, since the Unix epoch. */
export function timeInEra(stampMs: number): number {
  return stampMs < ERA_MS ? stampMs : stampMs % ERA_MS;
}

/** For data that is kept for a while, and sorted by timestamps. */
export interface Eras {
  /** The milliseconds that a timestamp of this past time had. All data that was written later has a higher timestamp. */
  stampAt(ms: number): number;
}

/** The eras of a cluster whose time was never reset. */
export const ONE_ERA: Eras = { stampAt: (ms) => ms };
