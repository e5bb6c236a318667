// The table of commands for serialized values and dump files.
import type { CommandSpec } from "../../table/context";
import { Access, Flags, Tips, evaluated, inGroup, key, local, staging } from "../../table/rows";
import { dump } from "./dump";
import { restore } from "./restore";
import { replconf, sync } from "./sync";

export const SERIALIZATION_COMMANDS: readonly CommandSpec[] = [
  ...inGroup("generic", [
    evaluated("dump", 2, Flags.read, key(Access.read), dump, Tips.varying),
    evaluated("restore", -4, Flags.add, key(Access.overwrite), staging(restore), {
      categories: ["keyspace", "dangerous"],
    }),
  ]),
  ...inGroup("server", [
    local("sync", 1, ["admin", "noscript", "no_async_loading", "no_multi"], sync),
    local("replconf", -1, ["admin", "noscript", "loading", "stale", "allow_busy"], replconf),
  ]),
];
