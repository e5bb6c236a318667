// Runs background jobs in the groups that this node leads. A job runs when a table has changed, when this node has begun to lead, and
// at its interval. All progress is in the rows, so the next leader goes on where this one has stopped.
import { IDLE_POLL_MS, Periodic, assert } from "../../../../base/primitives/index";
import { FIRST_GROUP } from "../../../../database/routing/index";
import { notInMemory } from "../../../../storage/engine/index";
import type { Storage } from "../../../../storage/engine/index";
import { DynamoError } from "../errors";
import type { Table } from "../rows/table";
import { DEFINITIONS, HEAD_ROW, decodeHead, decodeTable } from "../rows/table-rows";
import { Task } from "../task";
import type { Flow, TaskScope } from "../task";

export interface JobRun {
  readonly task: Task;
  readonly group: number;
  readonly storage: JobsOptions["storage"];
  /** As this node's replica of the group had them when the run began. Operations check them again. */
  readonly tables: readonly Table[];
  /** The same at this moment, for a run that may take hours. */
  currentTables(): readonly Table[];
  /** Call this after each step. It pauses for as long as this many rows may take, and renews the task's deadline. */
  throttle(rows: number): Flow<void>;
}

export interface Job {
  /** From the end of a run to the next. */
  readonly intervalMs: number;
  /** After a DynamoError, the job runs again soon. */
  run(run: JobRun): Flow<void>;
}

export interface JobsOptions {
  readonly storage: Pick<Storage, "get" | "scan" | "readTallies" | "findExpiring">;
  readonly ledGroups: () => readonly number[];
  /** For each job and group. */
  readonly rowsPerSecond: number;
}

interface JobState {
  task: Task | undefined;
  /** Of the tables, at the last start. */
  revision: number;
  dueMs: number;
}

const POLL_MS = 500;
const PAGE = { maxRows: 100, maxBytes: 1024 * 1024 } as const;

export class Jobs extends Periodic {
  /** By group, in the order of `jobs`. */
  private readonly states = new Map<number, readonly JobState[]>();
  private known: { readonly revision: number; readonly tables: readonly Table[] } | undefined;

  constructor(
    private readonly jobs: readonly Job[],
    private readonly scope: TaskScope,
    private readonly options: JobsOptions,
  ) {
    super(scope.scheduler, POLL_MS);
  }

  override stop(): void {
    super.stop();
    for (const group of this.states.keys()) this.leave(group);
  }

  private leave(group: number): void {
    for (const { task } of this.states.get(group) ?? []) task?.cancel();
    this.states.delete(group);
  }

  protected poll(): void {
    // A cluster that never had a table pays one read for each poll.
    const hadTables = this.revisionIn(FIRST_GROUP) > 0;
    this.idleMs = hadTables ? POLL_MS : IDLE_POLL_MS;
    if (!hadTables) return;
    const groups = this.options.ledGroups();
    for (const group of this.states.keys()) if (!groups.includes(group)) this.leave(group);
    const nowMs = this.scope.clock.monotonicMs();
    for (const group of groups) {
      const revision = this.revisionIn(group);
      // A new group has no copy of the tables yet.
      if (revision === 0) continue;
      const states = this.states.get(group) ?? this.jobs.map(() => ({ task: undefined, revision, dueMs: 0 }));
      this.states.set(group, states);
      states.forEach((state, at) => {
        if (state.task === undefined && (state.revision !== revision || state.dueMs <= nowMs))
          this.begin(this.jobs[at]!, state, group, revision);
      });
    }
  }

  private begin(job: Job, state: JobState, group: number, revision: number): void {
    const { scope, options } = this;
    const task = new Task(scope);
    state.task = task;
    state.revision = revision;
    function* throttle(rows: number): Flow<void> {
      yield* task.pause((rows * 1000) / options.rowsPerSecond);
      task.renewDeadline();
    }
    const end = (restMs: number): void => {
      state.task = undefined;
      state.dueMs = scope.clock.monotonicMs() + restMs;
    };
    task.start(
      job.run({
        task,
        group,
        storage: options.storage,
        tables: this.tablesIn(group, revision),
        currentTables: () => this.tablesIn(group, this.revisionIn(group)),
        throttle,
      }),
      () => end(job.intervalMs),
      (error) => {
        if (!(error instanceof DynamoError)) throw error;
        // An operation was not done. The runner has counted why.
        end(POLL_MS);
      },
    );
  }

  private revisionIn(group: number): number {
    const head = this.options.storage.get(group, HEAD_ROW, "anywhere");
    assert(head !== notInMemory, "a read that may block is answered");
    return decodeHead(head).revision;
  }

  private tablesIn(group: number, revision: number): readonly Table[] {
    if (this.known?.revision === revision) return this.known.tables;
    const tables: Table[] = [];
    for (let lower: string | undefined = DEFINITIONS.lower; lower !== undefined;) {
      const page = this.options.storage.scan(group, { lower, upper: DEFINITIONS.upper, ...PAGE }, "anywhere");
      assert(page !== notInMemory, "a read that may block is answered");
      tables.push(...page.values.map(decodeTable));
      lower = page.done ? undefined : `${page.keys.at(-1)!}\0`;
    }
    this.known = { revision, tables };
    return tables;
  }
}
