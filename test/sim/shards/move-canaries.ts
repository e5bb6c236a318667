import type { ShardCanary } from "./shard-canaries";

export const MOVE_CANARIES: readonly ShardCanary[] = [];
