// An operation is a request of any protocol, described so that `dispatch/` can run it wherever its rows are.
import type { ByteString } from "../../base/index";
import type { Session, Steps } from "../../kv/index";
import type { Outcome } from "../outcome";

export type Target = { readonly row: ByteString } | { readonly group: number } | "allGroups";

export type Rows = Pick<Session, "get" | "scan" | "put" | "delete" | "nowMs" | "newVersion">;

/** Turns input and output into bytes, for the way to another node and back. */
export interface Codec<In, Out> {
  encodeInput(input: In): Buffer;
  decodeInput(bytes: Buffer): In;
  encodeOutput(output: Out): Buffer;
  decodeOutput(bytes: Buffer): Out;
}

export interface Operation<In, Out> {
  /** The same on all nodes, and in all releases. */
  readonly name: string;
  /** A `remove` frees space, so it also runs while disks are short. */
  readonly kind: "read" | "write" | "remove";
  readonly codec: Codec<In, Out>;
  targets(input: In): readonly Target[];
  /** May run many times. Only the last run has effects. */
  run(rows: Rows, input: In): Steps<Out>;
}

export interface RunOptions {
  readonly consistency: "strong" | "eventual";
  /** Monotonic. */
  readonly deadlineMs: number;
}

export interface OperationRunner {
  /** Calls `done` once, unless the run is cancelled. */
  run<In, Out>(
    operation: Operation<In, Out>,
    input: In,
    options: RunOptions,
    done: (outcome: Outcome<Out>) => void,
  ): { cancel(): void };
}
