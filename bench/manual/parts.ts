// The runs behind the manual, in the order of their importance, and the reports that collect them.

/** Seven of at most eight dated reports. The eighth may be that of a soak. */
export const REPORTS = {
  redis: "One node against Redis",
  apps: "Applications",
  disk: "Data beyond memory",
  cluster: "Three nodes",
  shards: "Shards",
  apis: "The HTTP APIs",
  features: "Features",
} as const;

export interface Part {
  readonly report: keyof typeof REPORTS;
  readonly title: string;
  /** On two slow cores. */
  readonly seconds: number;
  /** The benchmark and its flags. */
  readonly command: string;
  /** With --tiny, these flags replace those of the same names. Words without a flag replace the command. */
  readonly tiny: string;
}

function part(report: Part["report"], title: string, seconds: number, command: string, tiny: string): Part {
  return { report, title, seconds, command, tiny };
}

const SHORT = "--seconds 1 --repetitions 3 --quiet-ms 200";
const TINY_REDIS = "--seconds 0.05 --repetitions 1 --warm-up-seconds 0 --quiet-ms 40 --keys 400";
const TINY = "--seconds 0.1 --repeat 1";

export const PARTS = {
  strings: part(
    "redis",
    "Strings",
    190,
    `redis --workload set,get,mset,mget,incr-spread --pipeline 16,1 ${SHORT}`,
    TINY_REDIS,
  ),
  writes: part(
    "redis",
    "Writes to collections, and a script",
    240,
    `redis --workload hset,rate-limiter,lpush,rpop,xadd,zadd --pipeline 16,1 ${SHORT}`,
    TINY_REDIS,
  ),
  apps: part(
    "apps",
    "Three libraries",
    220,
    "apps --loads bullmq,sessions,limiter --repeat 3 --seconds 1.5 --gather-seconds 25",
    `${TINY} --jobs 50 --warm-ups 0`,
  ),
  disk: part(
    "disk",
    "Values of 1 KiB against Kvrocks",
    320,
    "disk --keys 1000000 --repeat 3 --seconds 1 --quiet-seconds 100",
    `${TINY} --keys 2000 --quiet-seconds 0`,
  ),
  cluster: part(
    "cluster",
    "Against Redis with replicas, and failovers",
    150,
    "cluster --loads set,setRedis,setP16,setP16Redis,mixed,mixedRedis,setLarge,setLargeRedis --repeat 3 --seconds 1.5 --kills 5 --stops 3",
    `${TINY} --keys 1000 --kills 1 --stops 1`,
  ),
  ordered: part(
    "cluster",
    "Ordered keys over gRPC, against etcd",
    90,
    "ordered --loads put,putEtcd,get,getEtcd,getMany,getOne --keys 10000 --repeat 3 --seconds 2",
    `${TINY} --keys 200`,
  ),
  values: part(
    "redis",
    "Values of real sizes",
    280,
    // Reads of large values need several seconds to reach their lasting rate.
    "redis --values --repetitions 3 --seconds 1 --warm-up-seconds 6",
    TINY_REDIS,
  ),
  shards: part(
    "shards",
    "Three shards against one",
    185,
    "shards --loads set,mset,queue,setP16,setAll --repeat 3 --seconds 1 --warm-up-seconds 8",
    `${TINY} --warm-up-seconds 0.1 --keys 1000 --jobs 1`,
  ),
  dynamodb: part(
    "apis",
    "The DynamoDB API",
    125,
    "dynamodb --loads get,getBare,getDynalite,put,putIndexed,putBare,putDynalite --repeat 3 --seconds 1",
    `${TINY} --lead-in-seconds 0.1`,
  ),
  http: part(
    "apis",
    "The HTTP router",
    80,
    "http --loads getBare,get,getRouted,setBare,set --repeat 3 --seconds 1",
    `${TINY} --lead-in-seconds 0.1`,
  ),
  restart: part(
    "features",
    "Restart after kill -9",
    35,
    "restart --rounds 5 --load-ms 1000",
    "--keys 1000 --rounds 1 --load-ms 200",
  ),
  archive: part(
    "features",
    "Continuous backup",
    130,
    "archive --rounds 3 --seconds 2",
    "--rounds 1 --seconds 1",
  ),
  standby: part(
    "features",
    "A standby",
    90,
    "archive --standby --seconds 10 --keys 500000",
    "--seconds 1 --keys 1000",
  ),
  feed: part("features", "A feed of changes", 45, "feed --rounds 3 --seconds 1", "--rounds 1 --seconds 0.2"),
  documents: part(
    "features",
    "JSON and sketches",
    90,
    "documents --turns 3 --seconds 0.8",
    "--turns 1 --seconds 0.05",
  ),
  series: part(
    "features",
    "Time series",
    120,
    "series --turns 3 --seconds 1",
    "--turns 1 --seconds 0.05 --samples 1000",
  ),
  search: part(
    "features",
    "Search",
    130,
    "search --documents 100000 --vectors 20000 --queries 200 --seconds 1",
    "--documents 1000 --vectors 1000 --queries 10 --seconds 0.1",
  ),
  beside: part("features", "Long commands", 70, "beside 1000000 500", "beside 1000 1"),
  reads: part(
    "redis",
    "Reads of collections",
    45,
    `redis --collections --only lrange,hgetall,zrange ${SHORT}`,
    TINY_REDIS,
  ),
  reshard: part(
    "shards",
    "Moving keys",
    150,
    "reshard --cases cutover,throughput,oneCopy --megabytes 100",
    "--megabytes 2",
  ),
  groups: part(
    "shards",
    "Many shards, busy and idle",
    120,
    "groups --repeat 3 --seconds 1 --clusters 1000",
    `${TINY} --idle 3 --clusters 1 --settle-seconds 0.3`,
  ),
  cache: part("features", "Hit rates of a cache", 60, "cache", "--keys 1000 --cached 200 --reads 1000"),
  scaling: part(
    "shards",
    "Scaling with capped threads",
    530,
    "scaling --no-io-threads --repeat 3",
    `${TINY} --warm-up-seconds 0.02 --settle-seconds 0.1 --keys 200`,
  ),
} as const;
export type PartName = keyof typeof PARTS;

/** These parts do not fit into the time, so they run only if they are named. */
export const EXTRAS: readonly PartName[] = ["reads", "groups", "cache"];

export function wordsOf({ command, tiny }: Part, isTiny: boolean): string[] {
  if (!isTiny) return command.split(" ");
  if (!tiny.startsWith("--")) return tiny.split(" ");
  const kept = command.split(/ (?=--)/).filter((option) => !tiny.includes(`${option.split(" ")[0]} `));
  return [...kept, tiny].join(" ").split(" ");
}
