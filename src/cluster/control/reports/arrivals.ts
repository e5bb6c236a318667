// Counts the requests that this node's own clients send, by their group. The balancer moves leaders to where the requests arrive.
import type { ArrivalCounter } from "../../../database/kv/index";
import type { ReportedArrivals } from "./report-format";

/** Bounds the size of a report. The other groups are reported as one average. */
const MAX_LISTED = 64;

export class Arrivals implements ArrivalCounter {
  mapsShown = 0;
  private readonly byGroup = new Map<number, { count: number }>();
  private spanning = 0;
  private routed = 0;
  /** A script reaches into other groups with many of its calls, but counts once. */
  private isLatestCounted = true;

  add(group: number): void {
    this.isLatestCounted = false;
    const counter = this.byGroup.get(group);
    if (counter === undefined) this.byGroup.set(group, { count: 1 });
    else counter.count++;
  }

  addSpanning(): void {
    if (!this.isLatestCounted) this.spanning++;
    this.isLatestCounted = true;
  }

  addRouted(): void {
    this.routed++;
  }

  addShownMap(): void {
    this.mapsShown++;
  }

  /** The rates since the last call. undefined if no request has arrived. */
  take(elapsedMs: number): ReportedArrivals | undefined {
    const rate = (count: number): number => Math.round((count * 1000) / Math.max(1, elapsedMs));
    const all = [...this.byGroup].map(([group, { count }]) => ({ group, perSecond: rate(count) }));
    const sum = (some: typeof all): number => some.reduce((total, { perSecond }) => total + perSecond, 0);
    const groups = all
      .filter(({ group }) => group !== 0)
      .sort((one, other) => other.perSecond - one.perSecond);
    const others = groups.splice(MAX_LISTED);
    const arrivals = {
      perSecond: sum(all),
      spanningPerSecond: rate(this.spanning),
      routedPerSecond: rate(this.routed),
      unlistedPerSecond: Math.ceil(sum(others) / Math.max(1, others.length)),
      groups,
    };
    this.byGroup.clear();
    this.spanning = 0;
    this.routed = 0;
    return all.length === 0 ? undefined : arrivals;
  }
}
