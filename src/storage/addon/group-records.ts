// The small records of a Raft group: its hard state, and how far its entries are applied.

export interface HardStateRecord {
  readonly term: number;
  readonly vote: number;
  readonly commit: number;
}

/** How far a group's entries are applied. When the storage opens, this is the state on disk. */
export interface AppliedRecord {
  readonly index: number;
  readonly term: number;
  readonly hlcMs: number;
  readonly hlcCounter: number;
}

/** The state of a group's log at start. */
export interface GroupLogState {
  readonly hardState: HardStateRecord;
  /** The configuration, encoded by the raft host. undefined if the group has not been initialised. */
  readonly configuration: Uint8Array | undefined;
  /** The index of the entry before the first one in the log, which compaction has deleted. 0 if there is none. */
  readonly truncatedIndex: number;
  readonly truncatedTerm: number;
  /** The index of the last entry. Equals truncatedIndex if the log is empty. */
  readonly lastIndex: number;
}
