// An operator who moves keys all the time, while clients and faults go on. It submits jobs of every kind, and pauses, cancels and rolls back some.
import { assert, slotOfString } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";
import type { Job, Jobs } from "../../../src/cluster/control/index";
import type { JobRequest } from "../../../src/cluster/control/jobs/job";
import { presentGroups } from "../../../src/database/routing/catalog";
import { KeySet } from "../../../src/database/routing/index";
import { accountKey, journalKey } from "../../support/cluster/bank/ledger";
import { AWAITED_KEYS } from "../cluster/clients/awaited-keys";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import { around } from "../hooks";
import { MOST_GROUPS, SHARD_KEYS } from "./shard-keys";
import type { ShardWorld } from "./shard-world";

const EVERY_MS = 120;
const UNFINISHED_JOBS = 2;
const HURRY_MS = 120;
const DELAY_MS = 600;
const REPEATED = 0.2;
/** In some runs, a fault closely follows this share of the steps of moves. */
const AIMED_FAULTS = 0.12;
const AIM_MS = 40;
const BORDERS = [
  "",
  accountKey(3),
  accountKey(5),
  accountKey(8),
  accountKey(12),
  journalKey(2),
  journalKey(5),
].sort();

export class Resharder {
  /** Each stays below the number of groups that the checks know. */
  private additions = 0;
  private lateRequests = 0;
  private isCalm = false;
  /** The moves whose source has decided to hand the keys over, and its time then. */
  readonly released = new Map<number, number>();
  readonly limits: { readonly chunkBytes: number; readonly moveBytes: number };

  constructor(
    private readonly world: ShardWorld,
    private readonly random: SeededRandom,
    /** A short run cancels its last jobs. It seldom merges, because an emptied group goes only after a minute. */
    private readonly isShort: boolean,
    /** The balancer adds the groups then. It needs times without a job. */
    private readonly hasBalancer: boolean,
  ) {
    this.limits = {
      chunkBytes: random.pick([isShort ? 300 : 80, 1000, 1 << 18]),
      moveBytes: random.pick([5000, 1 << 28]),
    };
  }

  start(): void {
    this.world.agenda.after(2 * EVERY_MS * this.random.fraction(), () => {
      const leader = this.world.leader;
      leader?.life.post(0, () => this.world.agenda.begin(() => this.act(leader)), "clients");
      this.start();
    });
  }

  /** Notes each step of a move in the history. Some requests are sent a second time, much later. */
  watch(process: ClusterProcess): void {
    const { random } = this;
    const { moves } = process.assembled.shards;
    const ask = moves["askFor"].bind(moves);
    const repeats: (() => Promise<unknown>)[] = [];
    const askTwice: typeof ask = async (...request) => {
      if (this.isCalm) return ask(...request);
      const [, , name] = request;
      const repeat = (): Promise<unknown> => ask(...request);
      if (name === "begin") repeats.length = 0;
      // The cutover is near. It should meet many requests, old ones of its own, and keys that expire.
      if (name === "validate" || name === "own") {
        this.world.clients.hurry(HURRY_MS);
        this.world.agenda.after(0, () => this.listKeys());
        if (random.chance(0.15))
          await new Promise<void>((resume) => process.life.post(DELAY_MS * random.fraction(), resume));
        for (const each of random.chance(REPEATED) ? repeats.slice(0, 3) : []) {
          this.lateRequests++;
          await each();
        }
      } else if (name === "begin" || name === "chunk") repeats.push(repeat);
      if (random.chance(REPEATED))
        process.life.post(random.pick([30, 300, 2000]) * random.fraction(), () => void repeat());
      return ask(...request);
    };
    moves["askFor"] = askTwice;
    Object.defineProperty(moves.statistics, "mismatchesTotal", {
      get: () => 0,
      set: () => assert(false, "a copy equals its source"),
    });
    process.eachReplica(({ group, evaluator: { ownership, hlc } }) => {
      around(ownership, "write", (write, session, row) => {
        const [before, after] = [ownership.row?.move, row.move].map(
          (move) => `${move?.phase ?? "idle"} ${move?.attempt ?? ""}`,
        );
        if (before !== after) {
          this.world.note(`n${process.node.nodeId}: group ${group.id} in move ${row.lastMove}: ${after}`);
          if (this.world.swarm.has("faults-at-moves") && random.chance(AIMED_FAULTS))
            this.world.faults.strikeWithin(AIM_MS);
        }
        const releasedMs = this.released.get(row.lastMove) ?? Infinity;
        if (row.move?.phase === "released") this.released.set(row.lastMove, Math.min(releasedMs, hlc.ms));
        else if (
          releasedMs < Infinity &&
          ownership.row?.move?.phase === "receiving" &&
          !ownership.row.owned.covers(row.owned)
        )
          assert(hlc.ms >= releasedMs, "the time of a key does not go back when it moves");
        write(session, row);
      });
    });
  }

  /** Two groups have rows of the moving keys now. */
  private listKeys(): void {
    const { random, world } = this;
    const reads = [["KEYS", "*"], ["DBSIZE"]];
    if (!this.isCalm && world.onlyClients === undefined && random.chance(0.25))
      world.clients.converse(random.pick(world.nodes), 0, (_, transactions) =>
        transactions.sendQueued(reads),
      );
  }

  private loadScriptsSoon(): void {
    const { random, world } = this;
    for (const node of world.onlyClients === undefined && world.workload.areScriptsStored ? world.nodes : [])
      world.agenda.after(random.pick([20, 100]) * random.fraction(), () => {
        if (!this.isCalm) world.clients.visit(node, 0, [world.workload.loadScript(world.clients.newValue())]);
      });
  }

  calm(): void {
    this.isCalm = true;
  }

  /** Call this at rest. */
  get figures(): Readonly<Record<string, number>> {
    const jobs = this.world.leader?.cluster.jobs.list() ?? [];
    const count = (isSo: (job: Job) => boolean): number => jobs.filter(isSo).length;
    return {
      "requests that come again before a cutover": this.lateRequests,
      cutovers: this.released.size,
      "finished jobs": count(({ state }) => state === "done"),
      "cancelled jobs": count(({ state }) => state === "cancelled"),
      "merges and rollbacks": count(({ request }) => request.kind === "merge" || request.kind === "rollback"),
    };
  }

  private async act(process: ClusterProcess): Promise<void> {
    const { random } = this;
    const { jobs } = process.cluster;
    if (process.failure !== undefined) return;
    const unfinished = jobs.list().filter(({ endedMs }) => endedMs === undefined);
    const running = unfinished.find(({ wish }) => wish !== "cancel");
    if (this.isCalm && this.isShort && running !== undefined) return this.steer(jobs, running.id, "cancel");
    const paused = unfinished.find(({ wish }) => wish === "pause");
    if (paused !== undefined && (this.isCalm || random.chance(0.5)))
      return this.steer(jobs, paused.id, "run");
    if (this.isCalm) return;
    if (unfinished.length > 0 && random.chance(this.isShort ? 0.02 : 0.08))
      return this.steer(jobs, random.pick(unfinished).id, random.pick(["pause", "cancel"]));
    if (unfinished.length >= UNFINISHED_JOBS || (this.hasBalancer && random.chance(0.99))) return;
    const request = this.request(process);
    // The new group must not miss a change of all groups.
    if (request.kind === "split" || request.kind === "add") this.loadScriptsSoon();
    const answer = await jobs.submit(request, "operator", random.chance(0.15) ? 20_000 : 0);
    this.world.note(
      `job ${"value" in answer ? answer.value.id : "refused"}: ${JSON.stringify(request).slice(0, 150)}`,
    );
  }

  private async steer(jobs: Jobs, id: number, wish: Job["wish"]): Promise<void> {
    this.world.note(`job ${id}: ${wish}`);
    await jobs.steer(id, wish);
  }

  private request({ shards, cluster }: ClusterProcess): JobRequest {
    const { random } = this;
    const groups = presentGroups(shards.routes.catalog);
    const shard = random.pick(groups);
    const earlier = cluster.jobs.list().slice(-2);
    // Any of these may add a group.
    const adds = groups.length === 1 || random.chance(this.isShort ? 0.15 : 0.25);
    if (adds && !this.hasBalancer && this.additions < MOST_GROUPS - 3) {
      this.additions++;
      if (earlier.length > 0 && random.chance(0.4)) return { kind: "rollback", job: random.pick(earlier).id };
      return random.chance(0.6) ? { kind: "split", shard } : { kind: "add", onlyEmpty: random.chance(0.3) };
    }
    if (groups.length > 2 && random.chance(this.isShort ? 0.01 : 0.1))
      return { kind: "merge", shard, into: random.pick(groups) };
    return { kind: "move", shard, keys: this.someKeys() };
  }

  private someKeys(): KeySet {
    const { random } = this;
    const at = random.between(0, BORDERS.length - 1);
    const ordered = random.chance(0.4) ? KeySet.ofOrdered(BORDERS[at]!, BORDERS[at + 1] ?? "") : KeySet.EMPTY;
    // Items and the states of clients' transactions lie in any slot.
    const start = random.between(0, 12_000);
    const range = random.chance(0.5) ? KeySet.ofSlots(start, start + 4000) : KeySet.EMPTY;
    const slots = random
      .shuffle([...SHARD_KEYS, ...AWAITED_KEYS.map(({ key }) => key)])
      .slice(0, random.between(1, SHARD_KEYS.length))
      .map(slotOfString);
    return slots.reduce((all, slot) => all.union(KeySet.ofSlots(slot, slot + 1)), ordered.union(range));
  }
}
