// The service that takes and steers the jobs which move keys between groups. resharding.proto explains it.
import type { Answer } from "./raft-administration";
import { readSchema } from "./schema-file";
import { unaryService } from "./unary-service";
import type { PortService } from "./unary-service";

export const RESHARDING = "basalt.admin.v1.Resharding";
export const RESHARDING_SCHEMA = "resharding.proto";

export interface KeysMessage {
  readonly slots: readonly { readonly first: number; readonly last: number }[];
  readonly ordered: readonly { readonly start: Uint8Array; readonly end: Uint8Array }[];
}

export interface SubmitJobRequest {
  readonly kind: string;
  readonly shard: number;
  readonly into: number;
  readonly job: number;
  readonly keys?: KeysMessage | null | undefined;
  readonly bytesPerSecond: number;
  readonly unlimited: boolean;
  readonly dryRun: boolean;
}

export interface LegMessage {
  readonly source: number;
  readonly target: number;
  readonly keys: KeysMessage;
  readonly estimatedBytes: number;
}

export interface JobMessage {
  readonly id: number;
  readonly kind: string;
  readonly origin: string;
  readonly state: string;
  readonly phase: string;
  readonly progress: number;
  readonly movedBytes: number;
  readonly moved: readonly LegMessage[];
  readonly remaining: readonly LegMessage[];
  readonly addedShard: number;
  readonly removedShard: number;
  readonly rolledBackJob: number;
  readonly failure: string;
  readonly waitsForSpace: boolean;
  readonly createdMs: number;
  readonly endedMs: number;
}

/** The node implements this. */
export interface Resharding {
  submit(request: SubmitJobRequest): Promise<Answer<JobMessage>>;
  list(): readonly JobMessage[];
  steer(job: number, action: string): Promise<Answer<JobMessage>>;
}

export type ReshardingMethods = {
  readonly submitJob: { request: SubmitJobRequest; response: JobMessage };
  readonly listJobs: { request: object; response: { readonly jobs: readonly JobMessage[] } };
  readonly steerJob: { request: { readonly job: number; readonly action: string }; response: JobMessage };
};

export function reshardingService(node: Resharding, secret: string): PortService {
  return unaryService<ReshardingMethods>(
    readSchema(RESHARDING_SCHEMA),
    RESHARDING,
    {
      submitJob: (request) => node.submit(request),
      listJobs: () => ({ value: { jobs: node.list() } }),
      steerJob: ({ job, action }) => node.steer(job, action),
    },
    secret,
  );
}
