// The policies for Redis keys that have reached their size limit. The names are those of Redis. *Volatile* keys have an expiry.
export const EVICTION_POLICIES = [
  "noeviction",
  "allkeys-lru",
  "allkeys-random",
  "volatile-lru",
  "volatile-random",
  "volatile-ttl",
  "allkeys-lfu",
  "volatile-lfu",
] as const;

export type EvictionPolicy = (typeof EVICTION_POLICIES)[number];
