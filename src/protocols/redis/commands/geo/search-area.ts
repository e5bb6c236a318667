// The area of a search, a circle or a rectangle, and the cells that cover it.
//
// The cell around the center is chosen large enough that it and its eight neighbours contain the whole area:
//
//   ┌───┬───┬───┐
//   │   │ ╭─┼─╮ │      Neighbours that the area does not reach are left out,
//   ├───┼─┼─┼─┼─┤      here the three in the west and the three in the south.
//   │   │ ╰─┼─╯ │
//   ├───┼───┼───┤
//   │   │   │   │
//   └───┴───┴───┘
//
// The order of the cells decides the order of an unsorted reply, so it is the same as in Redis.
import { EARTH_RADIUS_M, degreesOf, distanceM, radiansOf } from "./distances";
import type { Position } from "./distances";
import { FINEST, boundsOf, cellAt } from "./grid";
import type { Bounds, Cell } from "./grid";

/** Half of the equator in the Mercator projection. */
const MERCATOR_MAX_M = 20037726.37;

/** Far more than any rounding error: about 10 cm. */
const SLACK_DEGREES = 1e-6;

export interface SearchArea {
  readonly center: Position;
  readonly isCircle: boolean;
  /** How far the area reaches to the west and the east, and to the south and the north. */
  readonly halfWidthM: number;
  readonly halfHeightM: number;
  /** The largest distance from the center. */
  readonly reachM: number;
}

/** The distance of a position from the center; undefined if it lies outside. */
export function distanceInside(area: SearchArea, position: Position): number | undefined {
  const { center, isCircle, halfWidthM, halfHeightM, reachM } = area;
  if (isCircle) {
    const distance = distanceM(center, position);
    return distance > reachM ? undefined : distance;
  }
  const { longitude, latitude } = position;
  if (distanceM(position, { longitude, latitude: center.latitude }) > halfHeightM) return undefined;
  if (distanceM(position, { longitude: center.longitude, latitude }) > halfWidthM) return undefined;
  return distanceM(center, position);
}

/**
 * Returns a test without trigonometry that passes every position in the area, and few others. Most places in the cells fail it.
 *
 * The way to a position is no shorter than their difference in latitude. In between those latitudes, a parallel is no shorter than the one
 * nearest to the pole. The haversine formula then gives a limit for the difference in longitude.
 */
export function roughTestOf({
  center,
  halfWidthM,
  halfHeightM,
}: SearchArea): (position: Position) => boolean {
  const height = degreesOf(halfHeightM / EARTH_RADIUS_M) + SLACK_DEGREES;
  const shortestParallel = Math.cos(radiansOf(Math.min(90, Math.abs(center.latitude) + height)));
  // An angle is never less than its sine.
  const sine = halfWidthM / EARTH_RADIUS_M / 2 / shortestParallel;
  const width = sine < 0.5 ? degreesOf(2 * Math.asin(sine)) + SLACK_DEGREES : Infinity;
  return ({ longitude, latitude }) => {
    const across = Math.abs(longitude - center.longitude);
    return Math.abs(latitude - center.latitude) <= height && Math.min(across, 360 - across) <= width;
  };
}

export function coveringCells(area: SearchArea): Cell[] {
  const box = boxAround(area);
  let step = stepFor(area.reachM, area.center.latitude);
  let center = cellAt(area.center, step);
  if (step > 1 && !reaches(center, box)) center = cellAt(area.center, --step);
  const { west, east, south, north } = boundsOf(center);
  const leavesOut = step >= 2;
  const hasWest = !(leavesOut && west < box.west);
  const hasEast = !(leavesOut && east > box.east);
  const hasSouth = !(leavesOut && south < box.south);
  const hasNorth = !(leavesOut && north > box.north);
  const cells = [center];
  const add = (isNeeded: boolean, columns: number, rows: number): void => {
    if (!isNeeded) return;
    const cell = neighbour(center, columns, rows);
    // If the cells are very large, neighbours on both sides are the same.
    const last = cells[cells.length - 1]!;
    const isSame = cells.length > 1 && cell.column === last.column && cell.row === last.row;
    if (!isSame) cells.push(cell);
  };
  add(hasNorth, 0, 1);
  add(hasSouth, 0, -1);
  add(hasEast, 1, 0);
  add(hasWest, -1, 0);
  add(hasNorth && hasEast, 1, 1);
  add(hasNorth && hasWest, -1, 1);
  add(hasSouth && hasEast, 1, -1);
  add(hasSouth && hasWest, -1, -1);
  return cells;
}

/** Whether the nearest neighbours contain the borders of the area. */
function reaches(center: Cell, box: Bounds): boolean {
  return (
    boundsOf(neighbour(center, 0, 1)).north >= box.north &&
    boundsOf(neighbour(center, 0, -1)).south <= box.south &&
    boundsOf(neighbour(center, 1, 0)).east >= box.east &&
    boundsOf(neighbour(center, -1, 0)).west <= box.west
  );
}

/** Both axes go round: behind the last column comes the first one. */
function neighbour({ column, row, step }: Cell, columns: number, rows: number): Cell {
  const mask = (1 << step) - 1;
  return {
    column: columns === 0 ? column : (column + columns) & mask,
    row: rows === 0 ? row : (row + rows) & mask,
    step,
  };
}

/** How often the axes are halved to get cells that are a little larger than the area. */
function stepFor(reachM: number, latitude: number): number {
  if (reachM === 0) return FINEST;
  let step = -1;
  for (let meters = reachM; meters < MERCATOR_MAX_M; meters *= 2) step++;
  // Near the poles, cells are narrower.
  if (Math.abs(latitude) > 66) step--;
  if (Math.abs(latitude) > 80) step--;
  return Math.max(1, Math.min(FINEST, step));
}

/** The smallest box in degrees around the area. Its width is that of the side which is nearer to the pole. */
function boxAround({ center, halfWidthM, halfHeightM }: SearchArea): Bounds {
  const { longitude, latitude } = center;
  const height = degreesOf(halfHeightM / EARTH_RADIUS_M);
  const widest = latitude < 0 ? latitude - height : latitude + height;
  const width = degreesOf(halfWidthM / EARTH_RADIUS_M / Math.cos(radiansOf(widest)));
  return {
    west: longitude - width,
    east: longitude + width,
    south: latitude - height,
    north: latitude + height,
  };
}
