// The table of commands for keys of any type.
import type { DataCommand } from "../../table/data-context";
import { Access, Flags, Tips, evaluated, inGroup, key, keyRange, twoKeys } from "../../table/rows";
import { del, exists, type } from "./keys";
import { expire, expireat, expiretime, persist, pexpire, pexpireat, pexpiretime, pttl, ttl } from "./expiry";
import { copyPlan, movePlan, renamePlan, transferOf } from "./key-transfer";
import { OBJECT } from "./object";

export const KEY_COMMANDS: readonly DataCommand[] = inGroup("generic", [
  evaluated("del", -2, Flags.write, keyRange(["RM", "delete"]), del, Tips.summed),
  evaluated("unlink", -2, Flags.fastWrite, keyRange(["RM", "delete"]), del, Tips.summed),
  evaluated("exists", -2, Flags.fastRead, keyRange(Access.inspect), exists, Tips.summed),
  evaluated("touch", -2, Flags.fastRead, keyRange(Access.inspect), exists, Tips.summed),
  evaluated("type", 2, Flags.fastRead, key(Access.inspect), type),
  evaluated("expire", -3, Flags.fastWrite, key(Access.update), expire),
  evaluated("pexpire", -3, Flags.fastWrite, key(Access.update), pexpire),
  evaluated("expireat", -3, Flags.fastWrite, key(Access.update), expireat),
  evaluated("pexpireat", -3, Flags.fastWrite, key(Access.update), pexpireat),
  evaluated("persist", 2, Flags.fastWrite, key(Access.update), persist),
  evaluated("ttl", 2, Flags.fastRead, key(Access.read), ttl, Tips.varying),
  evaluated("pttl", 2, Flags.fastRead, key(Access.read), pttl, Tips.varying),
  evaluated("expiretime", 2, Flags.fastRead, key(Access.read), expiretime),
  evaluated("pexpiretime", 2, Flags.fastRead, key(Access.read), pexpiretime),
  evaluated("rename", 3, Flags.write, twoKeys(Access.take, Access.overwrite), transferOf(renamePlan(true))),
  evaluated(
    "renamenx",
    3,
    Flags.fastWrite,
    twoKeys(Access.take, Access.create),
    transferOf(renamePlan(false)),
  ),
  evaluated("copy", -3, Flags.add, twoKeys(Access.read, Access.overwrite), transferOf(copyPlan)),
  evaluated("move", 3, Flags.fastWrite, key(Access.modify), transferOf(movePlan)),
  OBJECT,
]);
