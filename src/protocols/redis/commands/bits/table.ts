// The table of commands for bitmaps.
import type { DataCommand } from "../../table/data-context";
import { Access, Flags, evaluated, inGroup, key, keyAnd, keyRange, staging } from "../../table/rows";
import { bitcount, bitpos, getbit, setbit } from "./bitmaps";
import { bitfield } from "./bit-fields";
import { bitop } from "./bit-operations";

export const BITMAP_COMMANDS: readonly DataCommand[] = inGroup("bitmap", [
  evaluated("setbit", 4, Flags.add, key(Access.modify), setbit),
  evaluated("getbit", 3, Flags.fastRead, key(Access.read), getbit),
  evaluated("bitcount", -2, Flags.read, key(Access.read), bitcount),
  evaluated("bitpos", -3, Flags.read, key(Access.read), bitpos),
  evaluated(
    "bitfield",
    -2,
    Flags.add,
    key(["RW", "access", "update", "variable_flags"]),
    (context) => bitfield(context, false),
    { keyNotes: "This command allows both access and modification of the key" },
  ),
  evaluated("bitfield_ro", -2, Flags.fastRead, key(Access.read), (context) => bitfield(context, true)),
  evaluated("bitop", -4, Flags.add, keyAnd(Access.overwrite, keyRange(Access.read, 3), 2), staging(bitop)),
]);
