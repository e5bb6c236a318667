// The simulator of lost volumes. While clients write, one node after the other comes back with an empty directory, and replaces itself.
// Meanwhile it crashes or loses its volume again, and other nodes lag or are down. No acknowledged write may be lost.
import { SeededRandom, assert } from "../../../src/base/index";
import { ReplyError } from "../../../src/resp/index";
import { randomWeather } from "../cluster/network";
import type { Member } from "../recovery/bare-cluster";
import { SimulationFailure } from "../simulation-failure";
import { PodCluster } from "./pod-cluster";

const COUNTERS = Array.from({ length: 6 }, (_, at) => `counter${at}`);
const LOSSES = 2;

export class VolumeWorld {
  private readonly cluster: PodCluster;
  private readonly random: SeededRandom;
  private readonly figures: Record<string, number> = {};
  private isCalm = false;

  constructor(private readonly seed: number) {
    const random = new SeededRandom(seed);
    this.random = random;
    const compaction = { keepEntries: 5, minEntries: 1, keepBytes: 0, keepBytesForActive: 0, enoughBytes: 1 };
    const options = {
      seed,
      nodes: random.pick([3, 3, 4, 5]),
      config: { shards: random.pick([1, 3]) },
      tuning: { host: random.chance(0.5) ? { compaction, maxLogBytes: 5000 } : {} },
      weather: { ...randomWeather(random), late: 0, loss: 0 },
    };
    this.cluster = new PodCluster(options, random.pick([3, Infinity]));
  }

  async run(): Promise<Readonly<Record<string, number>>> {
    const { cluster, seed, figures } = this;
    try {
      await cluster.run(() => this.script());
      return figures;
    } catch (error) {
      const shape = JSON.stringify({ ...cluster.options.config, nodes: cluster.members.length, ...figures });
      throw new SimulationFailure(seed, cluster.agenda.step, String(error), shape, error);
    }
  }

  private count(name: string): void {
    this.figures[name] = (this.figures[name] ?? 0) + 1;
  }

  /** Counts the event if it happens. */
  private happens(name: string, probability: number): boolean {
    const isSo = this.random.chance(probability);
    if (isSo) this.count(name);
    return isSo;
  }

  private async script(): Promise<void> {
    const { cluster, random } = this;
    await cluster.found();
    for (const key of COUNTERS) cluster.agenda.begin(() => this.countUp(key));
    for (let loss = 0; loss < LOSSES; loss++) {
      await cluster.sleep(random.between(100, 1000));
      const [lost, other, third] = random.shuffle([...cluster.members]);
      await this.lose(lost!, other!, third!);
      await cluster.untilWhole();
    }
    this.isCalm = true;
    await cluster.until("each counter has gone on", () => this.figures["counters"] === COUNTERS.length);
  }

  private async lose(lost: Member, other: Member, third: Member): Promise<void> {
    const { cluster, random } = this;
    // Then `third` may have the only copy of the latest writes, and be down as well.
    if (this.happens("lagging nodes", 0.5)) {
      cluster.isolate(other);
      await cluster.sleep(random.between(200, 2500));
    }
    cluster.loseVolume(lost);
    const isDown = this.happens("further nodes down", 0.4);
    if (isDown) third.end("powerLoss");
    cluster.network.healAll();
    if (!isDown && this.happens("removals by the operator", 0.25)) await cluster.remove(lost.nodeId);
    lost.boot();
    while (this.happens("interrupted returns", 0.5)) {
      await cluster.sleep(random.between(0, 2500));
      if (this.happens("second losses", 0.3)) cluster.loseVolume(lost);
      else if (lost.life !== undefined) lost.end("powerLoss");
      lost.boot();
    }
    await cluster.sleep(random.between(0, 4000));
    if (isDown) third.boot();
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
