// The end of a run. The faults stop, and everything must come to rest. Last clients read all keys of each database at once. Then the
// history and the rows of all groups are checked together.
import { assert } from "../../../src/base/primitives/index";
import { MetaField, Space, metaKey } from "../../../src/storage/engine/index";
import { FIRST_TIME } from "../../../src/database/kv/index";
import { KeySet } from "../../../src/database/routing/index";
import { floorRow } from "../../../src/database/transactions/group/records";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import type { ClusterNode } from "../cluster/nodes/cluster-node";
import { allRows, rowsDifference, stateDifference, stateOfRows } from "../checks/final-checks";
import { checkLinearizability } from "../checks/linearizability";
import { firstContradiction } from "../checks/contradiction";
import type { Operation } from "../checks/history";
import type { Verdict } from "../checks/linearizability";
import { liftEffectsLimit } from "../node-limits";
import { NO_SCRIPT, keysOnly } from "../reference/scripts";
import { EMPTY_STATE } from "../reference/state";
import type { State, Value } from "../reference/state";
import { DATABASES } from "../workload/workload";
import { AccessChecks } from "./access-checks";
import { LocalClient } from "./local-client";
import { SHARD_KEYS, STRINGS } from "./shard-keys";
import { evalsha } from "./shard-workload";
import type { ShardWorld } from "./shard-world";
import { Subscribers } from "./subscribers";

/** The groups remember up to which time they have refused or forgotten attempts. All other records of transactions must be gone. */
const FLOORS = [floorRow(FIRST_TIME)[0], floorRow(FIRST_TIME, "forgottenFloor")[0]];
/** Each leadership leaves the number of its last part. The effects of all parts must be gone. */
const ROUND_HEADS = String.fromCharCode(Space.round, 1);
/** Each group has a copy of these rows. */
const SHARED_ROWS = [
  MetaField.library,
  MetaField.script,
  MetaField.table,
  MetaField.indexes,
  MetaField.feeds,
].map((field) => metaKey(field));
/** The bank and the clients of the table check these rows by reading them. */
const PLAIN_SPACES = [
  Space.item,
  Space.globalIndex,
  Space.streamRecord,
  Space.ordered,
  Space.orderedVersion,
  Space.orderedValue,
  Space.intent,
  Space.clientTransaction,
  Space.groupRow,
];
/** These rows hold no value of a Redis key. */
const OTHER_ROWS = [
  ...SHARED_ROWS,
  ...FLOORS,
  ROUND_HEADS,
  ...PLAIN_SPACES.map((space) => String.fromCharCode(space)),
  ...[
    MetaField.catalog,
    MetaField.ownership,
    MetaField.ownedKeys,
    MetaField.job,
    MetaField.balancer,
    MetaField.failovers,
    MetaField.eras,
    MetaField.archiveChain,
    MetaField.plannedSwitch,
    MetaField.author,
    MetaField.user,
    MetaField.settings,
  ].map((field) => metaKey(field)),
];
const RANDOM_KEY = "local key = math.random(1e9); redis.call('SET', key, 1); return redis.call('DEL', key)";
/** The observed order is almost always valid. So a search that needs more attempts than this will find nothing. */
const MAX_DETOURS = 1000;
/** Needless refusals go on for this long in the calm. With many groups, they hit nearly every attempt to lock all keys. */
const RARE_WAYS_MS = 20_000;
/** A merge may wait a minute for the receipts of its group, and a rollback may follow it. */
const LONGER_THAN_ANY_JOB_MS = 240_000;
const LONGER_THAN_ANY_MESSAGE_MS = 1_500;
const LONGER_THAN_ANY_TIME_TO_LIVE_MS = 2_000;
const LONGER_THAN_ANY_JUMP_MS = 4_000;
/** In some runs, the clock of a node is wrong by up to this much. */
export const MAX_CLOCK_ERROR_MS = 10_000;
/** At the end, all clocks show a time that none has shown before. Then all keys with a time to live expire soon. */
const AHEAD_OF_ALL_CLOCKS_MS = 2 * MAX_CLOCK_ERROR_MS;

export class ShardEnding {
  constructor(private readonly world: ShardWorld) {}

  async run(): Promise<void> {
    await this.comeToRest();
    this.compareSharedRows();
    this.compareOwners();
    this.world.isAuditing = true;
    for (const part of this.world.parts) await part.audit?.();
    if (this.world.isSharded && this.world.standby === undefined) await this.nameRandomKey();
    this.world.isAuditing = false;
    await this.readEverything();
    if (this.world.isSharded) await this.runScripts();
    await this.sweepEverything();
    await this.askNodes(this.judge());
    await this.checkLeaks();
  }

  /** All nodes lose power at once. The same rows must come back from their disks. */
  async restartAll(): Promise<void> {
    for (const node of this.world.nodes) {
      node.crash("powerLoss");
      this.world.startLater(node, 10);
    }
    await this.world.runUntil("all groups have leaders again and all nodes are equal", () => this.isIdle);
    this.world.compareAll();
  }

  /** Once the clients have left, a node must hold nothing for them. */
  private async checkLeaks(): Promise<void> {
    const { world } = this;
    for (const { links, standIns } of world.processes) {
      for (const link of links) if (!link.isClosed) link.disconnect();
      // Some clients disappeared together with their nodes, which therefore never released these stand-ins.
      for (const { standIn } of standIns["all"]) standIn.close();
    }
    for (const { pool, storage, replicas } of world.processes) {
      for (const { watches, keyWaits } of replicas.map(({ evaluator }) => evaluator)) {
        await world.runUntil(
          "nothing is watched",
          () => watches.isEmpty && watches.watcherCount === 0,
          LONGER_THAN_ANY_JOB_MS,
        );
        await world.runUntil("nobody waits for data", () => keyWaits.isEmpty);
      }
      await world.runUntil("every output block is back in its pool", () => pool.lentBytes === 0);
      await world.runUntil(
        "every view is released",
        () => storage.statistics()["pinnedSnapshots"] === 0,
        LONGER_THAN_ANY_JOB_MS,
      );
    }
  }

  private async comeToRest(): Promise<void> {
    const { world } = this;
    world.note("calm");
    world.faults.calm();
    world.network.sparesSnapshots = true;
    for (const part of world.parts) part.calm?.();
    for (const node of world.nodes) {
      node.clock.offsetMs = world.isSharded ? AHEAD_OF_ALL_CLOCKS_MS : 0;
      world.startLater(node, 10);
    }
    const isQuiet = (): boolean =>
      world.parts.every(({ hasEnded }) => hasEnded !== false) &&
      world.clients.allAnswered &&
      world.clients.areGone &&
      this.isIdle &&
      world.records.transactions.haveEnded &&
      world.jobsHaveEnded;
    await world.runUntil("all jobs have ended", () => world.jobsHaveEnded, LONGER_THAN_ANY_JOB_MS);
    const strictFromMs = world.agenda.nowMs + RARE_WAYS_MS;
    await world.runUntil("every command is answered and all nodes are equal", () => {
      world.swarm.hasDeadline = world.agenda.nowMs > strictFromMs;
      return isQuiet();
    });
    world.swarm.hasDeadline = false;
    await world.runFor(LONGER_THAN_ANY_MESSAGE_MS);
    await world.runUntil("everything is quiet", isQuiet);
    world.history.decideAll();
  }

  private get isIdle(): boolean {
    const { processes, nodes } = this.world;
    if (processes.length < nodes.length || processes.some(({ isIdle }) => !isIdle)) return false;
    const [first] = processes;
    const isSettled = ({ replicas, shards, rowCopies, placement }: ClusterProcess): boolean =>
      placement.all.length === first!.placement.all.length &&
      placement.all.every(({ leader }) => leader !== 0) &&
      shards.isCurrent &&
      rowCopies.areSettled &&
      placement.owners.isSettled &&
      replicas.every(({ evaluator }) => evaluator.ownership.row?.garbage.isEmpty !== false);
    if (!processes.every(isSettled) || this.world.replicaOperator?.isSettled === false) return false;
    return first!.placement.all.every(({ group }) => {
      const replicas = this.world.replicasOf(group);
      const isEqual = replicas.every(({ core }) => core.lastIndex === replicas[0]!.core.lastIndex);
      return isEqual && replicas.some(({ evaluator }) => evaluator.available);
    });
  }

  private async readEverything(): Promise<void> {
    const { nodes, keys, isSharded } = this.world;
    for (const database of DATABASES) {
      const reads = keys.flatMap((key) => [
        ["GET", key],
        ["HGETALL", key],
      ]);
      await this.ask(nodes[database]!, database, isSharded ? reads : [["KEYS", "*"], ...reads]);
    }
  }

  private async ask(
    node: ClusterNode,
    database: number,
    commands: readonly (readonly string[])[],
  ): Promise<readonly (string | undefined)[]> {
    const link = this.world.clients.ask(node, database, commands);
    await this.world.runUntil("the last commands are answered", () => link.outstanding === 0 && this.isIdle);
    link.abandon();
    return link.operations.map(({ reply }) => reply);
  }

  private compareOwners(): void {
    for (const { replicas, assembled } of this.world.processes) {
      for (const { group, evaluator } of replicas.filter((each) => each.evaluator.available)) {
        const routed = KeySet.ofGroup(assembled.shards.catalog.routes.catalog, group.id);
        const owned = evaluator.ownership.row?.owned ?? routed;
        assert(owned.covers(routed) && routed.covers(owned), `group ${group.id} owns the keys of its routes`);
      }
    }
  }

  private compareSharedRows(): void {
    const replicas = this.world.processes[0]!.placement.all.map(
      ({ group }) => this.world.replicasOf(group)[0]!,
    );
    assert(replicas.length >= (this.world.operator?.acknowledged ?? 0), "a group that was added exists");
    const [first, ...others] = replicas.map(({ storage, group }) => {
      const rows = [...allRows(storage, group.id)];
      return new Map(rows.filter(([key]) => SHARED_ROWS.some((prefix) => key.startsWith(prefix))));
    });
    for (const rows of others) {
      const difference = rowsDifference(first!, rows);
      assert(
        difference === undefined,
        `all groups have the same libraries, scripts and tables: ${difference}`,
      );
    }
  }

  /** Each group runs the library and the last script. After a flush, no node knows that script. */
  private async runScripts(): Promise<void> {
    const { world } = this;
    const keys = [...new Map(SHARD_KEYS.map((key) => [world.groupOf(key), key])).values()];
    const calls = world.workload.scripts
      .slice(-1)
      .flatMap((version) => keys.map((key) => evalsha(version, ["1", key])));
    let sent = 0;
    const send = async (words: readonly string[]): Promise<string | undefined> =>
      (await this.ask(world.nodes[sent++ % world.nodes.length]!, 0, [words]))[0];
    for (const words of [...keys.map((key) => ["FCALL_RO", "peek", "1", key]), ...calls]) await send(words);
    if ((await send(["SCRIPT", "FLUSH"])) !== "OK") return;
    for (const words of calls) {
      const reply = await send(words);
      assert(reply === undefined || reply === NO_SCRIPT, `a flushed script has answered ${reply}`);
    }
  }

  /** The coordinator runs such a script several times, and it must end all the same. */
  private async nameRandomKey(): Promise<void> {
    const client = new LocalClient(this.world.processes[0]!);
    client.send(["EVAL", RANDOM_KEY, "3", ...STRINGS]);
    await this.world.runUntil("a script with a random key ends", () => client.replies.length > 0);
    assert(client.replies[0] === 1, `a script with a random key succeeds: ${JSON.stringify(client.replies)}`);
  }

  private async sweepEverything(): Promise<void> {
    // The audits have run transactions, too. A home keeps a commit for a while if its confirmation is lost.
    await this.world.runUntil("all transactions have ended", () => this.world.records.transactions.haveEnded);
    // All times to live have passed by now, so that nothing expires after the sweeper's last look.
    await this.world.runFor(
      LONGER_THAN_ANY_TIME_TO_LIVE_MS + (this.world.isSharded ? 0 : LONGER_THAN_ANY_JUMP_MS),
    );
    for (const { evaluator } of this.world.processes) liftEffectsLimit(evaluator);
    const rests = (process: ClusterProcess): boolean =>
      process.replicas.every(({ evaluator, sweeper }) => !evaluator.available || sweeper.isResting);
    await this.world.runUntil(
      "the sweepers find nothing more to delete",
      () => this.isIdle && this.world.processes.every(rests),
    );
    this.world.history.decideAll();
  }

  /** Each node tells its users, its settings and the subscribers of the cluster. */
  private async askNodes(model: State): Promise<void> {
    const { world } = this;
    const questions = [Subscribers.QUESTION, ...AccessChecks.QUESTIONS];
    for (const process of world.processes) {
      const client = new LocalClient(process);
      client.send(...questions);
      await world.runUntil("a node answers", () => client.replies.length === questions.length);
      const [subscribers, ...access] = client.replies;
      world.subscribers?.check(process.node.nodeId, subscribers!);
      world.access.check(process.node.nodeId, access, model);
    }
  }

  /** Returns the last state of the model. */
  private judge(): State {
    const { world } = this;
    world.compareAll();
    let verdict = this.search("committed");
    if (!verdict.ok) {
      const other = this.search("evaluated");
      if (other.ok) verdict = other;
    }
    if (!verdict.ok) {
      const { step, text } = firstContradiction(this.placed("committed"));
      world.trace.step = step;
      // If the search gave up, there may be an order that the hints did not lead to.
      throw new Error(`the history is not linearizable: ${text}. The search says: ${verdict.reason}`);
    }
    const { state, nowMs } = this.stored;
    const differs = stateDifference(state, keysOnly(verdict.state), nowMs);
    if (differs !== undefined) throw new Error(differs);
    world.standby?.explainBy(verdict.order);
    return verdict.state;
  }

  /**
   * Searches a valid order. A command without a reply is first tried where it was committed, or where it was evaluated. The
   * latter is right if its key expired in between.
   */
  private search(unanswered: "committed" | "evaluated"): Verdict {
    const operations = this.placed(unanswered);
    return checkLinearizability(
      operations,
      EMPTY_STATE,
      this.world.isSharded ? operations.length + MAX_DETOURS : undefined,
    );
  }

  private placed(unanswered: "committed" | "evaluated"): Operation[] {
    const { history, order } = this.world.records;
    return history.checked.map((each) => {
      if (each.order === undefined || !this.world.isSharded) return each;
      const place = order.placeOf(each.order, each.returned);
      const isEarly = unanswered === "evaluated" && each.reply === undefined;
      return { ...each, order: isEarly ? { ...place, sequence: place.count } : place };
    });
  }

  /** The values of all groups together. */
  private get stored(): { readonly state: State; readonly nowMs: number } {
    const values = new Map<string, Value>();
    let latestMs = 0;
    for (const { storage, group, evaluator } of this.world.processes.flatMap(({ replicas }) => replicas)) {
      if (!evaluator.available) continue;
      const nowMs = evaluator.hlc.nowMs();
      const rows = allRows(storage, group.id);
      for (const key of rows.keys())
        if (OTHER_ROWS.some((prefix) => key.startsWith(prefix))) rows.delete(key);
      for (const [name, value] of stateOfRows(rows, nowMs).values) {
        assert(!values.has(name), `${name} is stored in one group only`);
        assert(
          this.world.groupOf(name.split("/")[1]!) === group.id,
          `${name} is stored in the group that owns it`,
        );
        values.set(name, value);
      }
      latestMs = Math.max(latestMs, nowMs);
    }
    return { state: { values, watches: new Map() }, nowMs: latestMs };
  }
}
