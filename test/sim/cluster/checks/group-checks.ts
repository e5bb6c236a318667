// The permanent checks of one Raft group: Raft's guarantees, and the equality of the nodes' states.
import type { PeerBatch } from "../../../../src/raft/host/index";
import type { StoredEntry } from "../../../../src/storage/types";
import { RaftChecks } from "./raft-checks";
import type { Replica } from "./replica";
import { StateChecks } from "./state-checks";

export class GroupChecks {
  readonly raft: RaftChecks;
  readonly states: StateChecks;

  constructor(group: number) {
    this.raft = new RaftChecks(group);
    this.states = new StateChecks(group);
  }

  /** Returns whether the entry is the first at its index. */
  committed(replica: Replica, entry: StoredEntry): boolean {
    const isNew = entry.index > this.raft.committed.lastIndex;
    this.raft.record(replica, entry);
    if (isNew) this.states.record(entry);
    return isNew;
  }

  /** Called after everything that a process does. `all` returns the replicas of the group. */
  ran(replica: Replica, all: (group: number) => readonly Replica[]): void {
    this.raft.ran(replica, all);
  }

  /** Called before a batch leaves. */
  sending(replica: Replica, batch: PeerBatch, nowMs: number): void {
    this.raft.claims.check(replica, batch, nowMs);
  }
}
