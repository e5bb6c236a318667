// The world of recoveries. A cluster of any shape loses nodes for good while clients write, keys move and survivors lag. Operators
// run `basalt recover`, also twice at once and with interruptions. Then the lost nodes return, and at last they are replaced.
import { BasaltError, assert, slotOfString } from "../../../src/base/primitives/index";
import { RecoveryRun, isFinished, lossOf, planRecovery } from "../../../src/cluster/control/index";
import type { AskNode, RecoveryPlan } from "../../../src/cluster/control/index";
import { ReplyError } from "../../../src/formats/resp/index";
import { KeySet, isChanging, presentGroups, wantedNodesOf } from "../../../src/database/routing/index";
import { mute } from "../cluster/faults/network-faults";
import { around } from "../hooks";
import { storedState } from "../standby/stored-state";
import type { Features, Swarm } from "../swarm";
import { BareCluster } from "./bare-cluster";
import type { Member } from "./bare-cluster";
import { forgetWrites, ownCopyOf, start } from "./forgotten-writes";
import { GUEST_FEATURES, PASSING_EXITS, ScriptedWorld, randomOptions } from "./scripted-world";

export const RECOVERY_FEATURES = {
  ...GUEST_FEATURES,
  /** No node is lost, but one goes back to a snapshot of its volume. */
  "old-snapshot": { chance: 0.2, excludes: Object.keys(GUEST_FEATURES) },
  moves: { chance: 0.4 },
  "replica-moves": { chance: 0.4 },
  "faults-before-the-loss": { chance: 0.5 },
  "faults-in-the-recovery": { chance: 0.5 },
  "faults-at-the-joins": { chance: 0.5 },
} satisfies Features;

const KEYS = Array.from({ length: 24 }, (_, at) => `key${at}`);
const FAULTY_MS = 5000;
const LIBRARY = "#!lua name=own\nredis.register_function('own', function(keys) return keys[1] end)";

/** Plans and runs a recovery, as `basalt recover --yes --accept-empty-shards` does. */
export async function recover(
  cluster: BareCluster,
  entrance: Member,
  ask = cluster.ask,
  confirm = (_plan: RecoveryPlan): void => undefined,
): Promise<RecoveryPlan> {
  const plan = await planRecovery(ask, entrance.address);
  confirm(plan);
  const clock = { monotonicMs: () => cluster.agenda.nowMs };
  if (plan.isNeeded)
    await new RecoveryRun(plan, { ask, clock, random: cluster.random.fork(), sleep: cluster.sleep }).run();
  return plan;
}

export class RecoveryWorld extends ScriptedWorld {
  private readonly lost: readonly Member[];
  private readonly survivors: readonly Member[];
  /** Some shards may keep a majority while others lose theirs. */
  private readonly fatesMayDiffer: boolean;
  /** Values rise. Each key has one writer at a time. */
  private lastValue = 1;
  private readonly acknowledged = new Map(KEYS.map((key) => [key, 1]));
  /** All keys of a key's last acknowledged write, and its value before that. */
  private readonly lastWrites = new Map<
    string,
    { readonly keys: readonly string[]; readonly before: number }
  >();
  /** The latest values that survivors had applied when the recovery began. */
  private readonly applied = new Map(KEYS.map((key) => [key, 0]));
  private readonly busy = new Set<string>();
  private isCalm = false;

  constructor(swarm: Swarm) {
    const random = swarm.random("shape");
    const isRestore = swarm.has("old-snapshot");
    const nodes = isRestore ? 3 : random.pick([2, 3, 3, 4, 5, 5, 6]);
    const config = {
      shards: random.pick(isRestore ? [1, 3] : [1, 2, 3, 4, 4]),
      replicas: isRestore ? 3 : random.pick([1, 2, 3, 3, 3, 5]),
    };
    super(swarm, new BareCluster({ ...randomOptions(swarm), nodes, config }));
    const members = random.shuffle([...this.cluster.members]);
    this.fatesMayDiffer = config.shards > 1 && config.replicas < nodes;
    // They seldom do if more than half of the nodes are lost.
    const most = this.fatesMayDiffer && random.chance(0.6) ? nodes >> 1 : nodes - 1;
    this.lost = members.splice(0, random.between(nodes >> 1, most));
    this.survivors = members;
  }

  private strikeIf(feature: keyof typeof RECOVERY_FEATURES): void {
    if (this.swarm.has(feature)) this.faults.start();
  }

  protected async script(): Promise<void> {
    const { cluster, survivors, lost } = this;
    await cluster.found();
    if (this.swarm.has("old-snapshot")) return this.restoreOldSnapshot();
    const client = survivors[0]!.connect();
    assert((await client.send("FUNCTION", "LOAD", LIBRARY)) !== undefined, "the library is loaded");
    await this.writeAll(1);
    await this.startGuests();
    await cluster.sleep(1000);
    this.strikeIf("faults-before-the-loss");
    const writers = Promise.all(Array.from({ length: 4 }, () => this.write()));
    if (this.swarm.has("moves")) cluster.agenda.begin(() => this.reshard());
    if (this.swarm.has("replica-moves")) cluster.agenda.begin(() => this.moveReplicas());
    await this.loseNodes();
    const plan = await this.operate();
    await writers;
    await this.checkKeys(plan);
    if (plan.isNeeded) await this.letLostReturn();
    else for (const { nodeId } of lost) await cluster.remove(nodeId);
    await cluster.untilHealthy();
    this.note("new nodes join");
    this.keptDown.clear();
    for (const member of lost) member.join(this.random.pick(survivors));
    this.strikeIf("faults-at-the-joins");
    const unmutes = this.happens("shards that new nodes do not hear", 0.5)
      ? survivors.map((each) => mute(each, 2))
      : [];
    await cluster.sleep(this.random.between(500, 4000));
    for (const unmute of unmutes) unmute();
    await this.calm();
    await cluster.until("the new nodes are members", () =>
      cluster.members.every(
        ({ node }) => node?.cluster!.replicaControl.votingNodes.length === cluster.members.length,
      ),
    );
    await cluster.untilHealthy();
    await this.checkWork();
    await this.auditGuests();
  }

  /** A majority forgets writes, which Raft cannot prevent. The node that has the only true copy must keep it, and say so. */
  private async restoreOldSnapshot(): Promise<void> {
    const { cluster, random } = this;
    const { holder, away, restored } = await forgetWrites(cluster, random.below(2));
    await start(cluster, away, restored);
    for (let count = random.pick([1, 10, 60]); count > 0; count--) await cluster.send(away, "INCR balance");
    // Until it knows a write of the second history as committed, it is merely an old copy, and may end as one.
    const mayEnd = (await ownCopyOf(restored)) === "0";
    const hasEnded = (member: Member): boolean =>
      mayEnd && member === restored && member.exit?.code === "OLD_COPY";
    await start(cluster, holder);
    this.faults.start();
    await cluster.sleep(random.between(0, 3000));
    const isWell = (member: Member): boolean =>
      member.exit === undefined || PASSING_EXITS.includes(member.exit.code) || hasEnded(member);
    assert(cluster.members.every(isWell), "no node of either history ends");
    await this.calm(hasEnded);
    await cluster.until(
      "the holder knows of the conflict",
      () =>
        [away, restored].every(
          (each) => hasEnded(each) || holder.node?.cluster!.opponents.includes(each.nodeId),
        ),
      20_000,
    );
    await cluster.until("the holder has its copy", async () => (await ownCopyOf(holder)) === "100", 5000);
  }

  private async writeAll(value: number): Promise<void> {
    const command = `MSET ${KEYS.map((key) => `${key} ${value}`).join(" ")}`;
    const reply = await this.cluster.send(this.random.pick(this.survivors), command);
    assert(
      !(reply instanceof ReplyError) && reply !== undefined,
      `no key is locked: ${JSON.stringify(reply)}`,
    );
  }

  private async write(): Promise<void> {
    const { cluster, random, busy } = this;
    while (!this.isCalm) {
      const keys = random.shuffle(KEYS.filter((key) => !busy.has(key))).slice(0, random.pick([1, 2, 4]));
      if (keys.length === 0) return;
      const value = ++this.lastValue;
      for (const key of keys) busy.add(key);
      const reply = await cluster.send(
        random.pick(cluster.members),
        `MSET ${keys.map((key) => `${key} ${value}`).join(" ")}`,
      );
      // After an unknown outcome, the write may still come. So its keys get no later one.
      if (reply === undefined || reply instanceof ReplyError) {
        await cluster.sleep(1000);
        continue;
      }
      for (const key of keys) {
        this.lastWrites.set(key, { keys, before: this.acknowledged.get(key)! });
        this.acknowledged.set(key, value);
        busy.delete(key);
      }
      this.count("acknowledged");
      await cluster.sleep(random.between(1, 30));
    }
  }

  private async reshard(): Promise<void> {
    const { cluster, random } = this;
    for (; !this.isCalm; await cluster.sleep(random.between(50, 300))) {
      const { node } = cluster.leaderOf(1) ?? {};
      if (node?.cluster!.jobs.list().every(isFinished) !== true) continue;
      const groups = presentGroups(node.shards.catalog.routes.catalog);
      const [shard, slot] = [random.pick(groups), slotOfString(random.pick(KEYS))];
      const keys = KeySet.ofSlots(slot, Math.min(slot + 3000, 16_384));
      const request =
        groups.length < 5 && random.chance(0.3)
          ? ({ kind: "split", shard } as const)
          : ({ kind: "move", shard, keys } as const);
      void cluster.leaderOf(1)!.inProcess(() => node.cluster!.jobs.submit(request, "operator"));
    }
  }

  private async moveReplicas(): Promise<void> {
    const { cluster, random } = this;
    for (; !this.isCalm; await cluster.sleep(random.between(50, 500))) {
      const { node, life } = cluster.leaderOf(1) ?? {};
      const group = node && random.pick(node.shards.catalog.routes.catalog.groups);
      if (group?.replicas === undefined || isChanging(group.replicas)) continue;
      const { voters } = wantedNodesOf(group.replicas);
      const change = { add: random.pick(cluster.members).nodeId, drop: random.pick(voters) };
      if (!voters.includes(change.add))
        void life!.call(() => node!.cluster!.replicaControl.change(group.id, change));
    }
  }

  /** Survivors may be cut off first, and the loss may come while they catch up. */
  private async letSurvivorsLag(): Promise<void> {
    const { cluster, random, survivors, lost } = this;
    // Then the survivors' copies of one shard are much older than those of the others.
    const [group, ids] = [random.pick([0, 1, 1, 2]), survivors.map(({ nodeId }) => nodeId)];
    for (const member of lost) if (member.process !== undefined) mute(member, group, ids);
    await cluster.sleep(random.between(200, 1200));
    const lagging = survivors.filter(() => random.chance(0.4));
    for (const one of lagging)
      for (const other of cluster.members) cluster.network.cut(one.nodeId, other.nodeId);
    if (lagging.length > 0) await cluster.sleep(random.between(100, 3000));
    if (random.chance(0.6)) cluster.network.healAll();
    await cluster.sleep(random.pick([0, 210, random.between(0, 600)]));
  }

  /** Only their homes learn of the last commits, and often only on the nodes that will be lost. */
  private async leaveCommitsInDoubt(): Promise<void> {
    const { cluster, random, survivors, lost } = this;
    for (const { node } of cluster.running)
      around(node!.shards.transactions.router, "request", (request, to, id, message, done) =>
        message.kind === "commit" && !this.isCalm ? undefined : request(to, id, message, done),
      );
    const ids = survivors.map(({ nodeId }) => nodeId);
    for (const member of random.chance(0.7) ? lost : [])
      for (const { group } of member.node?.shards.groups.all ?? []) mute(member, group, ids);
    await cluster.sleep(300);
  }

  private async loseNodes(): Promise<void> {
    const { cluster, random, survivors, lost } = this;
    await cluster.sleep(random.between(0, 1200));
    const isInDoubt = this.happens("losses with transactions in doubt", this.fatesMayDiffer ? 0.6 : 0.25);
    await (isInDoubt ? this.leaveCommitsInDoubt() : this.letSurvivorsLag());
    for (const member of lost) {
      this.note(`n${member.nodeId} is lost`);
      this.keptDown.add(member);
      member.end("powerLoss");
      if (!isInDoubt) await cluster.sleep(random.pick([0, 20, 1000]));
    }
    this.isCalm = true;
    for (const guest of this.guests) Object.assign(guest, { hasLostWrites: true }).calm();
    await this.calm();
    if (random.chance(0.2)) await this.restart(random.pick(survivors));
    await cluster.sleep(random.pick([300, 4000]));
  }

  private async restart(member: Member): Promise<void> {
    member.end("powerLoss");
    member.revive();
    await this.cluster.until("the survivor has started", () => member.node !== undefined);
  }

  /** Returns the plan of the first run that was not refused. */
  private async operate(): Promise<RecoveryPlan> {
    const { cluster, random, survivors } = this;
    let first: RecoveryPlan | undefined;
    // As --lost does.
    const confirm = (plan: RecoveryPlan): void => {
      if (plan.survivors.length < survivors.length)
        throw new BasaltError("UNAVAILABLE", "A survivor did not answer.");
      if (first === undefined && !this.swarm.has("moves") && !this.swarm.has("feed"))
        this.noteAppliedValues();
      first ??= plan;
    };
    const attempt = async (calls: number): Promise<boolean> => {
      const wasCalm = this.faults.isCalm && survivors.every(({ node }) => node !== undefined);
      const ask: AskNode = (...call) =>
        calls-- > 0 ? cluster.ask(...call) : Promise.reject(new BasaltError("INTERRUPTED", "Ctrl-C."));
      try {
        await recover(cluster, random.pick(survivors), ask, confirm);
        return true;
      } catch (error) {
        const isExpected =
          error instanceof BasaltError &&
          (!wasCalm || /Ctrl-C|not connected|is not lost|did not/.test(error.message));
        if (!isExpected) throw error;
        this.note(error.message);
        this.count(error.code === "INTERRUPTED" ? "interrupted runs" : "refused runs");
        return false;
      }
    };
    this.strikeIf("faults-in-the-recovery");
    for (const ms of this.faults.isCalm ? [] : [100, 400]) this.faults.strikeWithin(ms);
    const calmed = cluster.sleep(this.faults.isCalm ? 0 : FAULTY_MS).then(() => this.calm());
    for (let tries = 0; ; tries++) {
      assert(tries < 20, "a recovery ends");
      const runs = random.chance(0.3) ? 2 : 1;
      const calls = (): number =>
        tries < 3 && random.chance(0.5) ? random.between(1, 25 * survivors.length) : Infinity;
      if (runs === 2) this.count("runs at once");
      const ended = await Promise.all(Array.from({ length: runs }, () => attempt(calls())));
      if (ended.every(Boolean)) break;
      if (tries >= 3) await calmed;
      if (random.chance(0.3)) await this.restart(random.pick(survivors));
      await cluster.sleep(random.between(0, 1000));
    }
    await calmed;
    for (const { fate, place } of first!.shards) {
      this.count(`${fate} shards`);
      if (place.shard === 1 && fate !== "whole") this.count("recoveries of shard 1");
    }
    return first!;
  }

  private noteAppliedValues(): void {
    for (const { node } of this.survivors.filter(
      ({ process }) => process?.assembled.storageFailure === undefined,
    )) {
      for (const [name, stored] of node === undefined ? [] : storedState(node, 0).values) {
        const key = name.split("/")[1]!;
        if (stored.type === "string")
          this.applied.set(key, Math.max(this.applied.get(key)!, Number(stored.value)));
      }
    }
  }

  /** A shard with a majority keeps all that was acknowledged, and any other one all that a survivor has applied. */
  private async checkKeys(plan: RecoveryPlan): Promise<void> {
    const { shards } = plan;
    const { cluster, survivors } = this;
    const { routes } = survivors[0]!.node!.shards.catalog;
    const values = await cluster.send(survivors[0]!, `MGET ${KEYS.join(" ")}`);
    assert(Array.isArray(values), `all keys can be read: ${JSON.stringify(values)}`);
    const areAllWhole = shards.every(({ fate }) => fate === "whole");
    const stateOf = (key: string) =>
      shards.find(({ place }) => place.shard === routes.groupOf(slotOfString(key)));
    const fateOf = (key: string) => stateOf(key)?.fate ?? "empty";
    KEYS.forEach((key, at) => {
      const value = Number(values[at] ?? 0);
      const fate = fateOf(key);
      // The first write of all keys may still be in doubt, too.
      const { keys = KEYS, before = 0 } = this.lastWrites.get(key) ?? {};
      // The operator has accepted only the loss that the plan names.
      const isNamed = fate === "whole" && lossOf(plan, stateOf(key)!).includes("transactions");
      const whole =
        isNamed && keys.some((each) => fateOf(each) !== "whole") ? before : this.acknowledged.get(key)!;
      const least = { whole, rewound: this.applied.get(key)!, empty: 0 }[fate];
      if (value === 0) this.count("lost keys");
      if (value < this.acknowledged.get(key)!) this.count("keys with lost writes");
      assert(
        value >= least || (this.swarm.has("moves") && !areAllWhole),
        `${key} of a ${fate} shard has ${value}, not ${least}`,
      );
    });
    const count = values.filter((value) => value !== null).length;
    const listed = await cluster.send(survivors[0]!, this.guests.length > 0 ? "KEYS key*" : "DBSIZE");
    assert((Array.isArray(listed) ? listed.length : listed) === count, "each key is in one shard");
    await this.writeAll(++this.lastValue);
  }

  /** They may first be among themselves, and take writes. */
  private async letLostReturn(): Promise<void> {
    const { cluster, lost, survivors, random } = this;
    const isApart = random.chance(0.5);
    for (const one of isApart ? lost : [])
      for (const other of survivors) cluster.network.cut(one.nodeId, other.nodeId);
    for (const member of lost) member.boot();
    if (isApart) {
      await cluster.sleep(3000);
      for (const key of KEYS) void cluster.send(random.pick(lost), `SET ${key} stray`);
      await cluster.sleep(500);
      cluster.network.healAll();
    }
    await cluster.until(
      "the lost nodes have ended",
      () => lost.every(({ life }) => life === undefined),
      10_000,
    );
    assert(
      lost.every(({ exit }) => exit?.code === "NODE_REMOVED"),
      "the lost nodes know why",
    );
  }

  /** A handover may be under way. */
  private async leaderOf(group: number): Promise<Member> {
    let leader: Member | undefined;
    await this.cluster.until(`shard ${group} has a leader`, () => {
      leader = this.cluster.leaderOf(group);
      return leader !== undefined;
    });
    return leader!;
  }

  /** Keys can move again, every shard has the library, and all copies agree. The balancer may just be handing shard 1 to a new node. */
  private async checkWork(mayRetry = true): Promise<void> {
    const { cluster, random } = this;
    const leader = await this.leaderOf(1);
    const { jobs } = leader.node!.cluster!;
    const answer = await leader.inProcess(() => jobs.submit({ kind: "add" }, "operator"));
    if ("refusal" in answer && answer.refusal.status === "UNKNOWN" && mayRetry) return this.checkWork(false);
    await cluster.until("the jobs have ended", () => jobs.list().every(isFinished));
    assert(jobs.list().at(-1)?.state === "done", "a new shard gets its keys");
    this.count("abandoned jobs", jobs.list().filter(({ failure }) => failure?.includes("recovery")).length);
    for (const key of KEYS) {
      const [value, called] = [
        await cluster.send(random.pick(cluster.members), `GET ${key}`),
        await cluster.send(leader, `FCALL own 1 ${key}`),
      ];
      assert(Number(value) === this.lastValue, `${key} has its last value, not ${JSON.stringify(value)}`);
      assert(called === key, `the shard of ${key} has the library`);
    }
    await cluster.untilHealthy();
    for (const groupId of presentGroups(leader.node!.shards.catalog.routes.catalog)) {
      const { raft } = (await this.leaderOf(groupId)).node!.shards.groups.of(groupId)!;
      const request = { groupId, index: raft.status.lastIndex + 20 };
      const addresses = raft.configuration.voters.map((node) => cluster.member(node).address);
      for (const address of addresses) await cluster.ask(address, "markReplica", request);
      const digests = await Promise.all(
        addresses.map((address) => cluster.ask(address, "digestReplica", request)),
      );
      assert(
        new Set(digests.map(({ digest }) => digest.join())).size === 1,
        `the copies of shard ${groupId} agree`,
      );
    }
  }
}
