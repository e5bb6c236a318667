// Random forms of the commands on places. Most places lie around three points, so that searches of every size find some.
import type { ByteString } from "../../../src/base/primitives/index";
import { APART, COMMON_PLACES, plain } from "../command-maker";
import type { CommandMaker, RandomCommand } from "../command-maker";

type Generate = (make: CommandMaker) => RandomCommand;

/** Tags that usually succeed on an existing key. */
export const GEO_TAGS: readonly string[] = [
  "GEOADD",
  "GEOADD NX",
  "GEOADD XX",
  "GEOADD CH",
  "GEODIST",
  "GEOHASH",
  "GEOPOS",
  "GEOSEARCH",
  "GEOSEARCHSTORE",
  "GEORADIUS",
  "GEORADIUSBYMEMBER",
  "GEORADIUS_RO",
  "GEORADIUSBYMEMBER_RO",
  ...["BYRADIUS", "BYBOX", "FROMMEMBER", "FROMLONLAT", "ASC", "DESC", "COUNT", "ANY"].flatMap((option) => [
    `GEOSEARCH ${option}`,
    `GEOSEARCHSTORE ${option}`,
  ]),
  ...["WITHCOORD", "WITHDIST", "WITHHASH"].flatMap((option) => [
    `GEOSEARCH ${option}`,
    `GEORADIUS ${option}`,
  ]),
  "GEOSEARCHSTORE STOREDIST",
  "GEORADIUS STORE",
  "GEORADIUS STOREDIST",
];

/** Searches store distances only here, because their last digits may differ from those of Redis. */
const DISTANCES = "distances";
const CENTERS = [
  [13.4, 52.5],
  [-179.9, -17.8],
  [25, 84.9],
] as const;
const WRONG_POSITIONS = [
  ["181", "0"],
  ["0", "85.06"],
  ["x", "0"],
  ["0", "nan"],
  ["-inf", "1e25"],
] as const;
const UNITS = ["m", "km", "ft", "mi"];

function position(make: CommandMaker): readonly ByteString[] {
  const { random } = make;
  if (random.chance(0.01)) return random.pick(WRONG_POSITIONS);
  const offset = (size: number): number => size * (random.below(2_000_001) / 1_000_000 - 1);
  if (random.chance(0.2)) return [String(offset(180)), String(offset(85.05))];
  const [longitude, latitude] = random.pick(CENTERS);
  const size = random.pick([0.01, 0.03, 0.09]);
  return [String(longitude + offset(size)), String(latitude + offset(size))];
}

/** Most commands use a few members, which then exist. */
function member(make: CommandMaker): ByteString {
  const { random } = make;
  if (random.chance(0.01)) return make.longName();
  return `p${random.below(random.chance(0.9) ? COMMON_PLACES.length : 300)}`;
}

function geoadd(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = random.chance(0.3) ? APART : make.key("places");
  const options: ByteString[] = [];
  if (random.chance(0.3)) options.push(random.pick(["NX", "XX"]));
  if (random.chance(0.3)) options.push("CH");
  const count = random.chance(0.1) ? random.between(50, 200) : random.between(1, 4);
  const isMany = count > 4;
  const places = Array.from({ length: count }, (_, i) => [
    ...position(make),
    isMany ? `p${i}` : member(make),
  ]);
  return plain(make.words("GEOADD", key, ...options, ...places.flat()), [key], ...options);
}

function geodist(make: CommandMaker): RandomCommand {
  const key = make.key("places");
  const unit = make.random.chance(0.5) ? [make.random.pick(UNITS)] : [];
  return plain(make.words("GEODIST", key, member(make), member(make), ...unit), [key]);
}

function onMembers(name: string): Generate {
  return (make) => {
    const key = make.key("places");
    const members = Array.from({ length: make.random.below(4) }, () => member(make));
    return plain(make.words(name, key, ...members), [key]);
  };
}

function length(make: CommandMaker): ByteString {
  const { random } = make;
  if (random.chance(0.01)) return random.pick(["-1", "x", "0"]);
  return String(random.pick([0.01, 1, 30, 400, 8000, 20_000]) * (1 + random.below(1000) / 300));
}

/** The options that all searches have. */
function commonOptions(make: CommandMaker, stores: boolean): ByteString[][] {
  const { random } = make;
  const options: ByteString[][] = [];
  if (random.chance(0.4)) options.push([random.pick(["ASC", "DESC"])]);
  if (random.chance(0.4)) {
    options.push(["COUNT", String(random.between(random.chance(0.02) ? 0 : 1, 30))]);
    if (random.chance(0.4)) options.push(["ANY"]);
  }
  for (const field of ["WITHCOORD", "WITHDIST", "WITHHASH"]) {
    if (random.chance(stores ? 0.005 : 0.4)) options.push([field]);
  }
  return options;
}

function searchedKey(make: CommandMaker, options: readonly ByteString[][]): ByteString {
  return options.some(([word]) => word === "COUNT") ? APART : make.key("places");
}

function geosearch(make: CommandMaker): RandomCommand {
  const { random } = make;
  const stores = random.chance(0.3);
  const options = commonOptions(make, stores);
  const key = searchedKey(make, options);
  options.push(random.chance(0.3) ? ["FROMMEMBER", member(make)] : ["FROMLONLAT", ...position(make)]);
  const unit = random.pick(UNITS);
  options.push(
    random.chance(0.5) ? ["BYRADIUS", length(make), unit] : ["BYBOX", length(make), length(make), unit],
  );
  const storesDistances = stores && random.chance(0.3);
  if (storesDistances) options.push(["STOREDIST"]);
  random.shuffle(options);
  const target = stores ? [storesDistances ? DISTANCES : make.key("places")] : [];
  const words = make.words(stores ? "GEOSEARCHSTORE" : "GEOSEARCH", ...target, key, ...options.flat());
  return plain(words, [key], ...options.map(([word]) => word!));
}

function georadius(make: CommandMaker): RandomCommand {
  const { random } = make;
  const isAroundMember = random.chance(0.3);
  const isReadOnly = random.chance(0.4);
  const target = isReadOnly ? undefined : random.pick([undefined, undefined, "STORE", "STOREDIST"]);
  const options = commonOptions(make, target !== undefined);
  const key = searchedKey(make, options);
  if (target !== undefined) options.push([target, target === "STORE" ? make.key("places") : DISTANCES]);
  random.shuffle(options);
  const center = isAroundMember ? [member(make)] : position(make);
  const name = `GEORADIUS${isAroundMember ? "BYMEMBER" : ""}${isReadOnly ? "_RO" : ""}`;
  const words = make.words(name, key, ...center, length(make), random.pick(UNITS), ...options.flat());
  return plain(words, [key], ...options.map(([word]) => word!));
}

function readDistances(make: CommandMaker): RandomCommand {
  return plain(make.words("ZRANGE", DISTANCES, 0, -1, "WITHSCORES"), [DISTANCES]);
}

export const GEO_GENERATORS: readonly (readonly [weight: number, generate: Generate])[] = [
  [40, geoadd],
  [15, geodist],
  [10, onMembers("GEOHASH")],
  [10, onMembers("GEOPOS")],
  [60, geosearch],
  [40, georadius],
  [5, readDistances],
];
