// The table of commands for streams and their consumer groups.
import { ValueType } from "../../../../storage/engine/index";
import type { DataCommand } from "../../table/data-context";
import { Access, Flags, Tips, evaluated, inGroup, key, sharing } from "../../table/rows";
import { lengthCommand } from "../lookup";
import { xadd } from "./additions";
import { range } from "./ranges";
import { xdel, xsetid, xtrim } from "./removals";
import { claimPollMs, hasBlock, streamKeys } from "./read-options";
import { xread } from "./reads";
import { XGROUP } from "./groups/group-commands";
import { xreadgroup, xreadgroupShort } from "./groups/deliveries";
import { xack, xackShort, xpending } from "./groups/pending-commands";
import { xautoclaim, xclaim } from "./groups/claims";
import { deleting } from "./groups/deletions";
import { xnack } from "./groups/releases";
import { xcfgset } from "./idempotence";
import { XINFO } from "./groups/information";

export const STREAM_COMMANDS: readonly DataCommand[] = inGroup("stream", [
  evaluated("xadd", -5, Flags.fastAdd, key(Access.update), sharing(xadd), {
    ...Tips.varying,
    keyNotes: "UPDATE instead of INSERT because of the optional trimming feature",
  }),
  evaluated("xlen", 2, Flags.fastRead, key(Access.inspect), lengthCommand(ValueType.stream)),
  evaluated("xrange", -4, Flags.read, key(Access.read), range(false)),
  evaluated("xrevrange", -4, Flags.read, key(Access.read), range(true)),
  evaluated("xdel", -3, Flags.fastWrite, key(Access.delete), xdel),
  evaluated("xdelex", -5, Flags.fastWrite, key(Access.delete), deleting(false)),
  evaluated("xackdel", -6, Flags.fastWrite, key(["RW", "update", "delete"]), deleting(true)),
  evaluated("xtrim", -4, Flags.write, key(Access.delete), sharing(xtrim), Tips.varying),
  evaluated("xsetid", -3, Flags.fastAdd, key(Access.update), xsetid),
  evaluated("xread", -4, ["readonly", "blocking"], streamKeys(1), {
    run: xread,
    mayWait: (args) => hasBlock(args, false),
  }),
  XGROUP,
  evaluated(
    "xreadgroup",
    -7,
    ["write", "blocking"],
    streamKeys(4),
    {
      run: xreadgroup,
      short: xreadgroupShort,
      mayWait: (args) => hasBlock(args, true),
    },
    { pollMs: claimPollMs },
  ),
  evaluated("xnack", -7, Flags.fastWrite, key(Access.update), xnack),
  evaluated("xcfgset", -2, Flags.fastWrite, key(Access.update), xcfgset),
  evaluated("xack", -4, Flags.fastWrite, key(Access.update), { run: xack, short: xackShort }),
  evaluated("xpending", -3, Flags.read, key(Access.read), xpending, Tips.varying),
  evaluated("xclaim", -6, Flags.fastWrite, key(Access.update), xclaim, Tips.varying),
  evaluated("xautoclaim", -6, Flags.fastWrite, key(Access.delete), xautoclaim, Tips.varying),
  XINFO,
]);
