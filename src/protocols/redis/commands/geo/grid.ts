// Places on earth as scores of a sorted set. Places that are near one another mostly have similar scores.
//
// Both axes are halved 26 times, which gives cells of about half a meter. A score is the cell's column and row as one number
// of 52 bits, which take turns. In an example with 3 halvings instead of 26:
//
//   column  1 0 1      (longitude)
//   row      0 1 1     (latitude)       →  score 10 01 11
//
// Without its last two bits, a score names the cell that is twice as wide and high. So all places in a larger cell have
// scores in one range, and a search reads only a few ranges.
import type { Position } from "./distances";

const LONGITUDE_MAX = 180;
/** The limit of the Mercator projection. */
const LATITUDE_MAX = 85.05112878;

/** How often the axes are halved for the score of a place. */
export const FINEST = 26;
const FINEST_SHARE = 2 ** -FINEST;
const HIGH = 2 ** 32;

export interface Cell {
  readonly column: number;
  readonly row: number;
  /** How often the axes are halved. */
  readonly step: number;
}

export interface Bounds {
  readonly west: number;
  readonly east: number;
  readonly south: number;
  readonly north: number;
}

export function isOnGrid({ longitude, latitude }: Position): boolean {
  return Math.abs(longitude) <= LONGITUDE_MAX && Math.abs(latitude) <= LATITUDE_MAX;
}

/** Like in Redis, a place on the last meridian or parallel lies in a cell beyond the last one. */
export function cellAt(
  { longitude, latitude }: Position,
  step: number,
  latitudeMax: number = LATITUDE_MAX,
): Cell {
  return {
    column: Math.floor(((longitude + LONGITUDE_MAX) / (2 * LONGITUDE_MAX)) * (1 << step)),
    row: Math.floor(((latitude + latitudeMax) / (2 * latitudeMax)) * (1 << step)),
    step,
  };
}

export function boundsOf({ column, row, step }: Cell): Bounds {
  const cells = 1 << step;
  return {
    west: -LONGITUDE_MAX + (column / cells) * (2 * LONGITUDE_MAX),
    east: -LONGITUDE_MAX + ((column + 1) / cells) * (2 * LONGITUDE_MAX),
    south: -LATITUDE_MAX + (row / cells) * (2 * LATITUDE_MAX),
    north: -LATITUDE_MAX + ((row + 1) / cells) * (2 * LATITUDE_MAX),
  };
}

/** The places in a cell have scores from `from` up to, but not including, `to`. */
export function scoresOf({ column, row, step }: Cell): { readonly from: number; readonly to: number } {
  const low = (spread(row & 0xffff) | (spread(column & 0xffff) << 1)) >>> 0;
  const high = spread(row >>> 16) | (spread(column >>> 16) << 1);
  const number = high * HIGH + low;
  const side = 1 << (FINEST - step);
  const scale = side * side;
  return { from: number * scale, to: (number + 1) * scale };
}

export function scoreAt(position: Position): number {
  return scoresOf(cellAt(position, FINEST)).from;
}

/** The middle of the cell that a score names. A score that is no place gives some position, too. */
export function positionOf(score: number): Position {
  const whole = Math.trunc(score);
  const low = whole >>> 0;
  const high = Math.floor(whole / HIGH) >>> 0;
  const column = gathered(low >>> 1) + gathered(high >>> 1) * 0x10000;
  const row = gathered(low) + gathered(high) * 0x10000;
  return { longitude: middleOf(column, LONGITUDE_MAX), latitude: middleOf(row, LATITUDE_MAX) };
}

/** On one axis. Computed from both borders, so that it is rounded as in Redis. */
function middleOf(cell: number, max: number): number {
  const lower = -max + cell * FINEST_SHARE * (2 * max);
  const upper = -max + (cell + 1) * FINEST_SHARE * (2 * max);
  return within((lower + upper) / 2, max);
}

function within(degrees: number, max: number): number {
  return Math.max(-max, Math.min(max, degrees));
}

/** Puts a 0 before each of 16 bits: 1101 becomes 01010001. */
function spread(bits: number): number {
  let spaced = (bits | (bits << 8)) & 0x00ff00ff;
  spaced = (spaced | (spaced << 4)) & 0x0f0f0f0f;
  spaced = (spaced | (spaced << 2)) & 0x33333333;
  return (spaced | (spaced << 1)) & 0x55555555;
}

/** The inverse of `spread`. Ignores the bits in between. */
function gathered(spaced: number): number {
  let bits = spaced & 0x55555555;
  bits = (bits | (bits >>> 1)) & 0x33333333;
  bits = (bits | (bits >>> 2)) & 0x0f0f0f0f;
  bits = (bits | (bits >>> 4)) & 0x00ff00ff;
  return (bits | (bits >>> 8)) & 0xffff;
}
