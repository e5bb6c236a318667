// The table of commands for sorted sets.
import { ValueType } from "../../../../storage/engine/index";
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
import type { DataCommand } from "../../table/data-context";
import { lengthCommand } from "../lookup";
import { blockingPop, multiPop } from "../collections/multi-pops";
import { ZADD, ZINCRBY, adding, zrem } from "./additions";
import { count, rank, zmscore, zscan, zscore } from "./lookups";
import { range, removeRange, zrangestore } from "./ranges";
import { SORTED_SETS, pop } from "./pops";
import { combination } from "./combinations";
import { zrandmember } from "./random-members";

const BLOCKING_POP = ["write", "blocking", "fast"] as const;

const INPUTS = countedKeys(Access.read, 1);
const TARGET_AND_INPUTS = keyAnd(Access.overwrite, countedKeys(Access.read, 2));

export const SORTED_SET_COMMANDS: readonly DataCommand[] = inGroup("sorted-set", [
  evaluated("zadd", -4, Flags.fastAdd, key(Access.update), adding(ZADD)),
  evaluated("zincrby", 4, Flags.fastAdd, key(Access.modify), adding(ZINCRBY)),
  evaluated("zrem", -3, Flags.fastWrite, key(Access.delete), zrem),
  evaluated("zcard", 2, Flags.fastRead, key(Access.inspect), lengthCommand(ValueType.sortedSet)),
  evaluated("zscore", 3, Flags.fastRead, key(Access.read), zscore),
  evaluated("zmscore", -3, Flags.fastRead, key(Access.read), zmscore),
  evaluated("zrank", -3, Flags.fastRead, key(Access.read), rank("zrank", false)),
  evaluated("zrevrank", -3, Flags.fastRead, key(Access.read), rank("zrevrank", true)),
  evaluated("zcount", 4, Flags.fastRead, key(Access.read), count("score")),
  evaluated("zlexcount", 4, Flags.fastRead, key(Access.read), count("member")),
  evaluated("zrange", -4, Flags.read, key(Access.read), range()),
  evaluated("zrevrange", -4, Flags.read, key(Access.read), range("rank", true)),
  evaluated("zrangebyscore", -4, Flags.read, key(Access.read), range("score", false)),
  evaluated("zrevrangebyscore", -4, Flags.read, key(Access.read), range("score", true)),
  evaluated("zrangebylex", -4, Flags.read, key(Access.read), range("member", false)),
  evaluated("zrevrangebylex", -4, Flags.read, key(Access.read), range("member", true)),
  evaluated("zrangestore", -5, Flags.add, twoKeys(Access.overwrite, Access.read), storingResult(zrangestore)),
  evaluated("zremrangebyrank", 4, Flags.write, key(Access.delete), sharing(removeRange("rank"))),
  evaluated("zremrangebyscore", 4, Flags.write, key(Access.delete), sharing(removeRange("score"))),
  evaluated("zremrangebylex", 4, Flags.write, key(Access.delete), sharing(removeRange("member"))),
  evaluated("zpopmin", -2, Flags.fastWrite, key(Access.take), sharing(pop("min"))),
  evaluated("zpopmax", -2, Flags.fastWrite, key(Access.take), sharing(pop("max"))),
  evaluated("zmpop", -4, Flags.write, countedKeys(Access.take, 1), sharing(multiPop(SORTED_SETS, false).run)),
  evaluated("bzpopmin", -3, BLOCKING_POP, keyRange(Access.take, 1, -2), blockingPop(SORTED_SETS, "min")),
  evaluated("bzpopmax", -3, BLOCKING_POP, keyRange(Access.take, 1, -2), blockingPop(SORTED_SETS, "max")),
  evaluated("bzmpop", -5, ["write", "blocking"], countedKeys(Access.take, 2), multiPop(SORTED_SETS, true)),
  evaluated("zunion", -3, Flags.read, INPUTS, combination("union", "reply")),
  evaluated("zinter", -3, Flags.read, INPUTS, combination("inter", "reply")),
  evaluated("zdiff", -3, Flags.read, INPUTS, combination("diff", "reply")),
  evaluated("zintercard", -3, Flags.read, INPUTS, combination("inter", "count")),
  evaluated("zunionstore", -4, Flags.add, TARGET_AND_INPUTS, storingResult(combination("union", "store"))),
  evaluated("zinterstore", -4, Flags.add, TARGET_AND_INPUTS, storingResult(combination("inter", "store"))),
  evaluated("zdiffstore", -4, Flags.add, TARGET_AND_INPUTS, storingResult(combination("diff", "store"))),
  evaluated("zrandmember", -2, Flags.read, key(Access.read), zrandmember, Tips.varying),
  evaluated("zscan", -3, Flags.read, key(Access.read), zscan, Tips.varying),
]);
