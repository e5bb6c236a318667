// Points and polygons in a plane. This file loads JSTS, so it is loaded only for the first shape.
import GeometryFactory from "jsts/org/locationtech/jts/geom/GeometryFactory.js";
import GeoJSONReader from "jsts/org/locationtech/jts/io/GeoJSONReader.js";
import RelateOp from "jsts/org/locationtech/jts/operation/relate/RelateOp.js";
import IsValidOp from "jsts/org/locationtech/jts/operation/valid/IsValidOp.js";

/** Only JSTS looks into it. */
export type Geometry = object;

export const RELATION_TESTS = {
  WITHIN: (one: Geometry, other: Geometry) => RelateOp.contains(other, one) === true,
  CONTAINS: (one: Geometry, other: Geometry) => RelateOp.contains(one, other) === true,
  INTERSECTS: (one: Geometry, other: Geometry) => RelateOp.intersects(one, other) === true,
};

const READER = new GeoJSONReader(new GeometryFactory());

/** A point is one ring with one point. */
export function geometryOf(rings: readonly (readonly (readonly number[])[])[]): Geometry {
  const isPoint = rings[0]!.length === 1;
  const geoJson = isPoint
    ? { type: "Point", coordinates: rings[0]![0] }
    : { type: "Polygon", coordinates: rings };
  return READER.read(geoJson) as Geometry;
}

export function isValid(geometry: Geometry): boolean {
  return IsValidOp.isValid(geometry);
}
