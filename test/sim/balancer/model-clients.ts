// The clients of a model cluster. They send as much as they want, or as the busiest thread can serve.
import type { ReportedArrivals } from "../../../src/cluster/control/reports/report-format";

export interface ModelClients {
  /**
   * The share of the requests that arrives at each node. `leaders`: each request arrives at the leader of its shard, in cluster mode.
   * `map`: at its leader as of the latest reading of the map, and nothing marks it.
   */
  readonly entrances: Readonly<Record<number, number>> | "leaders" | "map";
  /** They read the map when they begin, and then every so many seconds. */
  readonly readsMapEvery?: number;
  /** Requests per second, if the cluster is fast enough. */
  readonly wanted: number;
  /** With several leading nodes, batches are smaller, so all work takes this many times as long. */
  readonly costApart?: number;
  /** The share of the requests that run over several shards. */
  readonly spanning?: number;
  /** They use these equally. By default, all shards with keys. */
  readonly shards?: readonly number[];
}

export interface Served {
  readonly perSecond: number;
  readonly rowsOf: (shard: number) => number;
  readonly busyPercentOf: (node: number) => number;
  readonly arrivalsAt: (node: number) => ReportedArrivals | undefined;
}

interface Flow {
  readonly clients: ModelClients;
  readonly node: number;
  readonly shard: number;
  readonly perSecond: number;
}

/** One second. `leaders` has the shards with keys. A thread evaluates `capacity` requests in that time. */
export function serve(
  all: readonly ModelClients[],
  leaders: ReadonlyMap<number, number>,
  map: ReadonlyMap<number, number>,
  capacity: number,
): Served {
  const flows = all.flatMap((clients) => flowsOf(clients, clients.entrances === "map" ? map : leaders));
  const isApart = new Set(leaders.values()).size > 1;
  const work = new Map<number, number>();
  const spend = (node: number, evaluations: number): void =>
    void work.set(node, (work.get(node) ?? 0) + evaluations);
  for (const { clients, node, shard, perSecond } of flows) {
    const leader = leaders.get(shard)!;
    const cost = perSecond * (isApart ? (clients.costApart ?? 1) : 1);
    spend(leader, cost);
    // Forwarding costs each of its two nodes as much as an evaluation.
    if (node !== leader) for (const each of [node, leader]) spend(each, cost);
  }
  const pace = Math.min(1, capacity / Math.max(...work.values(), 1));
  const rate = (some: readonly Flow[], shareOf = (_: ModelClients): number => 1): number =>
    Math.round(pace * some.reduce((sum, { clients, perSecond }) => sum + perSecond * shareOf(clients), 0));
  return {
    perSecond: rate(flows),
    rowsOf: (shard) => rate(flows.filter((flow) => flow.shard === shard)),
    busyPercentOf: (node) => (100 * pace * (work.get(node) ?? 0)) / capacity,
    arrivalsAt: (node) => {
      const own = flows.filter((flow) => flow.node === node);
      if (own.length === 0) return undefined;
      const groups = [...new Set(own.map(({ shard }) => shard))].map((group) => ({
        group,
        perSecond: rate(
          own.filter(({ shard }) => shard === group),
          ({ spanning = 0 }) => 1 - spanning,
        ),
      }));
      return {
        perSecond: rate(own),
        spanningPerSecond: rate(own, ({ spanning = 0 }) => spanning),
        routedPerSecond: rate(own, ({ entrances }) => Number(entrances === "leaders")),
        unlistedPerSecond: 0,
        groups: groups.filter(({ perSecond }) => perSecond > 0),
      };
    },
  };
}

function flowsOf(clients: ModelClients, leaders: ReadonlyMap<number, number>): Flow[] {
  const { entrances, wanted, shards = [...leaders.keys()] } = clients;
  return shards.flatMap((shard) =>
    Object.entries(typeof entrances === "string" ? { [leaders.get(shard)!]: 1 } : entrances).map(
      ([node, share]) => ({
        clients,
        shard,
        node: Number(node),
        perSecond: (wanted * share) / shards.length,
      }),
    ),
  );
}
