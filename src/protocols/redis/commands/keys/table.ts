// The table of commands for keys of any type.
import type { DataCommand } from "../../table/data-context";
import { Access, Flags, Tips, evaluated, inGroup, key, keyRange, twoKeys, staging } from "../../table/rows";
import { del, exists, type, withoutUse } from "./keys";
import { expire, persist, ttl } from "./expiry";
import { copiedTo, copy, databaseIn, move, rename, renamenx } from "./key-transfer";
import { OBJECT } from "./object";
import { TIME_UNITS } from "./expiry-time";

export const KEY_COMMANDS: readonly DataCommand[] = inGroup("generic", [
  evaluated("del", -2, Flags.write, keyRange(["RM", "delete"]), del, Tips.summed),
  evaluated("unlink", -2, Flags.fastWrite, keyRange(["RM", "delete"]), del, Tips.summed),
  evaluated("exists", -2, Flags.fastRead, keyRange(Access.inspect), withoutUse(exists), Tips.summed),
  evaluated("touch", -2, Flags.fastRead, keyRange(Access.inspect), exists, Tips.summed),
  evaluated("type", 2, Flags.fastRead, key(Access.inspect), withoutUse(type)),
  evaluated("expire", -3, Flags.fastWrite, key(Access.update), expire("expire", TIME_UNITS.EX)),
  evaluated("pexpire", -3, Flags.fastWrite, key(Access.update), expire("pexpire", TIME_UNITS.PX)),
  evaluated("expireat", -3, Flags.fastWrite, key(Access.update), expire("expireat", TIME_UNITS.EXAT)),
  evaluated("pexpireat", -3, Flags.fastWrite, key(Access.update), expire("pexpireat", TIME_UNITS.PXAT)),
  evaluated("persist", 2, Flags.fastWrite, key(Access.update), persist),
  evaluated("ttl", 2, Flags.fastRead, key(Access.read), withoutUse(ttl(TIME_UNITS.EX)), Tips.varying),
  evaluated("pttl", 2, Flags.fastRead, key(Access.read), withoutUse(ttl(TIME_UNITS.PX)), Tips.varying),
  evaluated("expiretime", 2, Flags.fastRead, key(Access.read), withoutUse(ttl(TIME_UNITS.EXAT))),
  evaluated("pexpiretime", 2, Flags.fastRead, key(Access.read), withoutUse(ttl(TIME_UNITS.PXAT))),
  evaluated("rename", 3, Flags.write, twoKeys(Access.take, Access.overwrite), {
    ...staging(rename),
    usesUnnamedKeys: true,
  }),
  evaluated("renamenx", 3, Flags.fastWrite, twoKeys(Access.take, Access.create), {
    ...staging(renamenx),
    usesUnnamedKeys: true,
  }),
  evaluated("copy", -3, Flags.add, twoKeys(Access.read, Access.overwrite), {
    ...staging(copy),
    targetDatabase: copiedTo,
  }),
  evaluated("move", 3, Flags.fastWrite, key(Access.modify), {
    ...staging(move),
    targetDatabase: (args) => databaseIn(args, 2),
  }),
  OBJECT,
]);
