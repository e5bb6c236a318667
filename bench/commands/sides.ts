// The two comparisons: one node against Redis, and three shards with their leaders apart against one shard.
import { BasaltError, slotOfString } from "../../src/base/primitives/index";
import { installed } from "../harness/index";
import type { Rig } from "../harness/index";
import { ThreadClock } from "../measure/index";
import { withNodeFlags } from "../servers/index";
import { ShardedCluster, slotsOf } from "../shards/sharded-cluster";
import { COLLECTS_ON_MAIN_THREAD } from "./cost";
import type { MeasuredServer } from "./cost";
import { LoadedServer } from "./loaded-server";
import type { Spread } from "./requests";

/** Redis is steady from its first request on. */
const REDIS_ROUND_SHARE = 1 / 3;

export interface Side extends MeasuredServer {
  readonly title: string;
}

export interface Sides {
  readonly measured: Side;
  readonly base: Side;
  /** Completes the report's first sentence. */
  readonly description: string;
  readonly spread?: Spread;
  withSteadyLeaders<T>(measure: () => Promise<T>): Promise<T>;
}

async function sideOf(
  title: string,
  { pids, ports }: Pick<ShardedCluster, "pids" | "ports">,
  nodeRoundMs: number,
): Promise<Side> {
  const loaded = await LoadedServer.connect(...ports);
  return {
    title,
    loaded,
    clock: new ThreadClock(...pids),
    needsWarmUp: true,
    roundMs: nodeRoundMs * pids.length,
  };
}

export async function againstRedis(rig: Rig, roundMs: number): Promise<Sides> {
  const redisKind = installed(rig.kinds.redis);
  const basalt = await rig.server(withNodeFlags(rig.basalt, COLLECTS_ON_MAIN_THREAD));
  const redis = await rig.server(redisKind);
  const base = await sideOf("Redis", { pids: [redis.pid], ports: [redis.port] }, roundMs * REDIS_ROUND_SHARE);
  return {
    measured: await sideOf("Basalt", { pids: [basalt.pid], ports: [basalt.port] }, roundMs),
    base: { ...base, needsWarmUp: false },
    description: `against Redis ${redisKind.version()} with \`appendfsync always\``,
    withSteadyLeaders: (measure) => measure(),
  };
}

export async function withLeadersApart(rig: Rig, roundMs: number): Promise<Sides> {
  const setting = { rig, basalt: withNodeFlags(rig.basalt, COLLECTS_ON_MAIN_THREAD), keys: 0, jobs: 0 };
  const [apart, one] = await Promise.all([
    ShardedCluster.start("apart", setting),
    ShardedCluster.start("one", setting),
  ]);
  await one.setBalancer(false);
  return {
    measured: await sideOf("leaders apart", apart, roundMs),
    base: await sideOf("one shard", one, roundMs),
    description:
      "on three nodes that each lead one of three shards, against three nodes with one shard. All nodes count, and all have clients",
    spread: await spreadOf(apart),
    withSteadyLeaders: (measure) => apart.withSteadyLeaders(() => one.withSteadyLeaders(measure)),
  };
}

async function spreadOf({ ports }: ShardedCluster): Promise<Spread> {
  const ranges = await slotsOf(ports[0]!);
  const leaders = [...new Set(ranges.map(({ port }) => port))];
  if (leaders.length < ports.length) throw new BasaltError("NOT_BALANCED", "A node leads no shard.");
  const shardOf = (key: string): number => {
    const slot = slotOfString(key);
    return leaders.indexOf(ranges.find(({ first, last }) => first <= slot && slot <= last)!.port);
  };
  return { shards: leaders.length, shardOf };
}
