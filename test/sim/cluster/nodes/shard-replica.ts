// One process's replica of a group that owns keys besides group 1, with its sweeper.
import type { SeededRandom } from "../../../../src/base/index";
import type { OpenGroup } from "../../../../src/cluster/index";
import type { Evaluator, Sweeper } from "../../../../src/kv/index";
import type { CommandSpec } from "../../../../src/adapters/redis/index";
import type { ClientLoop } from "../../../../src/adapters/redis/path/client-loop";
import type { CommandContext, EvaluatedFunction } from "../../../../src/adapters/redis/table/context";
import type { StoredEntry } from "../../../../src/storage/types";
import { EvaluationNotes } from "../../checks/evaluation-notes";
import type { EvaluationNumbers, NotedProcess } from "../../checks/evaluation-notes";
import type { Operation, Order } from "../../checks/history";
import type { NodeLimits } from "../../node-limits";
import { logicalDatabase, noteLeading, noteLosses, noteSweeps } from "../../checks/process-notes";
import type { ClusterProcess } from "./cluster-process";
import { FurtherGroup } from "./further-group";
import type { GroupRecords } from "./further-group";

/** How the keys of a run are spread over groups. */
export interface Sharding {
  numbersOf(group: number): EvaluationNumbers;
  /** The same command, as a transaction over several groups runs it. */
  observed(process: ClusterProcess, spec: CommandSpec): CommandSpec;
  /** The process writes the reply to a command of its own client. */
  replying(process: ClusterProcess, operation: Operation): void;
  /** Follows a group besides group 1. */
  watch(process: ClusterProcess, opened: OpenGroup, random: SeededRandom): ShardReplica;
}

/** The events that the replicas of a group report. */
export interface ShardRecords extends GroupRecords {
  readonly id: number;
  readonly numbers: EvaluationNumbers;
  committed(replica: ShardReplica, entry: StoredEntry, isNew: boolean): void;
  leading(replica: ShardReplica, term: number): void;
  lost(replica: ShardReplica): void;
  swept(logical: number, userKey: string, nowMs: number, order: Order): void;
}

export class ShardReplica extends FurtherGroup implements NotedProcess {
  readonly notes: EvaluationNotes;
  readonly sweeper: Sweeper;
  readonly longExecs: number;

  constructor(
    process: ClusterProcess,
    opened: OpenGroup,
    private readonly records: ShardRecords,
    limits: NodeLimits,
    random: SeededRandom,
  ) {
    super(process, opened, records);
    const { evaluator, sweeper } = opened;
    this.sweeper = sweeper;
    this.longExecs = limits.longExecs;
    this.notes = new EvaluationNotes(this, evaluator, random.fork(), records.numbers);
    noteLosses(evaluator, () => records.lost(this));
    noteLeading(evaluator, (term) => records.leading(this, term));
    noteSweeps(this.sweeper, evaluator, (database, userKey) => {
      this.expiredAhead(database, userKey, evaluator.session.nowMs, this.notes.openOrder);
    });
  }

  protected override committed(entry: StoredEntry, isNew: boolean): void {
    this.records.committed(this, entry, isNew);
  }

  get epoch(): number {
    return this.evaluator.leadershipTerm;
  }

  get appliedSequence(): number {
    return this.records.proposals.lastWithin(this.epoch, this.appliedIndex);
  }

  operationOf(connection: ClientLoop): Operation {
    return this.process.operationOf(connection);
  }

  expiredAhead(database: number, userKey: string, nowMs: number, order: Order): void {
    const logical = logicalDatabase(this.evaluator, database);
    if (logical !== undefined) this.records.swept(logical, userKey, nowMs, order);
  }
}

/** A group of a process, with the notes about its evaluations. */
export interface NotedGroup {
  readonly evaluator: Evaluator;
  readonly notes: Pick<EvaluationNotes, "observed">;
}

/** The same command. Its evaluation is noted by the group that runs it. A transaction over several groups runs `spanning`. */
export function observedBy(
  groups: readonly NotedGroup[],
  spec: CommandSpec,
  spanning: CommandSpec,
): CommandSpec {
  const { function: others } = spanning;
  if (others.kind === "local") return spec;
  const noted = new Map<NotedGroup, EvaluatedFunction>();
  const of = ({ connection }: CommandContext): EvaluatedFunction => {
    const group = groups.find(({ evaluator }) => evaluator === (connection as ClientLoop).evaluator);
    if (group === undefined) return others;
    if (!noted.has(group)) noted.set(group, group.notes.observed(spec).function as EvaluatedFunction);
    return noted.get(group)!;
  };
  const run: EvaluatedFunction["run"] = (context) => of(context).run(context);
  const { short } = others;
  if (short === undefined) return { ...spec, function: { ...others, run } };
  return {
    ...spec,
    function: { ...others, run, short: (context) => (of(context).short ?? short)(context) },
  };
}
