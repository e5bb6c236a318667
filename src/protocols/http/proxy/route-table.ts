// One version of a cluster's routes, arranged for choosing a node. It may be old: a node forwards what it cannot run itself.
import { SLOT_COUNT } from "../../../base/primitives/index";
import type { Routes } from "../router/routes";

/** The URLs of a shard's nodes. Nodes whose router port is closed are left out. */
interface ShardNodes {
  readonly leader: readonly string[];
  /** For eventual reads: the current replicas in this zone, or all current replicas if there are none. */
  readonly nearest: readonly string[];
  readonly replicas: readonly string[];
}

export class RouteTable {
  /** Of all nodes. Those that are in touch with shard 1 come first. */
  readonly urls: readonly string[];
  /** How many those are. */
  private readonly currentCount: number;
  private readonly owners = new Array<string>(SLOT_COUNT).fill("");
  private readonly shards = new Map<string, ShardNodes>();
  private turn = 0;

  /** `givenUrls` has the addresses at which the operator has told this router to find nodes. They beat the nodes' own. */
  constructor(
    readonly routes: Routes,
    zone: string,
    givenUrls: ReadonlyMap<string, string>,
  ) {
    const nodes = new Map(routes.nodes.map((node) => [node.id, node]));
    const urlsOf = (ids: readonly (string | null)[]): string[] =>
      ids.flatMap((id) => (id === null ? [] : (givenUrls.get(id) ?? nodes.get(id)?.router_url ?? [])));
    for (const { first, last, shard_id: id } of routes.slots) this.owners.fill(id, first, last + 1);
    for (const { id, leader, replicas, current_replicas: current } of routes.shards) {
      const near = urlsOf(current.filter((node) => zone !== "" && nodes.get(node)?.zone === zone));
      const nearest = near.length > 0 ? near : urlsOf(current);
      this.shards.set(id, { leader: urlsOf([leader]), nearest, replicas: urlsOf([...current, ...replicas]) });
    }
    const current = urlsOf(routes.shards[0]?.current_replicas ?? []);
    this.urls = [...new Set([...current, ...urlsOf([...nodes.keys()])])];
    this.currentCount = current.length;
  }

  shardOf(slot: number): string {
    return this.owners[slot]!;
  }

  /** The best node for a request. Where several are equally good, they take turns. `shard` is "" for a request without a key. */
  best(shard: string, isEventual: boolean): string | undefined {
    const nodes = this.shards.get(shard);
    if (nodes === undefined) return this.urls[this.turn++ % Math.max(1, this.currentCount)];
    const choices = isEventual && nodes.nearest.length > 0 ? nodes.nearest : nodes.leader;
    return choices[choices.length > 1 ? this.turn++ % choices.length : 0];
  }

  /** All nodes, from the best to the worst. Some occur twice. */
  others(shard: string): readonly string[] {
    const { leader = [], replicas = [] } = this.shards.get(shard) ?? {};
    return [...leader, ...replicas, ...this.urls];
  }
}
