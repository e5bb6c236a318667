// The table of commands for whole databases.
import type { CommandSpec } from "../../table/command";
import { Flags, NO_KEYS, Tips, evaluated, inGroup } from "../../table/rows";
import { dbsize, dbsizeShort, flushing, keys, keysShort, overAllKeys, swapdb } from "./keyspace";
import type { KeyspaceContext } from "./keyspace";
import { scan, scanShort } from "./scan";
import { randomkey, randomkeyShort } from "./random-key";

export const KEYSPACE_COMMANDS: readonly CommandSpec<KeyspaceContext>[] = [
  ...inGroup("generic", [
    evaluated(
      "keys",
      2,
      Flags.read,
      NO_KEYS,
      { ...overAllKeys(keys), short: keysShort },
      {
        tips: ["request_policy:all_shards", "nondeterministic_output_order"],
        categories: ["keyspace", "dangerous"],
      },
    ),
    evaluated(
      "scan",
      -2,
      Flags.read,
      NO_KEYS,
      { ...overAllKeys(scan), short: scanShort },
      {
        tips: ["nondeterministic_output", "request_policy:special"],
      },
    ),
    evaluated(
      "randomkey",
      1,
      Flags.read,
      NO_KEYS,
      { ...overAllKeys(randomkey), short: randomkeyShort },
      {
        tips: ["request_policy:all_shards", "nondeterministic_output"],
      },
    ),
  ]),
  ...inGroup("server", [
    evaluated(
      "dbsize",
      1,
      Flags.fastRead,
      NO_KEYS,
      { ...overAllKeys(dbsize), short: dbsizeShort },
      {
        tips: ["request_policy:all_shards", "response_policy:agg_sum"],
        categories: ["keyspace"],
      },
    ),
    evaluated("flushdb", -1, Flags.write, NO_KEYS, flushing(false), {
      ...Tips.allShards,
      categories: ["keyspace", "dangerous"],
    }),
    evaluated("flushall", -1, Flags.write, NO_KEYS, flushing(true), {
      ...Tips.allShards,
      categories: ["keyspace", "dangerous"],
    }),
    evaluated("swapdb", 3, Flags.fastWrite, NO_KEYS, swapdb, { categories: ["keyspace", "dangerous"] }),
  ]),
];
