// Distances on earth by the haversine formula, with the same radius as in Redis. Like Redis, this takes the earth as a sphere,
// so a distance can be wrong by 0.5 %.

export interface Position {
  /** In degrees, like `latitude`. */
  readonly longitude: number;
  readonly latitude: number;
}

export const EARTH_RADIUS_M = 6372797.560856;
const RADIANS_PER_DEGREE = Math.PI / 180;

/** The meters in each unit that commands accept. */
export const METERS_PER_UNIT: readonly (readonly [unit: string, meters: number])[] = [
  ["M", 1],
  ["KM", 1000],
  ["FT", 0.3048],
  ["MI", 1609.34],
];

export function radiansOf(degrees: number): number {
  return degrees * RADIANS_PER_DEGREE;
}

export function degreesOf(radians: number): number {
  return radians / RADIANS_PER_DEGREE;
}

/** The distance between two positions in meters. */
export function distanceM(a: Position, b: Position): number {
  const across = Math.sin((radiansOf(b.longitude) - radiansOf(a.longitude)) / 2);
  const latitudeA = radiansOf(a.latitude);
  const latitudeB = radiansOf(b.latitude);
  if (across === 0) return EARTH_RADIUS_M * Math.abs(latitudeB - latitudeA);
  const along = Math.sin((latitudeB - latitudeA) / 2);
  const haversine = along * along + Math.cos(latitudeA) * Math.cos(latitudeB) * across * across;
  return 2 * EARTH_RADIUS_M * Math.asin(Math.sqrt(haversine));
}
