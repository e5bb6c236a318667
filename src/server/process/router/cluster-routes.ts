// Describes the cluster as this node sees it, and chooses replicas for eventual reads.
//
// Leaders report the lag of their replicas every second. A replica's lag here is the reported one plus the age of the report. So a node
// that is cut off stops answering eventual reads when the limit has passed.
import type { Routes } from "../../../protocols/http/index";
import { bytesOf } from "../../../base/primitives/index";
import type { ByteString, Clock } from "../../../base/primitives/index";
import { addressOf } from "../../../cluster/control/index";
import type { ServerConfig } from "../../../base/config/index";
import { hasUsableReplica, holdsReplica } from "../../../database/kv/index";
import type { Site } from "../../../database/kv/index";
import type { FullNode } from "../../protocol-wiring/index";
import type { Catalog } from "../../../database/routing/index";
import { apisUseTls } from "../redis-tls";

export class ClusterRoutes {
  private port = 0;

  constructor(
    private readonly node: FullNode,
    private readonly config: ServerConfig,
    private readonly clock: Clock,
  ) {}

  /** Tells the other nodes of this node's router port. */
  announce(port: number): void {
    this.port = port;
    this.node.cluster?.reporter.announceRouter(port);
  }

  /** The part of the routes that follows from a catalog alone. */
  ofCatalog({ version, routes, orderedRoutes }: Catalog): Omit<Routes, "shards" | "nodes" | "served_by"> {
    const base64 = (key: ByteString): string => bytesOf(key).toString("base64");
    return {
      format: 1,
      cluster_id: this.node.redis.topology.view.clusterId,
      version,
      slots: routes.map(({ start, end, group }) => ({
        first: start,
        last: end - 1,
        shard_id: String(group),
      })),
      ordered_keys: orderedRoutes.map(({ start, end, group }) => ({
        start: base64(start),
        end: base64(end),
        shard_id: String(group),
      })),
    };
  }

  get all(): Routes {
    const { config, node } = this;
    const { catalog, placement, reports } = node.shards;
    const { members } = node.redis.topology.view;
    const ids = members.map(({ id }) => id).sort((one, other) => one - other);
    const scheme = apisUseTls(config) ? "https" : "http";
    const nodes = members.map(({ id, host }) => {
      const isSelf = id === config.nodeId;
      const { zone = "", routerPort = 0 } = isSelf
        ? { zone: config.zone, routerPort: this.port }
        : (reports.nodes.get(id) ?? {});
      const address = addressOf(isSelf ? config.advertiseHost : host, routerPort);
      return { id: String(id), zone, router_url: routerPort === 0 ? null : `${scheme}://${address}` };
    });
    return {
      ...this.ofCatalog(catalog.routes.catalog),
      shards: placement.all.map((site) => this.shardOf(site, ids)),
      nodes,
      served_by: String(config.nodeId),
    };
  }

  /** During a cutover, no group serves a slot. It then counts as the catalog says. */
  groupOf(slot: number): number {
    const { catalog, placement } = this.node.shards;
    return placement.siteOf(slot).group || catalog.routes.groupOf(slot);
  }

  shardOfSlot(slot: number): Routes["shards"][number] {
    const group = this.groupOf(slot);
    const site = this.node.shards.placement.all.find((each) => each.group === group);
    const members = this.node.redis.topology.view.members
      .map(({ id }) => id)
      .sort((one, other) => one - other);
    return this.shardOf(site ?? { group, leader: 0, term: 0, evaluator: undefined }, members);
  }

  /** The nearest node whose replica is current enough: this one, or one in its zone. undefined: the leader is the best choice. */
  replicaFor(slot: number | undefined): number | undefined {
    const { nodeId: self, zone } = this.config;
    const { placement, reports } = this.node.shards;
    // A command over all keys reads this node's replicas, and asks the leaders of the other groups.
    if (slot === undefined)
      return placement.all.every((site) => site.evaluator === undefined || this.isCurrent(site, self))
        ? self
        : undefined;
    const site = placement.siteOf(slot);
    if (hasUsableReplica(placement, site, self) && this.isCurrent(site, self)) return self;
    const isNear = (node: number): boolean => node !== self && reports.nodes.get(node)?.zone === zone;
    if (zone === "" || isNear(site.leader)) return undefined;
    return reports
      .groupOf(site.group)
      ?.replicas.find(
        ({ node }) => isNear(node) && holdsReplica(placement, site.group, node) && this.isCurrent(site, node),
      )?.node;
  }

  private shardOf(site: Site, members: readonly number[]): Routes["shards"][number] {
    const placed = this.node.shards.placement.nodesOf(site.group);
    const replicas =
      placed === undefined
        ? members
        : [...placed.voters, ...placed.learners].sort((one, other) => one - other);
    return {
      id: String(site.group),
      leader: site.leader === 0 ? null : String(site.leader),
      replicas: replicas.map(String),
      current_replicas: replicas.filter((id) => this.isCurrent(site, id)).map(String),
    };
  }

  private isCurrent({ group, evaluator }: Site, node: number): boolean {
    if (node === this.config.nodeId && evaluator?.serves === true) return true;
    const { reports } = this.node.shards;
    const reported = reports.groupOf(group);
    const replica = reported?.replicas.find((each) => each.node === node);
    const report = reported && reports.nodes.get(reported.reporter);
    // The reporter's latest report says nothing about a group that it has given up.
    if (replica?.isAnswering !== true || report === undefined) return false;
    if (reported!.leader === 0 && !report.groups.some((each) => each.group === group)) return false;
    return replica.lagMs + this.clock.monotonicMs() - report.heardMs < this.config.maxReplicaLag * 1000;
  }
}
