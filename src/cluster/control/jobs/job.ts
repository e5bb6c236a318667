// A job changes which groups own which keys. It consists of moves, and lives in a row of group 1. README.md has the formats.
import { Layout, StoredFormat } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { parseWithKeySets } from "../../../database/kv/index";
import type { KeySet } from "../../../database/routing/index";
import { MetaField, metaKey, u32String } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { rowsBelow } from "../group-rows";
import type { MoveStatus, Wish } from "../moves/move-messages";

/** For the groups that a job adds. */
export interface NewGroups {
  /** "" stands for none. */
  readonly names?: readonly string[] | undefined;
  /** The nodes of their replicas. */
  readonly nodes?: readonly number[] | undefined;
}

export type JobRequest =
  /** A new group takes its share of the slots by the ring; with `onlyEmpty`, those of them that have no keys. */
  | ({ readonly kind: "add"; readonly onlyEmpty?: boolean | undefined } & NewGroups)
  /** The slots of a group go to the others by the ring, and it is removed. */
  | { readonly kind: "remove"; readonly shard: number }
  /** A new group takes all keys of group 1. */
  | { readonly kind: "evacuate" }
  /** `count` new groups take all keys of group 1, and from the others their slots beyond an equal share. */
  | { readonly kind: "spread"; readonly count: number }
  /** New groups, one for each name, take equal shares of a group's keys. With `at`, they take those from this slot or ordered key on. */
  | ({
      readonly kind: "split";
      readonly shard: number;
      readonly at?: number | ByteString | undefined;
    } & NewGroups)
  /** All keys of `shards` go to `into`, or to a new group. The emptied ones are removed, except for group 1. */
  | ({
      readonly kind: "gather";
      readonly shards: readonly number[];
      readonly into?: number | undefined;
    } & NewGroups)
  /** All keys of `shard` go to `into`, and `shard` is removed. */
  | { readonly kind: "merge"; readonly shard: number; readonly into: number }
  | { readonly kind: "move"; readonly keys: KeySet; readonly shard: number }
  /** The keys that a job has moved go back. */
  | { readonly kind: "rollback"; readonly job: number };

export type JobOrigin = "operator" | "balancer";
export type JobState = "pending" | "running" | "done" | "cancelled" | "failed";

/** Keys that go from one group to another. */
export interface Leg {
  readonly source: number;
  readonly target: number;
  readonly keys: KeySet;
}

export interface JobPlan {
  /** The legs that are still to do. */
  readonly legs: readonly Leg[];
  /** The group that is added first. */
  readonly adds?: number | undefined;
  /** The group that is removed at the end, if it is empty then. */
  readonly removes?: number | undefined;
  /** Further groups of both kinds. */
  readonly alsoAdds?: readonly number[] | undefined;
  readonly alsoRemoves?: readonly number[] | undefined;
}

export interface Job extends JobPlan {
  readonly id: number;
  readonly request: JobRequest;
  readonly origin: JobOrigin;
  /** 0 stands for no limit. */
  readonly bytesPerSecond: number;
  readonly wish: Wish;
  /** A job gets its plan when it begins to run. */
  readonly state: JobState;
  readonly failure?: string | undefined;
  readonly createdMs: number;
  readonly endedMs?: number | undefined;
  /** The move that is under way. With an outcome, only its source is still to be told of the end. */
  readonly current?:
    | (Leg & { readonly move: number; readonly outcome?: MoveStatus["kind"] | undefined })
    | undefined;
  /** The keys that have moved, and the bytes that were sent for them. */
  readonly moved: readonly Leg[];
  readonly movedBytes: number;
  /** An estimate from the start of the job. */
  readonly totalKeys?: number | undefined;
}

export const NEW_JOB = { wish: "run", state: "pending", legs: [], moved: [], movedBytes: 0 } as const;

export interface JobsHead {
  readonly nextJob: number;
  readonly nextMove: number;
  /** The groups that jobs of the balancer have added. */
  readonly balancerGroups: readonly number[];
}

const ROW = new StoredFormat(Layout.bytes().format(1), "The stored jobs");
export const HEAD_KEY = metaKey(MetaField.job);
const FIRST_HEAD: JobsHead = { nextJob: 1, nextMove: 1, balancerGroups: [] };

export function jobKey(id: number): ByteString {
  return HEAD_KEY + u32String(id);
}

export function encodeJobRow(value: Job | JobsHead): ByteString {
  return ROW.encode(JSON.stringify(value));
}

export function addedGroups({ adds, alsoAdds = [] }: JobPlan): readonly number[] {
  return adds === undefined ? [] : [adds, ...alsoAdds];
}

export function removedGroups({ removes, alsoRemoves = [] }: JobPlan): readonly number[] {
  return removes === undefined ? [] : [removes, ...alsoRemoves];
}

export function isFinished({ state }: Job): boolean {
  return state !== "pending" && state !== "running";
}

/** The jobs that this node has applied, oldest first. Throws BasaltError CORRUPT_ROW. */
export function readJobs(storage: Pick<Storage, "scan">): { head: JobsHead; jobs: readonly Job[] } {
  const rows = Array.from(rowsBelow(storage, HEAD_KEY), ([, value]) => parseWithKeySets(ROW.decode(value)));
  const [head = FIRST_HEAD, ...jobs] = rows;
  return { head: head as JobsHead, jobs: jobs as Job[] };
}
