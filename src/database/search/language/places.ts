// Places on the earth, as GEO fields and queries name them.

import type { ByteString } from "../../../base/primitives/index";
import { numberOf } from "./words";

export type GeoPoint = readonly [longitude: number, latitude: number];

/** The same sphere as for GEODIST. */
const EARTH_RADIUS_METERS = 6_372_797.560856;
const MAX_LATITUDE = 85.05112878;
const RADIAN = 180 / Math.PI;

export const METERS_OF_UNITS = { M: 1, KM: 1000, MI: 1609.34, FT: 0.3048 } as const;

/** Reads "longitude,latitude". undefined if that is no place. */
export function placeOf(text: ByteString): GeoPoint | undefined {
  const [longitude = NaN, latitude = NaN, ...more] = text.trim().split(/[ ,]+/, 3).map(numberOf);
  const isPlace = Math.abs(longitude) <= 180 && Math.abs(latitude) <= MAX_LATITUDE && more.length === 0;
  return isPlace ? [longitude, latitude] : undefined;
}

export function metersBetween(one: GeoPoint, other: GeoPoint): number {
  const haversine = (degrees: number): number => Math.sin(degrees / RADIAN / 2) ** 2;
  const cosines = Math.cos(one[1] / RADIAN) * Math.cos(other[1] / RADIAN);
  const share = haversine(one[1] - other[1]) + cosines * haversine(one[0] - other[0]);
  return 2 * EARTH_RADIUS_METERS * Math.asin(Math.sqrt(Math.min(1, share)));
}

/** No place within this distance differs by more degrees of latitude. */
export function degreesOf(meters: number): number {
  return (meters / EARTH_RADIUS_METERS) * RADIAN + 1e-9;
}
