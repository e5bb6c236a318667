// `basalt shards`: shows and changes which Raft group owns which hash slots.
import { BasaltError, SLOT_COUNT } from "../../base/primitives/index";
import { badOption, jobOptions } from "../../base/config/index";
import { slotKey, slotOfRouteKey } from "../../cluster/control/index";
import type { RouteMessage } from "../../cluster/control/index";
import { ANSWER_TIMEOUT_MS } from "../../tools/admin-client/index";
import { JSON_SWITCH, clusterCommand } from "../cluster-client";
import type { ClusterClient } from "../cluster-client";
import { tableText } from "../../tools/terminal/index";
import { JOB_SWITCHES, refuseJobOptions, runJob } from "./job-client";
import { nodesText } from "./replicas";

/** The leader answers when each other shard has moved its empty slots, or when the moves have stalled. */
const ADD_TIMEOUT_MS = 3_600_000;

interface SlotRange {
  readonly route: number;
  readonly group: number;
  readonly start: number;
  readonly end: number;
}

export const SHARDS = clusterCommand({
  description: `Shows and changes which shard owns which keys. Each key lies in one of ${SLOT_COUNT} hash slots (CLUSTER KEYSLOT), and
each slot belongs to one shard. Any node will do.`,
  options: jobOptions,
  switches: { "--move": "with add: also move the slots that have keys", ...JOB_SWITCHES, ...JSON_SWITCH },
  check(cluster) {
    if (!cluster.call.switches.has("--move")) refuseJobOptions(cluster, "`shards add --move`");
    else if (cluster.call.action !== "add") throw badOption("--move belongs to `shards add`.");
  },
  actions: {
    "list [SHARD]": {
      meaning: "show how many slots each shard owns, or the routes of one shard",
      async run(cluster, group?: string) {
        if (group === undefined) return showGroups(cluster);
        const { routes } = await cluster.ask("listRoutes", {}, ANSWER_TIMEOUT_MS);
        const own = routes.filter(({ raftGroupId }) => String(raftGroupId) === group);
        if (own.length === 0) throw new BasaltError("NOT_FOUND", `No shard \`${group}\` owns any slots.`);
        showRoutes(cluster, own);
      },
    },
    add: {
      meaning: "add a shard; it takes over its share of the slots with --move, or else the empty ones",
      async run(cluster) {
        if (cluster.call.switches.has("--move")) return runJob(cluster, { kind: "add" });
        const added = await cluster.askLeader("addShard", {}, ADD_TIMEOUT_MS);
        return cluster.show(
          added,
          `Shard ${added.groupId} was added. ${shareText(added.slots, added.fairSlots)}\n`,
        );
      },
    },
    "remove SHARD": {
      meaning: "remove a shard that owns no slots",
      async run(cluster, text) {
        const groupId = cluster.numberOf(text, "not the number of a shard");
        await cluster.askLeader("removeShard", { groupId });
        cluster.show({ groupId }, `Shard ${groupId} was removed.\n`);
      },
    },
    "split SLOT": { meaning: "split the route of a slot in two, before that slot; no keys move", run: split },
  },
});

async function split(cluster: ClusterClient, text: string): Promise<void> {
  const slot = /^[0-9]+$/.test(text) ? Number(text) : SLOT_COUNT;
  if (slot >= SLOT_COUNT) throw cluster.call.misuse(`\`${text}\` is not a slot from 0 to ${SLOT_COUNT - 1}`);
  const { catalogVersion, routes } = await cluster.askLeader("listRoutes", {}, ANSWER_TIMEOUT_MS);
  const { route, start } = routes.map(rangeOf).find(({ start, end }) => start <= slot && slot < end)!;
  if (start === slot)
    throw new BasaltError("INVALID_ARGUMENT", `Slot ${slot} is already the first one of route ${route}.`);
  const request = { expectedCatalogVersion: catalogVersion, routeId: route, splitKey: slotKey(slot) };
  const { left, right } = await cluster.askLeader("splitRange", request);
  showRoutes(cluster, [left, right]);
}

function rangeOf({ routeId, raftGroupId, start, end }: RouteMessage): SlotRange {
  return { route: routeId, group: raftGroupId, start: slotOfRouteKey(start), end: slotOfRouteKey(end) };
}

async function showGroups(cluster: ClusterClient): Promise<void> {
  const { catalogVersion, shards: groups } = await cluster.ask("listShards", {}, ANSWER_TIMEOUT_MS);
  const placement = new Map((await cluster.placement()).shards.map((placed) => [placed.shard, placed]));
  const showsNodes = [...placement.values()].some(({ isEverywhere }) => !isEverywhere);
  const rows = groups.map(({ groupId, slots, routes }) => {
    const placed = placement.get(groupId);
    const nodes = showsNodes && placed !== undefined ? [nodesText(placed)] : [];
    return [groupId, slots, `${((100 * slots) / SLOT_COUNT).toFixed(1)} %`, routes, ...nodes];
  });
  const shards = groups.map((each) => {
    const placed = placement.get(each.groupId);
    return placed?.isEverywhere === false ? { ...each, nodes: placed.voters } : each;
  });
  const table = tableText(["shard", "slots", "share", "routes", ...(showsNodes ? ["nodes"] : [])], rows);
  cluster.show({ catalogVersion, shards }, `Version ${catalogVersion} of the catalog\n\n${table}`);
}

function shareText(slots: number, fairSlots: number): string {
  if (slots === fairSlots) return `It owns ${slots} slots. They were empty.`;
  return `It owns ${slots} slots. Its fair share is ${fairSlots}, but the others have keys. \`basalt reshard move\` moves such slots.`;
}

function showRoutes(cluster: ClusterClient, messages: readonly RouteMessage[]): void {
  const routes = messages.map(rangeOf);
  const rows = routes.map(({ route, group, start, end }) => [route, group, start, end - 1]);
  cluster.show({ routes }, tableText(["route", "shard", "first slot", "last slot"], rows));
}
