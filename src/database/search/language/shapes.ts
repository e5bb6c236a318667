// The points and polygons of GEOSHAPE fields. plane.ts compares them in a plane.
//
// On the sphere, an edge is a part of a great circle. The gnomonic projection makes these straight, but it shows only half of the sphere.
// So a shape must fit into a circle of 30 degrees. If two such circles meet, both shapes lie within 90 degrees of either center.

import type { ByteString } from "../../../base/primitives/index";
import type * as Plane from "./plane";
import { numberOf } from "./words";

export const COORDINATE_SYSTEMS = ["SPHERICAL", "FLAT"] as const;
export const RELATIONS = ["WITHIN", "CONTAINS", "INTERSECTS", "DISJOINT"] as const;
export type CoordinateSystem = (typeof COORDINATE_SYSTEMS)[number];
export type Relation = (typeof RELATIONS)[number];

/** x and y in the plane, or a vector of length 1 on the sphere. */
type Point = readonly number[];

export interface Shape {
  /** A point is one ring with one point. The first ring of a polygon is its border, and the others are holes. */
  readonly rings: readonly (readonly Point[])[];
  /** The lowest and the highest coordinate on each axis. */
  readonly extents: readonly (readonly [low: number, high: number])[];
  /** A circle around a shape on the sphere. Its radius is an angle. */
  readonly circle?: { readonly center: Point; readonly radius: number };
}

/** A comparison cannot be interrupted. */
const MAX = { points: 10_000, bytes: 512 * 1024, coordinate: 1e100 };
const MAX_RADIUS = (29.9 * Math.PI) / 180;
const ROUNDING = 1e-9;
const SHAPE = /^\s*(?:POINT\s*\(([^(),]*)\)|POLYGON\s*\((\s*\([^()]*\)(?:\s*,\s*\([^()]*\))*)\s*\))\s*$/i;

/** Reads well-known text. Returns a sentence if that is no valid shape. */
export function shapeOf(text: ByteString, system: CoordinateSystem): Shape | string {
  const shape = uncheckedShapeOf(text, system);
  return typeof shape === "string" || plane().isValid(geometryOf(shape, shape))
    ? shape
    : "the polygon crosses itself, or has no area";
}

/** For a shape that has been checked before. */
export function uncheckedShapeOf(text: ByteString, system: CoordinateSystem): Shape | string {
  const [, point, polygon] = (text.length > MAX.bytes ? null : SHAPE.exec(text)) ?? [];
  const lists = polygon?.match(/(?<=\()[^()]*/g) ?? (point === undefined ? [] : [point]);
  const rings = lists.map((list) => list.split(",").map((pair) => pair.trim().split(/\s+/, 3).map(numberOf)));
  const points = rings.flat();
  if (points.length === 0 || points.length > MAX.points)
    return `a shape is a POINT or a POLYGON of at most ${MAX.points} points`;
  const [maxX, maxY] = system === "FLAT" ? [MAX.coordinate, MAX.coordinate] : [180, 90];
  if (!points.every(([x, y, z]) => Math.abs(x!) <= maxX && Math.abs(y!) <= maxY && z === undefined))
    return `a point is two numbers, up to ${maxX} and ${maxY}`;
  if (
    polygon !== undefined &&
    rings.some((ring) => ring.length < 4 || ring[0]!.join() !== ring.at(-1)!.join())
  )
    return "a ring of a polygon has at least four points, and ends with its first one";
  if (system === "SPHERICAL") return onSphere(rings.map((ring) => ring.map(unitVectorOf)));
  return { rings, extents: [0, 1].map((axis) => extentOf(points, axis)) };
}

/** Returns a function that tells whether a shape has this relation to the given one. */
export function relationTest(
  relation: Exclude<Relation, "DISJOINT">,
  given: Shape,
): (shape: Shape) => boolean {
  const geometry = geometryOf(given, given);
  const holds = plane().RELATION_TESTS[relation];
  const areApart = ({ circle: one }: Shape, { circle: other }: Shape): boolean =>
    one !== undefined && angleBetween(one.center, other!.center) > one.radius + other!.radius;
  return (shape) => !areApart(shape, given) && holds(geometryOf(shape, given), geometry);
}

function extentOf(points: readonly Point[], axis: number): [low: number, high: number] {
  const values = points.map((point) => point[axis]!);
  return [Math.min(...values), Math.max(...values)];
}

function onSphere(rings: Shape["rings"]): Shape | string {
  const points = rings.flat();
  const center = normalized(
    [0, 1, 2].map((axis) => extentOf(points, axis).reduce((low, high) => low + high)),
  );
  const radius = Math.max(...points.map((point) => angleBetween(center, point))) + ROUNDING;
  if (!(radius <= MAX_RADIUS)) return "a SPHERICAL shape is at most 6,600 km wide";
  return {
    rings,
    circle: { center, radius },
    extents: center.map((middle) => [middle - radius, middle + radius]),
  };
}

/** A shape on the sphere is projected onto the plane that touches the center of `origin`. */
function geometryOf({ rings }: Shape, { circle }: Shape): Plane.Geometry {
  const flat = circle === undefined ? rings : rings.map((ring) => ring.map(projection(circle.center)));
  return plane().geometryOf(flat);
}

function plane(): typeof Plane {
  // oxlint-disable-next-line typescript/no-require-imports -- Most indexes never need it, and a job cannot wait for `import()`.
  return require("./plane") as typeof Plane;
}

function projection(center: Point): (point: Point) => Point {
  const first = normalized(cross(center, Math.abs(center[2]!) < 0.5 ? [0, 0, 1] : [1, 0, 0]));
  const second = cross(center, first);
  return (point) => [dot(point, first) / dot(point, center), dot(point, second) / dot(point, center)];
}

function unitVectorOf(degrees: Point): Point {
  const [longitude, latitude] = degrees.map((each) => (each * Math.PI) / 180) as [number, number];
  return [
    Math.cos(latitude) * Math.cos(longitude),
    Math.cos(latitude) * Math.sin(longitude),
    Math.sin(latitude),
  ];
}

function dot(one: Point, other: Point): number {
  return one.reduce((sum, each, axis) => sum + each * other[axis]!, 0);
}

function cross(one: Point, other: Point): Point {
  return [1, 2, 3].map(
    (next) => one[next % 3]! * other[(next + 1) % 3]! - one[(next + 1) % 3]! * other[next % 3]!,
  );
}

function normalized(vector: Point): Point {
  return vector.map((each) => each / Math.hypot(...vector));
}

function angleBetween(one: Point, other: Point): number {
  return Math.atan2(Math.hypot(...cross(one, other)), dot(one, other));
}
