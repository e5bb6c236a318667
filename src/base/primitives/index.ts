// The public interface of base/primitives/. Other rooms import from here only.
export { BasaltError, AssertionFailure, assert, errorText } from "./errors";
export {
  ByteReader,
  byteString,
  bytesOf,
  getU16,
  getU32,
  getU48,
  getU64,
  prefixEnd,
  putU16,
  putU32,
  putU48,
  putU64,
  putVarint,
  varintLength,
} from "./bytes/bytes";
export type { ByteString } from "./bytes/bytes";
export { countWithin } from "./collections/count-within";
export { SLOT_COUNT, crc32c, keyHash, keyHashOfString, murmur3, slotOf, slotOfString } from "./bytes/hashes";
export { Layout, StoredFormat } from "./bytes/layout";
export type { LaidOut } from "./bytes/layout";
export { Pacer } from "./time/pacer";
export { Periodic } from "./time/periodic";
export { IDLE_POLL_MS, IDLE_PULSE_MS, Polls, isIdle, nextPoll } from "./time/polls";
export { Xxh3 } from "./bytes/xxh3";
export { xxhash32 } from "./bytes/xxhash";
export { WordCopier, copyBytes, copyWords, textOf, writeText } from "./bytes/short-bytes";
export type { ViewedBytes } from "./bytes/short-bytes";
export { rarely, reached } from "./marks";
export { SeededRandom } from "./random";
export type { Clock, Scheduler, TurnPhase } from "./time/clock";
export { TurnEndTasks } from "./time/turn-end-tasks";
export { TurnBatch } from "./time/turn-batch";
export { BusyMap, BusySet } from "./collections/busy-map";
export { RecentTexts } from "./bytes/recent-texts";
export { RingQueue } from "./collections/ring-queue";
export { WaitingRoom } from "./collections/waiting-room";
export { LatencyHistogram } from "./collections/latency-histogram";
export { ERA_MS, LAST_ERA, ONE_ERA, eraOf, timeInEra } from "./time/eras";
export type { Eras } from "./time/eras";
export { HIGHEST_LEVEL, LOWEST_LEVEL, Level } from "./terms/level";
export type { ClusterLevel } from "./terms/level";
export { Glob } from "./text/glob";
export { shortened } from "./text/shortened";
export { indexOfText } from "./text/text-search";
export { JsonLimitError, JsonReader } from "./text/json-reader";
export type { JsonLimits } from "./text/json-reader";
export {
  MAX_GENERATION,
  MAX_PLACED_NODE,
  MAX_REPLICA_ID,
  generationOfReplica,
  isReservedForReplicas,
  maxReplicaId,
  nodeOfReplica,
  replicaIdOf,
} from "./terms/replica-id";
export { spanOfRequest, waiting, within } from "./trace";
export type { Span, SpanFacts, Tracer } from "./trace";
export { AGGREGATORS, CHUNK_SIZES, DUPLICATE_POLICIES, MAX_RULES } from "./terms/time-series";
export type { Aggregator, DuplicatePolicy } from "./terms/time-series";
export { EVICTION_POLICIES } from "./terms/eviction-policies";
export type { EvictionPolicy } from "./terms/eviction-policies";
export {
  MAX_CORES,
  MAX_NODE_WITH_CORES,
  coreOf,
  machineCount,
  machineOf,
  nodeOfCore,
  sharesMachine,
} from "./terms/core-id";
export { listenFailure } from "./listen-failure";
export { RaftState } from "./terms/raft-state";
export { withoutIpv4Mapping } from "./text/mapped-addresses";
