// The cases for commands on keys of any type, and on all keys.
import type { Recipe } from "../requests";
import { alike, serial } from "./recipes";
import type { Recipes } from "./recipes";

/** The commands whose cost depends on the type. `variant` follows their names. */
function forType(variant: string): Record<string, string | Recipe> {
  const cases = {
    copy: "COPY {key} {key}:result REPLACE",
    rename: serial("RENAME {key} {key}:away; RENAME {key}:away {key}"),
    dump: "DUMP {key}",
    restore: { before: "DUMP {key}", request: "RESTORE {key}:result 0 {answer} REPLACE" },
    expire: "EXPIRE {key} {rising}",
    "memory|usage": "MEMORY USAGE {key}",
  };
  return Object.fromEntries(Object.entries(cases).map(([name, recipe]) => [`${name}${variant}`, recipe]));
}

export const KEYS: Recipes = {
  string: {
    ...forType(""),
    ...alike("exists touch type object|encoding object|idletime object|refcount", "NAME {key}"),
    "object|freq": {
      before: "CONFIG SET maxmemory-policy allkeys-lfu",
      request: "OBJECT FREQ {key}",
      after: "CONFIG SET maxmemory-policy noeviction",
    },
    pexpire: "PEXPIRE {key} {rising}000",
    expireat: "EXPIREAT {key} 410{rising}",
    pexpireat: "PEXPIREAT {key} 410{rising}000",
    ...alike("ttl pttl expiretime pexpiretime", "NAME {key}"),
    persist: "EXPIRE {key} {rising}; PERSIST {key}",
    ...alike("del unlink", "SET {new} {value}; NAME {new}"),
    renamenx: serial("RENAMENX {key} {key}:away; RENAMENX {key}:away {key}"),
    move: serial("MOVE {key} 9; SELECT 9; MOVE {key} 0; SELECT 0"),
  },
  hash: forType(" hash"),
  list: forType(" list"),
  set: forType(" set"),
  sortedSet: forType(" zset"),
  stream: forType(" stream"),
  keyspace: {
    ...alike("dbsize randomkey", "NAME"),
    keys: "KEYS *7",
    scan: "SCAN 0 COUNT 100",
    "scan match": "SCAN 0 MATCH *7 COUNT {size}",
  },
};

/** These run last, because they remove the data of other cases. */
export const WHOLE_DATABASES: Recipes = {
  nothing: { swapdb: serial("SWAPDB 10 11") },
  absent: {
    flushdb: serial("SELECT 10; MSET {allPairs}; FLUSHDB; SELECT 0"),
    flushall: { ...serial("MSET {allPairs}; FLUSHALL"), before: "FLUSHALL" },
  },
};
