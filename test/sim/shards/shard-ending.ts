// The end of a run. The faults stop, and everything must come to rest. Last clients read all keys of each database at once. Then the
// history and the rows of all groups are checked together.
import { assert } from "../../../src/base/index";
import { MetaField, metaKey } from "../../../src/storage/index";
import { FIRST_MOMENT } from "../../../src/kv/transactions/moments";
import { floorRow } from "../../../src/kv/transactions/group/records";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import { allRows, stateDifference, stateOfRows } from "../checks/final-checks";
import { checkLinearizability } from "../checks/linearizability";
import type { Verdict } from "../checks/linearizability";
import { EMPTY_STATE } from "../reference/state";
import type { State, Value } from "../reference/state";
import { DATABASES } from "../workload/workload";
import { SHARD_KEYS } from "./shard-workload";
import type { ShardWorld } from "./shard-world";

/** The groups remember up to which time they have refused attempts. All other records of transactions must be gone. */
const [FLOOR] = floorRow(FIRST_MOMENT);
/** The observed order is almost always valid. So a search that needs more attempts than this will find nothing. */
const MAX_DETOURS = 1000;
const LONGER_THAN_ANY_MESSAGE_MS = 1_500;
const LONGER_THAN_ANY_TIME_TO_LIVE_MS = 2_000;
/** In some runs, the clock of a node is wrong by up to this much. */
export const MAX_CLOCK_ERROR_MS = 10_000;
/** At the end, all clocks show a time that none has shown before. Then all keys with a time to live expire soon. */
const AHEAD_OF_ALL_CLOCKS_MS = 2 * MAX_CLOCK_ERROR_MS;

export class ShardEnding {
  constructor(private readonly world: ShardWorld) {}

  async run(): Promise<void> {
    await this.comeToRest();
    await this.readEverything();
    await this.sweepEverything();
    this.judge();
  }

  private async comeToRest(): Promise<void> {
    const { world } = this;
    world.note("calm");
    world.faults.calm();
    world.clients.calm();
    for (const node of world.nodes) {
      node.disk.failing.clear();
      node.clock.offsetMs = AHEAD_OF_ALL_CLOCKS_MS;
      world.startLater(node, 10);
    }
    const isQuiet = (): boolean =>
      world.clients.allAnswered && world.clients.areGone && this.isIdle && world.transactions.haveEnded;
    await world.runUntil("every command is answered and all nodes are equal", isQuiet);
    await world.runFor(LONGER_THAN_ANY_MESSAGE_MS);
    await world.runUntil("everything is quiet", isQuiet);
    world.history.decideAll();
  }

  private get isIdle(): boolean {
    const { processes, nodes } = this.world;
    if (processes.length < nodes.length || processes.some(({ isIdle }) => !isIdle)) return false;
    const [first] = processes;
    return first!.replicas.every(({ group }, at) => {
      const replicas = processes.map((process) => process.replicas[at]!);
      const isEqual = replicas.every(({ core }) => core.lastIndex === replicas[0]!.core.lastIndex);
      return isEqual && group.leader !== 0 && replicas.some(({ evaluator }) => evaluator.available);
    });
  }

  private async readEverything(): Promise<void> {
    const { clients, nodes } = this.world;
    for (const database of DATABASES) {
      const reads = SHARD_KEYS.flatMap((key) => [
        ["GET", key],
        ["HGETALL", key],
      ]);
      const link = clients.ask(nodes[database]!, database, reads);
      await this.world.runUntil("the last reads are answered", () => link.outstanding === 0 && this.isIdle);
      link.abandon();
    }
  }

  private async sweepEverything(): Promise<void> {
    // All times to live have passed by now, so that nothing expires after the sweeper's last look.
    await this.world.runFor(LONGER_THAN_ANY_TIME_TO_LIVE_MS);
    const rests = (process: ClusterProcess): boolean =>
      process.replicas.every(({ evaluator, sweeper }) => !evaluator.available || sweeper.isResting);
    await this.world.runUntil(
      "the sweepers find nothing more to delete",
      () => this.isIdle && this.world.processes.every(rests),
    );
    this.world.history.decideAll();
  }

  private judge(): void {
    const { world } = this;
    world.compareAll();
    let verdict = this.search("committed");
    if (!verdict.ok) {
      const other = this.search("evaluated");
      if (other.ok) verdict = other;
    }
    if (!verdict.ok) {
      const at = verdict.stuckAt[0];
      if (at !== undefined) world.trace.step = Math.min(at.returned, world.trace.step);
      throw new Error(`the history is not strictly serializable: ${verdict.reason}`);
    }
    const { state, nowMs } = this.stored;
    const differs = stateDifference(state, verdict.state, nowMs);
    if (differs !== undefined) throw new Error(differs);
  }

  /**
   * Searches a valid order. A command without a reply is first tried where it was committed, or where it was evaluated. The
   * latter is right if its key expired in between.
   */
  private search(unanswered: "committed" | "evaluated"): Verdict {
    const { history, order } = this.world;
    const operations = history.checked.map((each) => {
      if (each.order === undefined) return each;
      const place = order.placeOf(each.order, each.returned);
      const isEarly = unanswered === "evaluated" && each.reply === undefined;
      return { ...each, order: isEarly ? { ...place, sequence: place.count } : place };
    });
    return checkLinearizability(operations, EMPTY_STATE, operations.length + MAX_DETOURS);
  }

  /** The values of all groups together. */
  private get stored(): { readonly state: State; readonly nowMs: number } {
    const values = new Map<string, Value>();
    let latestMs = 0;
    for (const { storage, group, evaluator } of this.world.processes.flatMap(({ replicas }) => replicas)) {
      if (!evaluator.available) continue;
      const nowMs = evaluator.hlc.nowMs();
      const rows = allRows(storage, group.id);
      for (const key of rows.keys()) if (key.startsWith(metaKey(MetaField.catalog))) rows.delete(key);
      rows.delete(FLOOR);
      for (const [name, value] of stateOfRows(rows, nowMs).values) {
        assert(!values.has(name), `${name} is stored in one group only`);
        values.set(name, value);
      }
      latestMs = Math.max(latestMs, nowMs);
    }
    return { state: { values, watches: new Map() }, nowMs: latestMs };
  }
}
