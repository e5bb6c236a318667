// A second Raft group on every node, with a load of its own. Groups share the log batches, the syncs, the messages and the
// snapshots of a node, and must not disturb each other.
//
// The load increments counters on the leader. A counter must be higher than the number of its increments that were acknowledged
// before:
//
//   acknowledged: 4      an increment begins, reads 5 and writes 6      right: one unacknowledged increment has taken effect
//   acknowledged: 4      an increment begins, reads 3 and writes 4      wrong: an acknowledged one was lost, or the read is stale
import { assert } from "../../../../src/base/index";
import type { SeededRandom } from "../../../../src/base/index";
import type { OpenGroup } from "../../../../src/cluster/index";
import { notReady } from "../../../../src/kv/index";
import { ValueEncoding, ValueType } from "../../../../src/storage/index";
import { Proposals } from "../../checks/proposals";
import type { Agenda } from "../agenda";
import type { ClusterProcess } from "./cluster-process";
import { GroupChecks } from "../checks/group-checks";
import { FurtherGroup } from "./further-group";

export const SECOND_GROUP = 2;
const NAMES = ["a", "b", "c"];
const INTERVAL_MS = 150;
/** The time that a reply takes to the client. */
const REPLY_MS = 0.3;

/** The counters as their clients know them. */
export class Counters {
  readonly checks = new GroupChecks(SECOND_GROUP);
  readonly proposals = new Proposals();
  /** The number of acknowledged increments of each counter. */
  private readonly acknowledged = new Map<string, number>();
  count = 0;
  isCalm = false;

  constructor(readonly agenda: Agenda) {}

  acknowledgedOf(name: string): number {
    return this.acknowledged.get(name) ?? 0;
  }

  /** An increment was acknowledged. When it began, `before` others had been. */
  incremented(name: string, value: number, before: number): void {
    assert(
      value > before,
      `counter ${name} of group ${SECOND_GROUP} is ${value} after ${before} acknowledged increments`,
    );
    this.acknowledged.set(name, this.acknowledgedOf(name) + 1);
    this.count++;
  }
}

export class SecondGroup extends FurtherGroup {
  constructor(
    process: ClusterProcess,
    opened: OpenGroup,
    private readonly counters: Counters,
    private readonly random: SeededRandom,
  ) {
    super(process, opened, counters);
    this.actLater();
  }

  // ── The load ──────────────────────────────────────────────────────────────────────────────────────────────────────

  private actLater(): void {
    this.process.life.post(INTERVAL_MS * (0.2 + 1.6 * this.random.fraction()), () => {
      if (this.counters.isCalm) return;
      if (this.mayEvaluate) this.begin(this.random.pick(NAMES));
      this.actLater();
    });
  }

  private get mayEvaluate(): boolean {
    const { evaluator } = this;
    return evaluator.available && !evaluator.busy && !evaluator.congested;
  }

  private begin(name: string): void {
    const { evaluator } = this;
    const before = this.counters.acknowledgedOf(name);
    if (evaluator.isCurrent) return this.increment(name, before);
    evaluator.confirm((isConfirmed) => {
      if (isConfirmed && this.mayEvaluate) this.increment(name, before);
    });
  }

  private increment(name: string, before: number, attempt = 0): void {
    const { evaluator, counters } = this;
    const session = evaluator.beginLatest(attempt);
    const header = session.header(0, name);
    if (header === notReady) {
      return evaluator.loadThen(() => {
        if (this.mayEvaluate) this.increment(name, before, attempt + 1);
      });
    }
    const value = Number(header?.rest ?? 0) + 1;
    const rest = String(value);
    const { string: type } = ValueType;
    const { inline: encoding } = ValueEncoding;
    const { length } = rest;
    session.putHeader(0, name, {
      type,
      encoding,
      expiryMs: 0,
      versionMs: 0,
      versionCounter: 0,
      length,
      rest,
    });
    const order = { epoch: evaluator.leadershipTerm, sequence: evaluator.finish() };
    // The batch may have been refused.
    if (order.sequence <= 0) return;
    const acknowledged = (): void => {
      const isCommitted = counters.proposals.survived(order, counters.checks.raft.committed);
      assert(isCommitted, `an acknowledged increment is in the log of group ${SECOND_GROUP}`);
      counters.incremented(name, value, before);
    };
    evaluator.waitFor(order.sequence, {
      released: () => counters.agenda.after(REPLY_MS, acknowledged),
      lost: () => undefined,
    });
  }
}
