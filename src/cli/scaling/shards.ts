// `basalt shards`: shows and changes which Raft group owns which hash slots.
import { BasaltError, SLOT_COUNT } from "../../base/index";
import { slotKey, slotOfRouteKey } from "../../cluster/index";
import type { PlacedShard, RouteMessage, RoutesMessage, ShardList, ShardMessage } from "../../cluster/index";
import { jobOptions } from "../../config/index";
import type { AdminClient } from "../admin-client";
import { JOB_SWITCHES, JobClient } from "./job-client";
import { JSON_SWITCH, runClusterCommand, usageError } from "../cluster-command";
import type { Action, ClusterCommandLine } from "../cluster-command";
import { nodesText, placementAt } from "../raft/placement";
import { RaftGroupClient } from "../raft/raft-group";
import { tableText } from "../table-text";

const LIST_TIMEOUT_MS = 5000;
const CHANGE_TIMEOUT_MS = 30_000;
/** It stores the catalog. */
const FIRST_GROUP = 1;

interface SlotRange {
  readonly route: number;
  readonly group: number;
  readonly start: number;
  readonly end: number;
}

class ShardsClient {
  constructor(
    private readonly client: AdminClient,
    /** Any node of the cluster. */
    private readonly address: string,
    /** Absent without --move. */
    readonly jobs: JobClient | undefined,
    private readonly wantsJson: boolean,
  ) {}

  shown(value: object, text: string): string {
    return this.wantsJson ? `${JSON.stringify(value, undefined, 2)}\n` : text;
  }

  list(address = this.address): Promise<RoutesMessage> {
    return this.client.call(address, "listRoutes", {}, LIST_TIMEOUT_MS);
  }

  groups(): Promise<ShardList> {
    return this.client.call(this.address, "listShards", {}, LIST_TIMEOUT_MS);
  }

  async placement(): Promise<ReadonlyMap<number, PlacedShard>> {
    const { shards } = await placementAt(this.client, this.address);
    return new Map(shards.map((placed) => [placed.shard, placed]));
  }

  async add(): Promise<ShardMessage> {
    return this.client.call(await this.leader(), "addShard", {}, CHANGE_TIMEOUT_MS);
  }

  async remove(groupId: number): Promise<void> {
    await this.client.call(await this.leader(), "removeShard", { groupId }, CHANGE_TIMEOUT_MS);
  }

  private leader(): Promise<string> {
    return new RaftGroupClient(this.client, this.address, FIRST_GROUP).leader();
  }

  /** Splits the route of `slot` before that slot. */
  async split(slot: number): Promise<readonly SlotRange[]> {
    const leader = await this.leader();
    const { catalogVersion, routes } = await this.list(leader);
    const route = routes.map(rangeOf).find(({ start, end }) => start <= slot && slot < end)!;
    if (route.start === slot) {
      throw new BasaltError(
        "INVALID_ARGUMENT",
        `Slot ${slot} is already the first one of route ${route.route}.`,
      );
    }
    const request = {
      expectedCatalogVersion: catalogVersion,
      routeId: route.route,
      splitKey: slotKey(slot),
    };
    const { left, right } = await this.client.call(leader, "splitRange", request, CHANGE_TIMEOUT_MS);
    return [left, right].map(rangeOf);
  }
}

const ACTIONS: Readonly<Record<string, Action<ShardsClient>>> = {
  list: {
    arguments: ["[GROUP]"],
    meaning: "show how many slots each group owns, or the routes of one group",
    async run(shards, [group], print) {
      if (group === undefined) {
        const { catalogVersion, shards: groups } = await shards.groups();
        const placement = await shards.placement();
        const nodesOf = ({ groupId }: ShardMessage): object => {
          const placed = placement.get(groupId);
          return placed?.isEverywhere === false ? { nodes: placed.voters } : {};
        };
        print(
          shards.shown(
            { catalogVersion, shards: groups.map((each) => ({ ...each, ...nodesOf(each) })) },
            `Version ${catalogVersion} of the catalog\n\n${groupsText(groups, placement)}`,
          ),
        );
        return true;
      }
      const own = (await shards.list()).routes.map(rangeOf).filter((range) => String(range.group) === group);
      if (own.length === 0) throw new BasaltError("NOT_FOUND", `No group \`${group}\` owns any slots.`);
      print(shards.shown({ routes: own }, routesText(own)));
      return true;
    },
  },
  add: {
    arguments: [],
    meaning: "add a group; it takes over its share of the slots with --move, or else the empty ones",
    async run(shards, _given, print) {
      if (shards.jobs !== undefined) return shards.jobs.run({ kind: "add" });
      const added = await shards.add();
      print(
        shards.shown(added, `Group ${added.groupId} was added. ${shareText(added.slots, added.fairSlots)}\n`),
      );
      return true;
    },
  },
  remove: {
    arguments: ["GROUP"],
    meaning: "remove a group that owns no slots",
    async run(shards, [text = ""], print) {
      const group = /^[1-9][0-9]{0,8}$/.test(text) ? Number(text) : undefined;
      if (group === undefined)
        throw usageError("shards remove GROUP", `\`${text}\` is not the number of a group`);
      await shards.remove(group);
      print(shards.shown({ groupId: group }, `Group ${group} was removed.\n`));
      return true;
    },
  },
  split: {
    arguments: ["SLOT"],
    meaning: "split the route of a slot in two, before that slot; no keys move",
    async run(shards, [text = ""], print) {
      const slot = /^[0-9]+$/.test(text) ? Number(text) : SLOT_COUNT;
      if (slot >= SLOT_COUNT) {
        throw usageError("shards split SLOT", `\`${text}\` is not a slot from 0 to ${SLOT_COUNT - 1}`);
      }
      const routes = await shards.split(slot);
      print(shards.shown({ routes }, routesText(routes)));
      return true;
    },
  },
};

/** Runs `basalt shards WORDS` and returns the exit code. */
export function runShards(words: readonly string[], line: ClusterCommandLine): Promise<number> {
  return runClusterCommand(
    {
      name: "shards",
      options: jobOptions,
      switches: { "--move": "with add: also move the slots that have keys", ...JOB_SWITCHES, ...JSON_SWITCH },
      actions: ACTIONS,
      introduction: `Shows and changes which group owns which keys. Each key lies in one of ${SLOT_COUNT} hash slots (CLUSTER KEYSLOT), and
each slot belongs to one Raft group. Any node will do.`,
      failures: "",
      target(client, options, switches) {
        const movesKeys = switches.has("--move");
        const stray =
          Object.keys(JOB_SWITCHES).find((name) => switches.has(name)) ??
          (options.rate === undefined ? undefined : "--rate");
        if (!movesKeys && stray !== undefined)
          throw new BasaltError("BAD_OPTION", `${stray} belongs to \`shards add --move\`.`);
        if (movesKeys && !words.includes("add"))
          throw new BasaltError("BAD_OPTION", "--move belongs to `shards add`.");
        const jobs = movesKeys ? new JobClient(client, options, switches, line) : undefined;
        return new ShardsClient(client, options.address, jobs, switches.has("--json"));
      },
    },
    words,
    line,
  );
}

function rangeOf({ routeId, raftGroupId, start, end }: RouteMessage): SlotRange {
  return { route: routeId, group: raftGroupId, start: slotOfRouteKey(start), end: slotOfRouteKey(end) };
}

function groupsText(groups: readonly ShardMessage[], placement: ReadonlyMap<number, PlacedShard>): string {
  const showsNodes = [...placement.values()].some(({ isEverywhere }) => !isEverywhere);
  const nodesOf = (placed: PlacedShard | undefined): string[] =>
    showsNodes && placed !== undefined ? [nodesText(placed)] : [];
  const rows = groups.map(({ groupId, slots, routes }) => [
    String(groupId),
    String(slots),
    `${((100 * slots) / SLOT_COUNT).toFixed(1)} %`,
    String(routes),
    ...nodesOf(placement.get(groupId)),
  ]);
  return tableText([["group", "slots", "share", "routes", ...(showsNodes ? ["nodes"] : [])], ...rows]);
}

function shareText(slots: number, fairSlots: number): string {
  if (slots === fairSlots) return `It owns ${slots} slots. They were empty.`;
  return `It owns ${slots} slots. Its fair share is ${fairSlots}, but the others have keys. \`basalt reshard move\` moves such slots.`;
}

function routesText(ranges: readonly SlotRange[]): string {
  const rows = ranges.map(({ route, group, start, end }) => [route, group, start, end - 1].map(String));
  return tableText([["route", "group", "first slot", "last slot"], ...rows]);
}
