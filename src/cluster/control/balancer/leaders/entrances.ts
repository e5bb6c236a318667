// Where requests arrive: the averages of the nodes' reports over the last few seconds of load, and the nodes in the order of their requests.
import type { ReportedArrivals } from "../../reports/report-format";

/** The weight of the newest report in an average. */
const NEWEST_SHARE = 0.5;
/** Averages below this rate are dropped. */
const LEAST_PER_SECOND = 0.1;
/** The few requests of a quieter shard could come through any node by chance. Those of the whole cluster stand in for them. */
const RELIABLE_PER_SECOND = 10;
/** The key of the rate that a node has for each shard that it does not list. */
const UNLISTED = 0;

/** Requests per second, by node. */
export type Rates = ReadonlyMap<number, number>;

export class Entrances {
  /** Node ids, the busiest first. */
  ranking: readonly number[] = [];
  /** Of all shards together. */
  total: Rates = new Map();
  private byShard = new Map<number, Rates>();

  /** A node overtakes another in the ranking only with `lead` times its requests. */
  constructor(private readonly lead: number) {}

  restart(): void {
    this.total = new Map();
    this.byShard = new Map();
  }

  add(arrivals: ReadonlyMap<number, ReportedArrivals>): void {
    const latest = new Map<number, Map<number, number>>();
    const note = (shard: number, node: number, perSecond: number): void =>
      void latest.set(shard, (latest.get(shard) ?? new Map<number, number>()).set(node, perSecond));
    for (const [node, { groups, unlistedPerSecond }] of arrivals) {
      for (const { group, perSecond } of groups) note(group, node, perSecond);
      note(UNLISTED, node, unlistedPerSecond);
    }
    const shards = new Set([...this.byShard.keys(), ...latest.keys()]);
    const averages = [...shards].map(
      (shard) => [shard, averaged(this.byShard.get(shard), latest.get(shard))] as const,
    );
    this.byShard = new Map(averages.filter(([, rates]) => rates.size > 0));
    this.total = averaged(
      this.total,
      new Map([...arrivals].map(([node, { perSecond }]) => [node, perSecond])),
    );
  }

  /** undefined if the shard has no requests. */
  of(shard: number): Rates | undefined {
    const [listed, unlisted] = [this.byShard.get(shard), this.byShard.get(UNLISTED)];
    if (listed === undefined) return unlisted && this.total;
    if (sumOf(listed) < RELIABLE_PER_SECOND) return this.total;
    return unlisted === undefined ? listed : new Map([...unlisted, ...listed]);
  }

  /** `nodes` are in the order that they keep while their requests are about equal. */
  rank(nodes: readonly number[]): void {
    const rateOf = (node: number): number => this.total.get(node) ?? 0;
    const ranked: number[] = [];
    for (const node of nodes) {
      const at = ranked.findIndex((other) => rateOf(node) > this.lead * rateOf(other));
      ranked.splice(at < 0 ? ranked.length : at, 0, node);
    }
    this.ranking = ranked;
  }
}

export function sumOf(rates: Rates): number {
  return [...rates.values()].reduce((sum, rate) => sum + rate, 0);
}

function averaged(before: Rates = new Map(), latest: Rates = new Map()): Rates {
  const rates = new Map<number, number>();
  for (const node of new Set([...before.keys(), ...latest.keys()])) {
    const rate = NEWEST_SHARE * (latest.get(node) ?? 0) + (1 - NEWEST_SHARE) * (before.get(node) ?? 0);
    if (rate >= LEAST_PER_SECOND) rates.set(node, rate);
  }
  return rates;
}
