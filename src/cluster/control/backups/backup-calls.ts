// The requests of backups and restores to the leaders of groups. They travel as those of moves do, and may be repeated, late or lost.
import type { ByteString } from "../../../base/primitives/index";
import type { HlcTime } from "../../../database/kv/index";
import type { KeySet } from "../../../database/routing/index";

export interface Pinned {
  /** The node that keeps the view. */
  readonly node: number;
  readonly keys: KeySet;
  readonly clock: HlcTime;
  /** What a new owner of these keys has to know. */
  readonly facts: ByteString;
}

/** A number of rows, and the sum of their hashes. Unlike a digest of moves, it does not depend on their order. */
export interface RowSum {
  readonly rows: number;
  readonly sum: number;
}

/** A restore is a move without a source. Each run of `basalt restore` is an attempt. */
export interface OfAttempt {
  readonly move: number;
  readonly attempt: number;
}

/** A chunk follows as the body. */
export interface WithChunk extends OfAttempt {
  readonly count: number;
  readonly checksum: number;
}

/** `keys` are those of the group by the catalog. */
export interface BackupCalls {
  /** All keys are locked meanwhile. */
  pin(request: { backup: string; keys: KeySet }): Pinned;
  isEmpty(request: { keys: KeySet }): boolean;
  /** The group stops serving its keys. The answer says whether it was still empty then. */
  close(request: { move: number; keys: KeySet }): boolean;
  /** Undoes `close`, before any row has arrived. */
  reopen(request: { move: number; keys: KeySet }): true;
  sum(request: OfAttempt): RowSum;
  /** Writes rows that belong to no key. */
  share(request: WithChunk): true;
  /** Writes the definitions of tables, and serves the keys again. */
  open(request: WithChunk & { clock: HlcTime; facts: readonly ByteString[] }): true;
}
