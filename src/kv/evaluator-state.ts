// The changing state of an evaluator, as its sessions, loads, long writes and pinned views see it.
//
// Every command reads it. So it is a class: V8 stores an object literal with getters as a hash table (perf-reports/runtime.md).
import type { Databases } from "./databases";
import type { KeyEvents, Session } from "./session";

interface StateOwner {
  readonly available: boolean;
  readonly congested: boolean;
  readonly appliedIndex: number;
  readonly databases: Databases;
  readonly events: KeyEvents | undefined;
  readonly isCurrent: boolean;
  readonly busy: boolean;
  readonly leadershipTerm: number;
  readonly longWrites: { readonly session: Session };
}

export class EvaluatorState {
  constructor(private readonly owner: StateOwner) {}

  get available(): boolean {
    return this.owner.available;
  }

  get congested(): boolean {
    return this.owner.congested;
  }

  get appliedIndex(): number {
    return this.owner.appliedIndex;
  }

  get databases(): Databases {
    return this.owner.databases;
  }

  get events(): KeyEvents | undefined {
    return this.owner.events;
  }

  get isCurrent(): boolean {
    return this.owner.isCurrent;
  }

  get longWriteMs(): number | undefined {
    return this.owner.busy ? this.owner.longWrites.session.stampMs : undefined;
  }

  get term(): number {
    return this.owner.leadershipTerm;
  }
}
