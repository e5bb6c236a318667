// The table of commands for places. They are stored in sorted sets, so there is no type of their own.
import { Access, Flags, evaluated, inGroup, key, twoKeys } from "../../table/rows";
import type { Keys, Row } from "../../table/rows";
import { storingResult } from "../collections/stored-result";
import type { KeySpecification } from "../../table/context";
import { positionsAt } from "../../table/command-keys";
import type { DataCommand, DataContext } from "../../table/data-context";
import { geoadd, geodist, geohash, geopos } from "./places";
import { search } from "./search";
import type { SearchForm } from "./search-options";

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

function storing(name: string, arity: number, form: SearchForm): Row<DataContext> {
  const keys = storingKeys(-arity);
  const run = search({ ...form, mayStore: true });
  return evaluated(name, arity, Flags.add, keys, {
    run,
    sharesGroup: (args) => (keys.findKeys!(args, 0).length > 1 ? "at any pause" : undefined),
  });
}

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
    storingResult(search({ keyAt: 2, targetAt: 1 }, "geosearchstore")),
  ),
  storing("georadius", -6, AROUND_POSITION),
  evaluated("georadius_ro", -6, Flags.read, key(Access.read), search(AROUND_POSITION)),
  storing("georadiusbymember", -5, AROUND_MEMBER),
  evaluated("georadiusbymember_ro", -5, Flags.read, key(Access.read), search(AROUND_MEMBER)),
]);
