// The form of a workload, and of the data that is written before it runs.
import type { ExpectedReply, RequestPart } from "./request-template";

export interface WeightedRequest {
  readonly parts: readonly RequestPart[];
  readonly reply: ExpectedReply;
  /** Its share, relative to the sum of all weights of the workload. */
  readonly weight: number;
}

/** The requests of a load that has only one. */
export function only(reply: ExpectedReply, ...parts: readonly RequestPart[]): readonly WeightedRequest[] {
  return [{ parts, reply, weight: 1 }];
}

export interface Preload {
  readonly requests: readonly WeightedRequest[];
  /** How many keys, or elements of one key, each request writes. */
  readonly keysPerRequest: number;
  /** Whether one request is enough, whatever the number of keys. */
  readonly single?: boolean;
}

/** `PreloadName` names the data that the workload needs. */
export interface WorkloadForm<PreloadName extends string> {
  readonly title: string;
  readonly requests: readonly WeightedRequest[];
  readonly preload: PreloadName;
  /** Whether the workload has no values, so that their size does not matter. */
  readonly valueless?: boolean;
  /** Whether the workload uses a single key, so that the distribution of keys does not matter. */
  readonly keyless?: boolean;
  /** Set if each request removes an element: the command that counts the elements that are left. */
  readonly countsLeft?: readonly string[];
}
