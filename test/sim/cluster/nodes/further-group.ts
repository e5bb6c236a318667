// A Raft group of a process besides group 1, with its evaluator.
import type { OpenGroup } from "../../../../src/cluster/index";
import type { Evaluator } from "../../../../src/kv/index";
import { StateType } from "../../../../src/raft/core/index";
import type { NodeHost, RaftGroup } from "../../../../src/raft/host/index";
import type { StoredEntry } from "../../../../src/storage/types";
import type { Proposals } from "../../checks/proposals";
import type { MemoryStorage } from "../../storage/memory-storage";
import type { GroupChecks } from "../checks/group-checks";
import { noteCommits, noteProposals } from "../checks/replica";
import type { Replica } from "../checks/replica";
import type { ClusterNode } from "./cluster-node";
import type { ClusterProcess } from "./cluster-process";

/** The state of a group, as the checkers know it. All its replicas share it. */
export interface GroupRecords {
  readonly checks: GroupChecks;
  readonly proposals: Proposals;
}

export class FurtherGroup implements Replica {
  readonly group: RaftGroup;
  readonly evaluator: Evaluator;
  readonly id: number;

  constructor(
    readonly process: ClusterProcess,
    { raft, evaluator }: OpenGroup,
    { checks, proposals }: GroupRecords,
  ) {
    this.id = raft.id;
    this.group = raft;
    this.evaluator = evaluator;
    noteCommits(raft, (entry) => this.committed(entry, checks.committed(this, entry)));
    noteProposals(evaluator, proposals);
  }

  /** This process knows now that an entry is committed. `isNew` if no other process knew it before. */
  protected committed(_entry: StoredEntry, _isNew: boolean): void {
    // Some groups note it.
  }

  get node(): ClusterNode {
    return this.process.node;
  }

  get host(): NodeHost {
    return this.process.host;
  }

  get storage(): MemoryStorage {
    return this.process.storage;
  }

  get startedMs(): number {
    return this.process.startedMs;
  }

  get core(): RaftGroup["node"] {
    return this.group["node"];
  }

  get isRaftLeader(): boolean {
    return this.core.state === StateType.leader;
  }

  get appliedIndex(): number {
    return this.storage.readApplied(this.id).index;
  }

  get isIdle(): boolean {
    const { evaluator, core } = this;
    return !evaluator.busy && evaluator.backpressure.inFlightBytes === 0 && core.applied === core.lastIndex;
  }
}
