// Decides when the faults of a cluster strike, and whom. Most strike at random times, and prefer a leader.
//
// A delicate step lasts a millisecond, so a random time seldom meets it. Therefore many runs lay an ambush at a few of the product's
// marks: a fault strikes the node that has just reached one.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import { around } from "../../hooks";
import type { MemoryStorage } from "../../storage/memory-storage";
import { Strikes } from "../../strikes";
import type { FaultKind } from "../../strikes";
import type { Figures } from "../../swarm";
import { ledGroups } from "./fault";
import type { FaultSurroundings, Running, Strike, Target } from "./fault";
import { MACHINE_FAULTS } from "./machine-faults";
import { NETWORK_FAULTS, cutOneWay } from "./network-faults";

const FAULTS = [...MACHINE_FAULTS, ...NETWORK_FAULTS];
const HICCUPS = FAULTS.filter(([name]) => name === "mute group" || name === "lagging link");
const HICCUP_MS = 120;
const SLOW_SNAPSHOT_MS = 5000;
const LATE_CATALOG_MS = 4000;
/** Each series of strikes uses one of a fault's weights. */
const WEIGHT_AT = { fault: 0, aimed: 0, ambush: 1, lasting: 2 } as const;
/** How long clients hurry after a fault. */
const HURRY_MS = 1200;
/** The share of the marks that have an ambush, and the longest pause of each after a strike. */
const AMBUSHED = 0.25;
const AMBUSH_PAUSE_MS = 2000;

export class ClusterFaults {
  isCalm = false;
  /** Counts the calms. A task that was planned before one does not happen. */
  private calms = 0;
  /** They end the faults that are under way. */
  private readonly ends = new Set<() => void>();
  /** By mark, the time from which its ambush may strike again. */
  private readonly ambushes = new Map<string, number>();
  private readonly strikes: Strikes;
  private readonly times: SeededRandom;
  private readonly intervalMs: number;

  constructor(private readonly surroundings: FaultSurroundings) {
    const { swarm, intervalMs } = surroundings;
    this.strikes = new Strikes(swarm);
    this.times = swarm.random("times of faults");
    this.intervalMs = intervalMs * this.times.pick([0.4, 1, 1, 2]) * (swarm.has("ambushes") ? 2 : 1);
  }

  get counts(): Figures {
    return this.strikes.counts;
  }

  start(): void {
    const { swarm, network } = this.surroundings;
    this.isCalm = false;
    network.isFlaky = swarm.has("flaky-lanes");
    if (swarm.has("ambushes")) swarm.onMark = (mark) => this.ambush(mark);
    if (swarm.has("hiccups")) this.hiccupLater(swarm.random("hiccups"));
    this.nextLater();
  }

  /** Ends all faults, also those that would have ended later. */
  calm(): void {
    this.isCalm = true;
    this.calms++;
    this.surroundings.network.isFlaky = false;
    for (const end of this.ends) end();
    this.ends.clear();
  }

  /** An additional fault within this time, because something delicate is under way. */
  strikeWithin(ms: number): void {
    this.later(this.times.fraction() * ms, () => this.strike("aimed"));
  }

  /** One fault strikes at once. Only ambushes and aimed faults follow it. */
  strikeAfterCalm(): void {
    this.isCalm = false;
    this.strike("aimed");
  }

  /** Call this after a calm, while all nodes run. The machine that it returns stays broken until the next calm. */
  breakOneForGood(): Target {
    const node = this.victim(this.times)!;
    this.surroundings.note(`n${node.nodeId}: its next fault stays`);
    this.strike("lasting", node);
    return node;
  }

  private nextLater(): void {
    this.later(this.intervalMs * (0.2 + this.times.fraction() * 1.6), () => {
      this.strike("fault");
      if (this.times.chance(0.5)) this.surroundings.clients.hurry(HURRY_MS);
      this.nextLater();
    });
  }

  /** A delay that causes no election. It lets requests overtake one another, and keeps entries uncommitted for other faults. */
  hiccup(random: SeededRandom): void {
    const node = this.isCalm ? undefined : this.victim(random);
    if (node !== undefined)
      random.pick(HICCUPS)[2](this.strikeAt(node, random, random.between(10, HICCUP_MS)));
  }

  cutOff(node: Target, random: SeededRandom): void {
    cutOneWay(this.strikeAt(node, random, 0), random.pick(["out", "both"] as const));
  }

  /** Each read of the catalog is slow, except in a calm. */
  delayCatalog({ life, assembled }: Running): void {
    const { swarm, agenda } = this.surroundings;
    const [{ catalog }, random] = [assembled.shards, swarm.random(`catalog ${agenda.step}`)];
    around(catalog, "refresh", (refresh, done) => {
      if (this.isCalm) return refresh(done);
      const end = (): void => life.post(0, () => catalog["isStopped"] || refresh(done));
      this.ends.add(end);
      const leastMs = assembled.shards.placement.hasRoutes ? 0 : 0.75 * LATE_CATALOG_MS;
      this.later(random.between(leastMs, LATE_CATALOG_MS), () => this.ends.delete(end) && end());
    });
  }

  /** Some calls on the files of snapshots are slow, except in a calm. */
  delaySnapshots({ life, storage }: Running & { readonly storage: MemoryStorage }): void {
    const { swarm, agenda } = this.surroundings;
    const random = swarm.random(`snapshots ${agenda.step}`);
    around(storage.groupSnapshots, "once", (once, step) => {
      if (this.isCalm || !random.chance(0.2)) return once(step);
      const end = (): void => life.post(0, () => once(step));
      this.ends.add(end);
      this.later(random.between(0, SLOW_SNAPSHOT_MS), () => this.ends.delete(end) && end());
    });
  }

  private hiccupLater(random: SeededRandom): void {
    this.later(3 * HICCUP_MS * random.fraction(), () => {
      this.hiccup(random);
      this.hiccupLater(random);
    });
  }

  private ambush(mark: string): void {
    const { swarm, agenda, nodes, note } = this.surroundings;
    if (!this.ambushes.has(mark)) this.ambushes.set(mark, swarm.random(mark).chance(AMBUSHED) ? 0 : Infinity);
    if (this.isCalm || agenda.nowMs < this.ambushes.get(mark)!) return;
    const node = nodes.find(({ process }) => process?.life.lastStep === agenda.step);
    const random = swarm.random(`${mark} ${agenda.step}`);
    if (node === undefined || random.chance(0.5)) return;
    this.ambushes.set(mark, agenda.nowMs + random.fraction() * AMBUSH_PAUSE_MS);
    // The step may have reached the disk or other nodes by then, or not.
    this.later(random.pick([0, 1, 5, 20]) * random.fraction(), () => {
      note(`n${node.nodeId}: ambush: ${mark}`);
      this.strike("ambush", random.chance(0.8) ? node : random.pick(nodes));
    });
  }

  private strike(series: keyof typeof WEIGHT_AT, target?: Target): void {
    const { strikes, surroundings } = this;
    const kinds = FAULTS.map(([name, weights, strike, needs]): FaultKind => [
      series === "lasting" ? `lasting ${name}` : name,
      needs === undefined || surroundings[needs] === true ? weights[WEIGHT_AT[series]] : 0,
      () => {
        const { random } = strikes;
        const node = target ?? this.victim(random);
        const ms = random.chance(0.5) ? random.between(50, 800) : random.between(800, 4000);
        return (
          node !== undefined && runs(node) && strike(this.strikeAt(node, random, ms, series === "lasting"))
        );
      },
    ]);
    strikes.strike(kinds, series);
  }

  private strikeAt(node: Target, random: SeededRandom, usualMs: number, isLasting = false): Strike {
    const { surroundings, ends, later } = this;
    const others = surroundings.nodes.filter((other) => other !== node).map(({ nodeId }) => nodeId);
    const note = (text: string): void => surroundings.note(`n${node.nodeId}: ${text}`);
    const spell: Strike["spell"] = (text, end, ms = usualMs) => {
      note(`${text} for ${ms} ms`);
      ends.add(end);
      later(ms, () => ends.delete(end) && end());
      // A paused process may begin a fault after the calm.
      if (this.isCalm && !isLasting && ends.delete(end)) end();
    };
    return { ...surroundings, node, life: node.process!.life, others, random, isLasting, note, later, spell };
  }

  private readonly later = (delayMs: number, task: () => void): void => {
    const { calms } = this;
    this.surroundings.agenda.after(delayMs, () => {
      if (!this.isCalm && calms === this.calms) task();
    });
  };

  /** A running node, often the leader of group 1. */
  private victim(random: SeededRandom): Target | undefined {
    const running = random.shuffle(this.surroundings.nodes.filter(runs));
    const leader = running.find((node) => ledGroups(node)[0]?.id === 1);
    return leader !== undefined && random.chance(0.55) ? leader : running[0];
  }
}

function runs({ process }: Target): boolean {
  return process !== undefined && process.assembled.storageFailure === undefined;
}
