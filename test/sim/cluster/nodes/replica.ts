// One Raft group on one process. It reports its commits, evaluations and changes of leadership to the records of the run.
import type { CommandSpec } from "../../../../src/protocols/redis/index";
import type { RedisServer } from "../../../../src/protocols/redis/redis-server";
import type { ClientLoop } from "../../../../src/protocols/redis/path/client-loop";
import type { CommandContext, EvaluatedFunction } from "../../../../src/protocols/redis/table/context";
import type { SeededRandom } from "../../../../src/base/primitives/index";
import type { OpenGroup } from "../../../../src/cluster/control/index";
import type { Evaluator, Sweeper } from "../../../../src/database/kv/index";
import type { RaftGroup } from "../../../../src/raft/host/index";
import { EvaluationNotes } from "../../checks/evaluation-notes";
import type { NotedProcess } from "../../checks/evaluation-notes";
import type { Operation, Order } from "../../checks/history";
import { logicalDatabase, noteLeading, noteLosses, noteSweeps } from "../../checks/process-notes";
import { before } from "../../hooks";
import type { MemoryStorage } from "../../storage/memory-storage";
import type { GroupRecords, RunRecords } from "../checks/run-records";
import type { ClusterNode } from "./cluster-node";
import type { ClusterProcess } from "./cluster-process";

export class Replica implements NotedProcess {
  readonly node: ClusterNode;
  readonly storage: MemoryStorage;
  readonly group: RaftGroup;
  readonly core: RaftGroup["node"];
  readonly evaluator: Evaluator;
  readonly sweeper: Sweeper;
  readonly notes: EvaluationNotes;
  readonly records: GroupRecords;
  private sequenceAtElection = 0;

  constructor(
    readonly process: ClusterProcess,
    { raft, evaluator, sweeper }: OpenGroup,
    private readonly run: RunRecords,
    readonly longExecs: number,
    random: SeededRandom,
  ) {
    this.node = process.node;
    this.storage = process.storage;
    this.group = raft;
    this.core = raft["node"];
    this.evaluator = evaluator;
    this.sweeper = sweeper;
    this.records = run.groups.get(raft.id)!;
    this.notes = new EvaluationNotes(this, evaluator, random, run.order.numbersOf(raft.id));
    this.noteCommits();
    this.records.proposals.watch(evaluator, () => this.epoch);
    noteLosses(evaluator, () => run.lost(this));
    noteLeading(evaluator, (term) => {
      this.sequenceAtElection = evaluator.overlay.committedSequence;
      run.leading(this, term);
    });
    noteSweeps(sweeper, evaluator, (database, userKey) => {
      this.expiredAhead(database, userKey, evaluator.session.nowMs, this.notes.openOrder);
    });
  }

  /** An entry counts as committed when the group's listener hears of it. It may then still wait for this node's disk. */
  private noteCommits(): void {
    const { commits } = this.group["work"];
    before(commits, "tell", (entries) => {
      for (const { index, term, type, data } of entries.filter((entry) => entry.index > commits.index))
        this.run.committed(this, { index, term, type, payload: Buffer.from(data ?? []) });
    });
  }

  get appliedIndex(): number {
    return this.storage.readApplied(this.group.id).index;
  }

  get isIdle(): boolean {
    const { evaluator, core } = this;
    return !evaluator.busy && evaluator.backpressure.inFlightBytes === 0 && core.applied === core.lastIndex;
  }

  /** A period of leadership is numbered by its term. */
  get epoch(): number {
    return this.evaluator.leadershipTerm;
  }

  get appliedSequence(): number {
    return this.records.proposals.lastWithin(this.epoch, this.appliedIndex) || this.sequenceAtElection;
  }

  operationOf(connection: ClientLoop): Operation {
    return this.process.operationOf(connection);
  }

  originOf(operation: Operation): ClientLoop | undefined {
    const links = this.run.world.processes.flatMap((process) => process.links);
    return links.find(({ operations, runningAt }) => operations[runningAt] === operation)?.connection;
  }

  expiredAhead(database: number, userKey: string, nowMs: number, order: Order): void {
    const logical = logicalDatabase(this.evaluator, database);
    if (logical !== undefined) this.run.history.swept(logical, userKey, nowMs, order);
  }
}

/** The same command. Its evaluation is noted by the group that runs it. A transaction over several groups runs `spanning`. */
export function observedBy(
  groups: readonly Replica[],
  spec: CommandSpec,
  spanning: CommandSpec,
): CommandSpec {
  const { function: others } = spanning;
  if (others.kind === "local") return spec;
  const noted = new Map<Replica, EvaluatedFunction>();
  const of = ({ connection, server }: CommandContext): EvaluatedFunction => {
    // The coordinator notes commands that it has carried to their leaders.
    if (connection === (server as RedisServer)["carriedParts"]["standIn"])
      return spec.function as EvaluatedFunction;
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
