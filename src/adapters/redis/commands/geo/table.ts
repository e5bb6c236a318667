// The table of commands for places. They are stored in sorted sets, so there is no type of their own.
import { Access, Flags, evaluated, inGroup, key, twoKeys } from "../../table/rows";
import type { Keys } from "../../table/rows";
import type { KeySpecification } from "../../table/context";
import { positionsAt } from "../../table/command-keys";
import type { DataCommand } from "../../table/data-context";
import { geoadd, geodist, geohash, geopos } from "./places";
import { search } from "./search";

/** The keys of the older searches that may store. Their target is behind an option, at the position `from` or later. */
function storingKeys(from: number): Keys {
  const keySpecifications: KeySpecification[] = [
    { keys: [1, 1, 1], access: Access.read },
    { keys: { keyword: "STORE", from }, access: Access.overwrite },
    { keys: { keyword: "STOREDIST", from }, access: Access.overwrite },
  ];
  return {
    keys: [1, 1, 1],
    findKeys: (args, nameAt) => keySpecifications.flatMap(({ keys }) => positionsAt(keys, args, nameAt)),
    keySpecifications,
  };
}

const AROUND_POSITION = { keyAt: 1, center: "position" } as const;
const AROUND_MEMBER = { keyAt: 1, center: "member" } as const;

export const GEO_COMMANDS: readonly DataCommand[] = inGroup("geo", [
  evaluated("geoadd", -5, Flags.add, key(Access.update), geoadd),
  evaluated("geodist", -4, Flags.read, key(Access.read), geodist),
  evaluated("geohash", -2, Flags.read, key(Access.read), geohash),
  evaluated("geopos", -2, Flags.read, key(Access.read), geopos),
  evaluated("geosearch", -7, Flags.read, key(Access.read), search({ keyAt: 1 })),
  evaluated(
    "geosearchstore",
    -8,
    Flags.add,
    twoKeys(Access.overwrite, Access.read),
    search({ keyAt: 2, targetAt: 1 }, "geosearchstore"),
  ),
  evaluated("georadius", -6, Flags.add, storingKeys(6), search({ ...AROUND_POSITION, mayStore: true })),
  evaluated("georadius_ro", -6, Flags.read, key(Access.read), search(AROUND_POSITION)),
  evaluated("georadiusbymember", -5, Flags.add, storingKeys(5), search({ ...AROUND_MEMBER, mayStore: true })),
  evaluated("georadiusbymember_ro", -5, Flags.read, key(Access.read), search(AROUND_MEMBER)),
]);
