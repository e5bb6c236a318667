// The public interface of base/. Other rooms import from here only.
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
} from "./bytes";
export type { ByteString } from "./bytes";
export { countWithin } from "./count-within";
export { SLOT_COUNT, crc32c, keyHash, keyHashOfString, murmur3, slotOf, slotOfString } from "./hashes";
export { Layout, StoredFormat } from "./layout";
export type { LaidOut } from "./layout";
export { Periodic } from "./periodic";
export { xxhash32 } from "./xxhash";
export { WordCopier, copyBytes, copyWords, textOf, writeText } from "./short-bytes";
export type { ViewedBytes } from "./short-bytes";
export { SeededRandom } from "./random";
export type { Clock, Scheduler, TurnPhase } from "./clock";
export { TurnEndTasks } from "./turn-end-tasks";
export { TurnBatch } from "./turn-batch";
export { BusyMap, BusySet } from "./busy-map";
export { RecentTexts } from "./recent-texts";
export { RingQueue } from "./ring-queue";
export { WaitingRoom } from "./waiting-room";
export { LatencyHistogram } from "./latency-histogram";
export { ERA_MS, LAST_ERA, ONE_ERA, eraOf, timeInEra } from "./eras";
export type { Eras } from "./eras";
export { HIGHEST_LEVEL, Level } from "./level";
export type { ClusterLevel } from "./level";
export { Glob } from "./glob";
export { indexOfText } from "./text-search";
export { JsonLimitError, JsonReader } from "./json-reader";
export type { JsonLimits } from "./json-reader";
export {
  MAX_GENERATION,
  MAX_PLACED_NODE,
  MAX_REPLICA_ID,
  generationOfReplica,
  isReservedForReplicas,
  maxReplicaId,
  nodeOfReplica,
  replicaIdOf,
} from "./replica-id";
export { spanOfRequest, waiting, within } from "./trace";
export type { Span, SpanFacts, Tracer } from "./trace";
export { EVICTION_POLICIES } from "./eviction-policies";
export type { EvictionPolicy } from "./eviction-policies";
export {
  MAX_CORES,
  MAX_NODE_WITH_CORES,
  coreOf,
  machineCount,
  machineOf,
  nodeOfCore,
  sharesMachine,
} from "./core-id";
export { listenFailure } from "./listen-failure";
export { RaftState } from "./raft-state";
