// Messages between the benchmark and a generator process, sent over Node's IPC channel. Each request gets one answer
// before the next request is sent. Only `end-load` comes in between, and gets none.
import type { GrpcCallName } from "./grpc-calls";
import type { TraceRecord } from "./latency-trace";
import type { Distribution } from "./workloads/key-source";
import type { PreloadName, WorkloadName } from "./workloads/workloads";

/** Slots whose leader has this port. Both ends are included. */
export interface SlotRange {
  readonly first: number;
  readonly last: number;
  readonly port: number;
}

/** Describes a load, except for how long it runs. */
export interface LoadSpec {
  /** Generators connect only to 127.0.0.1. */
  readonly port: number;
  /** Further servers. The clients are spread over all of them. */
  readonly otherPorts?: readonly number[];
  /** If given, each client uses only the keys of strings that its server leads, with a uniform distribution. */
  readonly slots?: readonly SlotRange[];
  readonly workload: WorkloadName;
  readonly clients: number;
  readonly pipeline: number;
  readonly valueBytes: number;
  /** Values compress to about half. By default, they are random bytes. */
  readonly compressible?: boolean;
  readonly keys: number;
  /** The keys were not written before, so the size of the replies is not checked. */
  readonly mayMiss?: boolean;
  readonly distribution: Distribution;
  readonly seed: number;
  /** Only SETs are timed, and `waitaof` adds that command to each batch of them. A batch must not mix SET and GET. */
  readonly timedWrites?: "plain" | "waitaof";
  /** The clients make this gRPC call instead of the workload, at pipeline 1 and in a closed loop. */
  readonly grpc?: {
    readonly call: GrpcCallName;
    /** All clients share them. */
    readonly connections: number;
    /** The number at which the keys begin. */
    readonly firstKey?: number;
  };
}

export type GeneratorRequest =
  | { readonly type: "connect"; readonly spec: LoadSpec }
  /** Writes every key of the key space once for each kind, whatever the workload. */
  | { readonly type: "preload"; readonly kinds: readonly PreloadName[] }
  /** Closed loop: a connection sends its next batch after all replies to the previous one. */
  | { readonly type: "closed-loop"; readonly seconds: number; readonly batches?: number | undefined }
  /** Open loop: `rate` requests per second are due, however fast the server is. */
  | { readonly type: "open-loop"; readonly seconds: number; readonly rate: number; readonly isTraced?: true }
  /** No further requests of the running open loop become due. */
  | { readonly type: "end-load" };

export type GeneratorAnswer =
  | { readonly type: "done"; readonly result: LoadResult | undefined }
  | { readonly type: "failed"; readonly message: string };

/**
 * Latencies of batches in microseconds, up to the last reply of the batch. In a closed loop they start when the batch
 * is written, in an open loop when it was due.
 */
export interface LatencySummary {
  readonly count: number;
  readonly meanUs: number;
  readonly maxUs: number;
  /** Microseconds by percentile, for LATENCY_PERCENTILES. */
  readonly percentilesUs: Readonly<Record<string, number>>;
}

export const LATENCY_PERCENTILES = [10, 25, 50, 75, 90, 95, 99, 99.5, 99.9, 99.95, 99.99] as const;

/** Figures that only an open loop has. */
export interface OpenLoopFigures {
  /** Requests per second that were due. */
  readonly rate: number;
  /** Requests that were due but not sent before the load ended. The server was far too slow for this rate. */
  readonly unsent: number;
  /**
   * How late batches were sent although a connection was free. This delay is the generator's own. It is included in the
   * latencies.
   */
  readonly lateness: LatencySummary;
}

export interface LoadResult {
  /** Number of answered requests. */
  readonly operations: number;
  /** From the first write to the last reply. */
  readonly elapsedUs: number;
  readonly sentBytes: number;
  readonly receivedBytes: number;
  readonly latency: LatencySummary;
  readonly openLoop?: OpenLoopFigures;
  readonly trace?: TraceRecord;
}
