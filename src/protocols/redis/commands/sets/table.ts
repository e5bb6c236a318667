// The table of commands for sets.
import { ValueType } from "../../../../storage/engine/index";
import type { DataCommand } from "../../table/data-context";
import {
  Access,
  Flags,
  Tips,
  countedKeys,
  evaluated,
  inGroup,
  key,
  keyAnd,
  keyRange,
  twoKeys,
  sharing,
} from "../../table/rows";
import { storingResult } from "../collections/stored-result";
import { lengthCommand } from "../lookup";
import { sadd, sismember, smismember, smove, srem } from "./sets";
import { orMembers, smembers, sscan } from "./set-contents";
import { showing, sintercard, storing } from "./set-operations";
import { difference, intersection, union } from "./set-algebra";
import { spop, spopShort, srandmember } from "./set-random";

export const SET_COMMANDS: readonly DataCommand[] = inGroup("set", [
  evaluated("sadd", -3, Flags.fastAdd, key(Access.insert), sadd),
  evaluated("srem", -3, Flags.fastWrite, key(Access.delete), srem),
  evaluated("smove", 4, Flags.fastWrite, twoKeys(Access.take, Access.insert), smove),
  evaluated("sismember", 3, Flags.fastRead, key(Access.inspect), sismember),
  evaluated("smismember", -3, Flags.fastRead, key(Access.read), smismember),
  evaluated("scard", 2, Flags.fastRead, key(Access.inspect), lengthCommand(ValueType.set)),
  evaluated("smembers", 2, Flags.read, key(Access.read), smembers, Tips.unordered),
  evaluated("sscan", -3, Flags.read, key(Access.read), sscan, Tips.varying),
  evaluated(
    "sinter",
    -2,
    Flags.read,
    keyRange(Access.read),
    orMembers(showing(intersection)),
    Tips.unordered,
  ),
  evaluated("sunion", -2, Flags.read, keyRange(Access.read), orMembers(showing(union)), Tips.unordered),
  evaluated("sdiff", -2, Flags.read, keyRange(Access.read), showing(difference), Tips.unordered),
  evaluated(
    "sinterstore",
    -3,
    Flags.add,
    keyAnd(Access.update, keyRange(Access.read, 2)),
    storingResult(storing(intersection, "sinterstore")),
  ),
  evaluated(
    "sunionstore",
    -3,
    Flags.add,
    keyAnd(Access.overwrite, keyRange(Access.read, 2)),
    storingResult(storing(union, "sunionstore")),
  ),
  evaluated(
    "sdiffstore",
    -3,
    Flags.add,
    keyAnd(Access.overwrite, keyRange(Access.read, 2)),
    storingResult(storing(difference, "sdiffstore")),
  ),
  evaluated("sintercard", -3, Flags.read, countedKeys(Access.read, 1), sintercard),
  evaluated(
    "spop",
    -2,
    Flags.fastWrite,
    key(Access.take),
    { ...sharing(spop), short: spopShort },
    Tips.varying,
  ),
  evaluated("srandmember", -2, Flags.read, key(Access.read), srandmember, Tips.varying),
]);
