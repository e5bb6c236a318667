// The world of lost volumes. While clients write, one node after the other comes back with an empty directory, and replaces itself.
// Meanwhile it crashes or loses its volume again, other nodes lag or are down, and the usual faults strike.
// No acknowledged write may be lost.
import { assert } from "../../../src/base/primitives/index";
import { ReplyError } from "../../../src/formats/resp/index";
import type { Member } from "../recovery/bare-cluster";
import { forgetWrites, ownCopyOf, start } from "../recovery/forgotten-writes";
import { GUEST_FEATURES, ScriptedWorld, randomOptions } from "../recovery/scripted-world";
import type { Swarm } from "../swarm";
import { PodCluster } from "./pod-cluster";

export const VOLUME_FEATURES = {
  ...GUEST_FEATURES,
  "old-snapshot": { chance: 0.3, excludes: Object.keys(GUEST_FEATURES) },
};

const COUNTERS = Array.from({ length: 6 }, (_, at) => `counter${at}`);
const LOSSES = 2;

export class VolumeWorld extends ScriptedWorld<PodCluster> {
  private isCalm = false;

  constructor(swarm: Swarm) {
    const random = swarm.random("shape");
    const shape = {
      nodes: swarm.has("old-snapshot") ? 3 : random.pick([3, 3, 4, 5]),
      config: { shards: random.pick([1, 3]) },
    };
    super(swarm, new PodCluster({ ...randomOptions(swarm), ...shape }, random.pick([3, Infinity])));
  }

  protected async script(): Promise<void> {
    const { cluster, random } = this;
    await cluster.found();
    if (this.swarm.has("old-snapshot")) return this.restoreOldSnapshot();
    await this.startGuests();
    // The audit of a feed knows only its own keys.
    const counters = this.swarm.has("feed") ? [] : COUNTERS;
    for (const key of counters) cluster.agenda.begin(() => this.countUp(key));
    for (let loss = 0; loss < (this.guests.length > 0 ? 1 : LOSSES); loss++) {
      this.faults.start();
      await cluster.sleep(random.between(100, 1000));
      const [lost, other, third] = random.shuffle([...cluster.members]);
      await this.lose(lost!, other!, third!);
      await this.calm();
      await cluster.untilWhole();
    }
    this.isCalm = true;
    for (const guest of this.guests) guest.calm();
    await cluster.until(
      "each counter has gone on",
      () => (this.figures["counters"] ?? 0) === counters.length,
    );
    await this.auditGuests();
  }

  /** A majority forgets writes, which Raft cannot prevent. The node that has the only true copy must keep it, and say so. */
  private async restoreOldSnapshot(): Promise<void> {
    const { cluster, random } = this;
    const { holder, away, restored } = await forgetWrites(cluster, random.below(2));
    await start(cluster, away, restored);
    for (let count = random.pick([1, 10, 60]); count > 0; count--) await cluster.send(away, "INCR balance");
    await start(cluster, holder);
    this.faults.start();
    await cluster.sleep(random.between(0, 3000));
    await this.calm();
    await cluster.until(
      "the holder knows of the conflict",
      () => holder.node?.cluster!.opponents.length === 2,
      20_000,
    );
    await cluster.until("the holder has its copy", async () => (await ownCopyOf(holder)) === "100", 5000);
  }

  private async lose(lost: Member, other: Member, third: Member): Promise<void> {
    const { cluster, random } = this;
    // Then `third` may have the only copy of the latest writes, and be down as well.
    if (this.happens("lagging nodes", 0.5)) {
      cluster.isolate(other);
      await cluster.sleep(random.between(200, 2500));
    }
    this.note(`n${lost.nodeId} loses its volume`);
    cluster.loseVolume(lost);
    this.keptDown.add(lost);
    const isDown = this.happens("further nodes down", 0.4);
    if (isDown) {
      third.end("powerLoss");
      this.keptDown.add(third);
    }
    cluster.network.healAll();
    if (!isDown && this.happens("removals by the operator", 0.25)) {
      await this.calm();
      await cluster.remove(lost.nodeId);
      this.faults.start();
    }
    this.keptDown.delete(lost);
    lost.revive();
    while (this.happens("interrupted returns", 0.5)) {
      await cluster.sleep(random.between(0, 2500));
      if (this.happens("second losses", 0.3)) cluster.loseVolume(lost);
      else if (lost.life !== undefined) lost.end("powerLoss");
      lost.revive();
    }
    await cluster.sleep(random.between(0, 4000));
    this.keptDown.clear();
  }

  /** Each counter has one client, so each reply must exceed the one before. */
  private async countUp(key: string): Promise<void> {
    const { cluster, random } = this;
    for (let last = 0; ; await cluster.sleep(random.between(20, 200))) {
      const wasCalm = this.isCalm;
      const reply = await cluster.send(random.pick(cluster.members), `INCR ${key}`);
      if (reply === undefined || reply instanceof ReplyError) continue;
      assert(Number(reply) > last, `${key} has gone back from ${last} to ${Number(reply) - 1}`);
      last = Number(reply);
      this.count("acknowledged");
      if (wasCalm) return this.count("counters");
    }
  }
}
