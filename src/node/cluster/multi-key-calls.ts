// Counts the Redis commands that would become slower if their keys lay in different shards. The balancer splits no shard for
// their sake. The counts exist for INFO anyway.
import type { RedisServer } from "../../adapters/redis/index";

const MULTI_KEY =
  /^(mget|mset|msetnx|exec|eval.*|fcall.*|rename.*|copy|b?lmove|b?rpoplpush|smove|[sz](inter|union|diff).*)$/;

export function multiKeyCallsOf({ table }: Pick<RedisServer, "table">): { all: number; multiKey: number } {
  const calls = { all: 0, multiKey: 0 };
  for (const { name, callsTotal } of table.all) {
    calls.all += callsTotal;
    if (callsTotal > 0 && MULTI_KEY.test(name)) calls.multiKey += callsTotal;
  }
  return calls;
}
