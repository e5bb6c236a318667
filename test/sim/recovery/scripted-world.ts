// The base of the world of recoveries: an operator's script on a bare cluster, while the usual faults strike.
import { errorText } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";
import { ClusterFaults } from "../cluster/faults/cluster-faults";
import { randomWeather } from "../cluster/network";
import { SHORT_LOG } from "../cluster/nodes/replication-limits";
import { ShardFeeds } from "../feeds/shard-feeds";
import { ShardSearches } from "../shards/shard-searches";
import { ShardTables } from "../shards/shard-tables";
import { SimulationFailure } from "../simulation-failure";
import type { Features, Figures, Swarm } from "../swarm";
import type { BareCluster, BareOptions, Member } from "./bare-cluster";

/** A supervisor starts a process again that has ended for one of these reasons. */
export const PASSING_EXITS = ["STORAGE_FAILED", "NO_LEADER", "NODE_UNREACHABLE"];
const LONGEST_MS = 300_000;
const NOTES = 90;

/** Clients of the sharded cluster, with their checks. */
export const GUEST_FEATURES = {
  searches: { chance: 0.2 },
  tables: { chance: 0.2 },
  feed: { chance: 0.25, excludes: ["searches"] },
} satisfies Features;

export function randomOptions(swarm: Swarm): Pick<BareOptions, "seed" | "tuning" | "weather"> {
  const random = swarm.random("settings");
  const host = random.chance(0.5) ? { compaction: SHORT_LOG, maxLogBytes: 5000 } : {};
  const tuning = { host, moves: { chunkBytes: 100, moveBytes: 1 << 28 } };
  return { seed: swarm.seed, tuning, weather: { ...randomWeather(random), late: 0, loss: 0 } };
}

export abstract class ScriptedWorld {
  protected readonly faults: ClusterFaults;
  protected readonly random: SeededRandom;
  /** The script has taken these down, so nothing else starts them. */
  protected readonly keptDown = new Set<Member>();
  protected readonly figures: Record<string, number> = {};
  protected readonly guests: (ShardSearches | ShardTables | ShardFeeds)[] = [];
  private readonly notes: string[] = [];

  constructor(
    protected readonly swarm: Swarm,
    protected readonly cluster: BareCluster,
  ) {
    const { agenda, members, network } = cluster;
    this.random = swarm.random("script");
    this.note(JSON.stringify({ ...cluster.options.config, nodes: members.length }));
    this.faults = new ClusterFaults({
      agenda,
      swarm,
      nodes: members,
      network,
      clients: { hurry: () => undefined, disconnectOne: () => this.random.pick(members).disconnectAll() },
      note: (text) => this.note(text),
      intervalMs: 900,
      outvotesOneClock: false,
      hasPackets: true,
      restartLater: (member: Member, delayMs) => agenda.after(delayMs, () => this.revive(member)),
    });
  }

  protected abstract script(): Promise<void>;

  protected async startGuests(): Promise<void> {
    const { swarm, cluster, guests } = this;
    const { stage } = cluster;
    if (swarm.has("searches")) guests.push(new ShardSearches(stage, swarm.random("searches")));
    if (swarm.has("feed"))
      guests.push(Object.assign(new ShardFeeds(stage, swarm.random("feed")), { sparesOtherKeys: true }));
    if (swarm.has("tables")) {
      const tables = new ShardTables(stage, swarm.random("tables"), true);
      guests.push(tables);
      await tables.prepare();
    }
    for (const guest of guests) guest.start();
  }

  protected async auditGuests(): Promise<void> {
    for (const guest of this.guests) {
      await this.cluster.until("all clients have ended", () => guest.hasEnded);
      await guest.audit();
    }
  }

  async run(): Promise<Figures> {
    const { cluster } = this;
    try {
      this.supervise();
      await cluster.run(() => this.script(), LONGEST_MS);
      return { ...this.figures, ...this.faults.counts };
    } catch (error) {
      const history = [this.notes[0], ...this.notes.slice(1).slice(-NOTES)].join("\n");
      throw new SimulationFailure(this.swarm.seed, cluster.agenda.step, errorText(error), history, error);
    }
  }

  protected note(text: string): void {
    this.notes.push(`${this.cluster.agenda.nowMs.toFixed(0).padStart(7)} ms ${text}`);
  }

  protected count(name: string, by = 1): void {
    this.figures[name] = (this.figures[name] ?? 0) + by;
  }

  /** Counts the event if it happens. */
  protected happens(name: string, probability: number): boolean {
    const isSo = this.random.chance(probability);
    this.count(name, Number(isSo));
    if (isSo) this.note(name);
    return isSo;
  }

  /** Ends the faults, and waits until the nodes run that they have taken down. */
  protected async calm(isExcused = (_member: Member) => false): Promise<void> {
    const { cluster } = this;
    this.note("calm");
    this.faults.calm();
    cluster.network.healAll();
    for (const member of cluster.members) {
      member.clock.offsetMs = 0;
      this.revive(member);
    }
    await cluster.until("the nodes have started", () =>
      cluster.members.every(
        (member) => this.keptDown.has(member) || isExcused(member) || member.node !== undefined,
      ),
    );
  }

  private revive(member: Member): void {
    if (!this.keptDown.has(member)) member.revive();
  }

  private supervise(): void {
    for (const member of this.cluster.members)
      if (PASSING_EXITS.includes(member.exit?.code ?? "")) this.revive(member);
    this.cluster.agenda.after(200, () => this.supervise());
  }
}
