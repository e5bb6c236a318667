// The RESP load generator, which runs in a process of its own.
export { GeneratorProcess } from "./generator-process";
export type { GrpcCallName } from "./grpc-calls";
export { DISTRIBUTIONS, HOT_KEYS, ZIPFIAN_EXPONENT, keySource } from "./workloads/key-source";
export type { Distribution, KeySource } from "./workloads/key-source";
export { SESSION_BYTES, SESSION_SECONDS } from "./workloads/churn-workload";
export { DOCUMENT_BYTES } from "./workloads/document-workloads";
export { LatencyRecord } from "./latency-record";
export { LATENCY_PERCENTILES } from "./load-messages";
export type { LatencySummary, LoadResult, LoadSpec, OpenLoopFigures, SlotRange } from "./load-messages";
export { OpenLoopSchedule } from "./open-loop-schedule";
export { NewNumbers, ValuePool, requestBatch } from "./workloads/request-batch";
export type { RequestBatch, RequestSources } from "./workloads/request-batch";
export { COUNTER, HASH, KEY, KEY_BYTES, VALUE, keyName, requestTemplate } from "./workloads/request-template";
export type { RequestTemplate } from "./workloads/request-template";
export { WORKLOAD_NAMES, workloads } from "./workloads/workloads";
export type { PreloadName, Workload, WorkloadName } from "./workloads/workloads";
export { MOST_KEYS, SpreadRanks, ZipfianRanks } from "./workloads/zipfian";
