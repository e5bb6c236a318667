// The table of commands for hashes.
import type { DataCommand } from "../../table/data-context";
import { Access, Flags, Tips, evaluated, inGroup, key } from "../../table/rows";
import { TIME_UNITS } from "../keys/expiry-time";
import { hdel, hget, hlen, hmget, hmset, hset, hsetnx, measureField } from "./hashes";
import { hincrby, hincrbyfloat } from "./hash-counters";
import { hgetall, hkeys, hscan, hvals } from "./hash-contents";
import { hrandfield } from "./hash-random";
import { hpersist, readsTime, setsTime } from "./field-expiry";
import { hgetdel, hgetex, hsetex } from "./timed-fields";

export const HASH_COMMANDS: readonly DataCommand[] = inGroup("hash", [
  evaluated("hset", -4, Flags.fastAdd, key(Access.update), hset),
  evaluated("hmset", -4, Flags.fastAdd, key(Access.update), hmset),
  evaluated("hsetnx", 4, Flags.fastAdd, key(Access.insert), hsetnx),
  evaluated("hget", 3, Flags.fastRead, key(Access.read), hget),
  evaluated("hmget", -3, Flags.fastRead, key(Access.read), hmget),
  evaluated(
    "hexists",
    3,
    Flags.fastRead,
    key(Access.inspect),
    measureField(() => 1),
  ),
  evaluated(
    "hstrlen",
    3,
    Flags.fastRead,
    key(Access.inspect),
    measureField(({ length }) => length),
  ),
  evaluated("hlen", 2, Flags.fastRead, key(Access.inspect), hlen),
  evaluated("hdel", -3, Flags.fastWrite, key(Access.delete), hdel),
  evaluated("hincrby", 4, Flags.fastAdd, key(Access.modify), hincrby),
  evaluated("hincrbyfloat", 4, Flags.fastAdd, key(Access.modify), hincrbyfloat),
  evaluated("hgetall", 2, Flags.read, key(Access.read), hgetall, Tips.unordered),
  evaluated("hkeys", 2, Flags.read, key(Access.read), hkeys, Tips.unordered),
  evaluated("hvals", 2, Flags.read, key(Access.read), hvals, Tips.unordered),
  evaluated("hrandfield", -2, Flags.read, key(Access.read), hrandfield, Tips.varying),
  evaluated("hexpire", -6, Flags.fastWrite, key(Access.update), setsTime(TIME_UNITS.EX)),
  evaluated("hpexpire", -6, Flags.fastWrite, key(Access.update), setsTime(TIME_UNITS.PX)),
  evaluated("hexpireat", -6, Flags.fastWrite, key(Access.update), setsTime(TIME_UNITS.EXAT)),
  evaluated("hpexpireat", -6, Flags.fastWrite, key(Access.update), setsTime(TIME_UNITS.PXAT)),
  evaluated("hpersist", -5, Flags.fastWrite, key(Access.update), hpersist),
  evaluated("httl", -5, Flags.fastRead, key(Access.read), readsTime(TIME_UNITS.EX), Tips.varying),
  evaluated("hpttl", -5, Flags.fastRead, key(Access.read), readsTime(TIME_UNITS.PX), Tips.varying),
  evaluated("hexpiretime", -5, Flags.fastRead, key(Access.read), readsTime(TIME_UNITS.EXAT)),
  evaluated("hpexpiretime", -5, Flags.fastRead, key(Access.read), readsTime(TIME_UNITS.PXAT)),
  evaluated("hgetex", -5, Flags.fastWrite, key(Access.modify), hgetex, {
    keyNotes: "RW and UPDATE because it changes the TTL",
  }),
  evaluated("hgetdel", -5, Flags.fastWrite, key(Access.take), hgetdel),
  evaluated("hsetex", -6, Flags.fastAdd, key(Access.update), hsetex),
  evaluated("hscan", -3, Flags.read, key(Access.read), hscan, Tips.varying),
]);
