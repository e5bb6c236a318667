// The table of commands for lists.
import { ValueType } from "../../../../storage/engine/index";
import type { DataCommand } from "../../table/data-context";
import {
  Access,
  Flags,
  countedKeys,
  evaluated,
  inGroup,
  key,
  keyRange,
  twoKeys,
  sharing,
} from "../../table/rows";
import { lengthCommand } from "../lookup";
import { blockingPop, multiPop } from "../collections/multi-pops";
import { LISTS, pop, push } from "./lists";
import { lindex, lpos, lrange } from "./list-ranges";
import { linsert, lrem, lset, ltrim } from "./list-changes";
import { blmove, brpoplpush, lmove, rpoplpush } from "./list-moves";

const BLOCKING_POP = ["write", "blocking"] as const;
const BLOCKING_MOVE = ["write", "denyoom", "blocking"] as const;

export const LIST_COMMANDS: readonly DataCommand[] = inGroup("list", [
  evaluated("lpush", -3, Flags.fastAdd, key(Access.insert), push("left", false)),
  evaluated("rpush", -3, Flags.fastAdd, key(Access.insert), push("right", false)),
  evaluated("lpushx", -3, Flags.fastAdd, key(Access.insert), push("left", true)),
  evaluated("rpushx", -3, Flags.fastAdd, key(Access.insert), push("right", true)),
  evaluated("lpop", -2, Flags.fastWrite, key(Access.take), sharing(pop("left"))),
  evaluated("rpop", -2, Flags.fastWrite, key(Access.take), sharing(pop("right"))),
  evaluated("llen", 2, Flags.fastRead, key(Access.inspect), lengthCommand(ValueType.list)),
  evaluated("lrange", 4, Flags.read, key(Access.read), lrange),
  evaluated("lindex", 3, Flags.read, key(Access.read), lindex),
  evaluated("lpos", -3, Flags.read, key(Access.read), lpos),
  evaluated("lset", 4, Flags.add, key(Access.update), lset),
  evaluated("linsert", 5, Flags.add, key(Access.insert), sharing(linsert)),
  evaluated("lrem", 4, Flags.write, key(Access.delete), sharing(lrem)),
  evaluated("ltrim", 4, Flags.write, key(Access.delete), sharing(ltrim)),
  evaluated("lmove", 5, Flags.add, twoKeys(Access.take, Access.insert), lmove),
  evaluated("rpoplpush", 3, Flags.add, twoKeys(Access.take, Access.insert), rpoplpush),
  evaluated("lmpop", -4, Flags.write, countedKeys(Access.take, 1), sharing(multiPop(LISTS, false).run)),
  evaluated("blpop", -3, BLOCKING_POP, keyRange(Access.take, 1, -2), blockingPop(LISTS, "left")),
  evaluated("brpop", -3, BLOCKING_POP, keyRange(Access.take, 1, -2), blockingPop(LISTS, "right")),
  evaluated("blmpop", -5, ["write", "blocking"], countedKeys(Access.take, 2), multiPop(LISTS, true)),
  evaluated("blmove", 6, BLOCKING_MOVE, twoKeys(Access.take, Access.insert), blmove),
  evaluated("brpoplpush", 4, BLOCKING_MOVE, twoKeys(Access.take, Access.insert), brpoplpush),
]);
