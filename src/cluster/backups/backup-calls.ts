// The requests of backups and restores to the leaders of groups. They travel as those of moves do, and may be repeated, late or lost.
import type { ByteString } from "../../base/index";
import type { Moment } from "../../kv/index";
import type { KeySet } from "../../routing/index";

export interface Pinned {
  /** The node that keeps the view. */
  readonly node: number;
  readonly keys: KeySet;
  readonly clock: Moment;
  /** What a new owner of these keys has to know. */
  readonly facts: ByteString;
}

/** A number of rows, and the sum of their hashes. Unlike a digest of moves, it does not depend on their order. */
export interface RowSum {
  readonly rows: number;
  readonly sum: number;
}

/** A restore is a move without a source. Each run of `basalt restore` is an attempt. */
export interface OfRestore {
  readonly move: number;
  readonly attempt: number;
}

/** A chunk follows as the body. */
interface WithChunk extends OfRestore {
  readonly count: number;
  readonly checksum: number;
}

/** `keys` are those of the group by the catalog. */
export interface BackupCalls {
  /** All keys are locked meanwhile. */
  readonly pin: { request: { readonly backup: string; readonly keys: KeySet }; answer: Pinned };

  readonly isEmpty: { request: { readonly keys: KeySet }; answer: boolean };
  /** The group stops serving its keys. The answer says whether it was still empty then. */
  readonly close: { request: { readonly move: number; readonly keys: KeySet }; answer: boolean };
  /** Undoes `close`, before any row has arrived. */
  readonly reopen: { request: { readonly move: number; readonly keys: KeySet }; answer: true };
  readonly sum: { request: OfRestore; answer: RowSum };
  /** Writes rows that belong to no key. */
  readonly share: { request: WithChunk; answer: true };
  /** Writes the definitions of tables, and serves the keys again. */
  readonly open: {
    request: WithChunk & { readonly clock: Moment; readonly facts: readonly ByteString[] };
    answer: true;
  };
}

export type BackupEnvelope = {
  [Name in keyof BackupCalls]: { readonly name: Name; readonly request: BackupCalls[Name]["request"] };
}[keyof BackupCalls];
