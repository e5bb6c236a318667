// The table of commands for strings.
import { ValueType } from "../../../../storage/engine/index";
import type { DataCommand } from "../../table/data-context";
import { Access, Flags, evaluated, inGroup, key, keyRange, sharing, staging } from "../../table/rows";
import { lengthCommand } from "../lookup";
import { get, getShort, getset, mget, mgetShort, set, setWithTime, setnx } from "./strings";
import { COUNTED_PAIRS, mset, msetex, msetnx } from "./string-pairs";
import { stringOptionsOf } from "./string-options";
import { getdel, getex } from "./string-endings";
import { append, getrange, setrange } from "./string-ranges";
import { increx } from "./bounded-counters";
import { delex, digest } from "./comparisons";
import { lcs } from "./lcs";
import { INCRBY, decrby, incrbyfloat, stepping } from "./counters";

export const STRING_COMMANDS: readonly DataCommand[] = inGroup("string", [
  evaluated("get", 2, Flags.fastRead, key(Access.read), { run: get, short: getShort }),
  evaluated(
    "set",
    -3,
    Flags.add,
    key(["RW", "access", "update", "variable_flags"]),
    {
      run: set,
      sharesGroup: (args) =>
        stringOptionsOf(args, 3, "set")?.wantsOld === false ? "at any pause" : undefined,
    },
    { keyNotes: "RW and ACCESS due to the optional `GET` argument" },
  ),
  evaluated("setnx", 3, Flags.fastAdd, key(Access.create), staging(setnx)),
  evaluated("setex", 4, Flags.add, key(Access.overwrite), staging(setWithTime("setex", 1000))),
  evaluated("psetex", 4, Flags.add, key(Access.overwrite), staging(setWithTime("psetex", 1))),
  evaluated("getset", 3, Flags.fastAdd, key(Access.modify), getset),
  evaluated(
    "mget",
    -2,
    Flags.fastRead,
    keyRange(Access.read),
    { run: mget, short: mgetShort },
    {
      tips: ["request_policy:multi_shard"],
    },
  ),
  evaluated("mset", -3, Flags.add, keyRange(Access.overwrite, 1, -1, 2), mset, {
    tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
  }),
  evaluated("msetnx", -3, Flags.add, keyRange(Access.create, 1, -1, 2), msetnx, {
    tips: ["request_policy:multi_shard", "response_policy:agg_min"],
  }),
  evaluated("msetex", -4, Flags.add, COUNTED_PAIRS, msetex, {
    tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
  }),
  evaluated("getdel", 2, Flags.fastWrite, key(Access.take), getdel),
  evaluated("delex", -2, Flags.fastWrite, key(["RW", "delete", "variable_flags"]), staging(delex)),
  evaluated("digest", 2, Flags.fastRead, key(Access.read), digest),
  evaluated("increx", -2, Flags.fastAdd, key(Access.modify), increx),
  evaluated("getex", -2, Flags.fastWrite, key(Access.modify), getex, {
    keyNotes: "RW and UPDATE because it changes the TTL",
  }),
  evaluated("append", 3, Flags.fastAdd, key(Access.insert), sharing(append)),
  evaluated("strlen", 2, Flags.fastRead, key(Access.inspect), lengthCommand(ValueType.string)),
  evaluated("getrange", 4, Flags.read, key(Access.read), getrange),
  evaluated("substr", 4, Flags.read, key(Access.read), getrange),
  evaluated("setrange", 4, Flags.add, key(Access.update), sharing(setrange)),
  evaluated("lcs", -3, Flags.read, keyRange(Access.read, 1, 2), lcs),
  evaluated("incr", 2, Flags.fastAdd, key(Access.modify), stepping(1)),
  evaluated("decr", 2, Flags.fastAdd, key(Access.modify), stepping(-1)),
  evaluated("incrby", 3, Flags.fastAdd, key(Access.modify), INCRBY),
  evaluated("decrby", 3, Flags.fastAdd, key(Access.modify), decrby),
  evaluated("incrbyfloat", 3, Flags.fastAdd, key(Access.modify), incrbyfloat),
]);
