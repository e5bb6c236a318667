// Tests searches for places against a plain list of all places, and the frozen scores.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { distanceM } from "../../../../../../src/protocols/redis/commands/geo/distances";
import type { Position } from "../../../../../../src/protocols/redis/commands/geo/distances";
import { positionOf, scoreAt } from "../../../../../../src/protocols/redis/commands/geo/grid";
import { distanceInside, roughTestOf } from "../../../../../../src/protocols/redis/commands/geo/search-area";
import { RedisNode } from "../../redis-node";

function randomPosition(random: SeededRandom): Position {
  const within = (limit: number): number => limit * (random.below(2_000_001) / 1_000_000 - 1);
  return { longitude: within(180), latitude: within(85) };
}

test("a search finds every place in its circle, nearest first, and no other one", () => {
  const random = new SeededRandom(7);
  const node = new RedisNode();
  const client = node.connect();
  const places = Array.from({ length: 2000 }, (_, i) => ({ name: `p${i}`, ...randomPosition(random) }));
  client.call(
    "GEOADD",
    "g",
    ...places.flatMap(({ name, longitude, latitude }) => [longitude, latitude, name]),
  );
  node.isInMemory = () => random.chance(0.95);
  for (const km of [50, 400, 3000]) {
    for (let i = 0; i < 3; i++) {
      // Redis does not search across the last meridian.
      const center = { longitude: random.between(-60, 60), latitude: random.between(-45, 45) };
      const expected = places
        .map((place) => ({ name: place.name, km: distanceM(center, positionOf(scoreAt(place))) / 1000 }))
        .filter((place) => place.km <= km)
        .sort((a, b) => a.km - b.km)
        .map(({ name }) => name);
      const area = ["FROMLONLAT", center.longitude, center.latitude, "BYRADIUS", km, "km"] as const;
      expect(client.call("GEOSEARCH", "g", ...area, "ASC")).toEqual(expected);
      const nearest = expected.slice(0, 3);
      expect(client.call("GEOSEARCH", "g", ...area, "COUNT", 3)).toEqual(nearest);
      expect(client.call("GEOSEARCHSTORE", "near", "g", ...area, "COUNT", 3)).toBe(nearest.length);
    }
  }
});

test("the rough test passes every place inside an area, also near the poles and across the last meridian", () => {
  const random = new SeededRandom(8);
  let [inside, refused, wrong] = [0, 0, 0];
  for (let round = 0; round < 2000; round++) {
    const center = randomPosition(random);
    const isCircle = random.chance(0.5);
    const halfWidthM = 2 ** random.below(25);
    const halfHeightM = isCircle ? halfWidthM : 2 ** random.below(25);
    const area = {
      center,
      isCircle,
      halfWidthM,
      halfHeightM,
      reachM: isCircle ? halfWidthM : Math.hypot(halfWidthM, halfHeightM),
    };
    const mayBeInside = roughTestOf(area);
    for (let place = 0; place < 50; place++) {
      const step = randomPosition(random);
      const longitude = center.longitude + step.longitude * Math.min(1, halfWidthM / 4e6);
      const latitude = center.latitude + step.latitude * Math.min(1, halfHeightM / 8e6);
      const position = {
        longitude: ((longitude + 540) % 360) - 180,
        latitude: Math.max(-85, Math.min(85, latitude)),
      };
      const isInside = distanceInside(area, position) !== undefined;
      if (isInside) inside++;
      if (!mayBeInside(position)) [refused, wrong] = [refused + 1, wrong + Number(isInside)];
    }
  }
  expect([inside > 20_000, refused > 20_000, wrong]).toEqual([true, true, 0]);
});

test("places have the scores of Redis", () => {
  const palermo = { longitude: 13.361389, latitude: 38.115556 };
  expect(scoreAt(palermo)).toBe(3479099956230698);
  const found = positionOf(3479099956230698);
  expect(found.longitude).toBeCloseTo(palermo.longitude, 5);
  expect(found.latitude).toBeCloseTo(palermo.latitude, 5);
  const client = new RedisNode().connect();
  client.call("GEOADD", "g", palermo.longitude, palermo.latitude, "Palermo", 15.087269, 37.502669, "Catania");
  expect(client.call("GEODIST", "g", "Palermo", "Catania", "km")).toBe("166.2742");
  expect(client.call("GEOHASH", "g", "Palermo", "Catania", "Rome")).toEqual([
    "sqc8b49rny0",
    "sqdtr74hyu0",
    null,
  ]);
});
