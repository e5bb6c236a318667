// CLUSTER SLOT-STATS: the number of keys in each slot that this node has. Like Redis with its default settings, Basalt keeps no other
// figures of slots. It keeps no counters either, so the command reads the headers of all keys in these slots.
import { SLOT_COUNT } from "../../../../base/primitives/index";
import { eachPage, isLive } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { decodeValueHeader, slotOfHeaderKey, slotPrefix } from "../../../../storage/engine/index";
import { ERR_NOT_PROPOSED } from "../../dispatch-errors";
import {
  ERR_SLOT_FILTERS,
  ERR_SLOT_LIMIT,
  ERR_SLOT_METRIC,
  ERR_SLOT_RANGE,
  ERR_SYNTAX,
  slotsReversed,
  wrongSubcommandWords,
} from "../../errors";
import type { ContextWith } from "../../table/context";
import { HEADER_PAGE } from "../keyspace/header-page";
import { readSlots } from "../read-steps";
import { writeReply } from "../nested-replies";
import type { ClusterContext } from "./cluster-context";
import type { ReadContext } from "../read-steps";

export type SlotContext = ClusterContext & ReadContext & ContextWith<never, "broadcasts">;

interface Selection {
  readonly first: number;
  readonly last: number;
  /** 1: the slots with the fewest keys come first. -1: those with the most. 0: by their numbers. */
  readonly order: number;
  readonly limit: number;
}

/** SLOTSRANGE first last | ORDERBY KEY-COUNT [LIMIT count] [ASC | DESC]. Returns a string, the error reply, if it is malformed. */
function selectionOf(args: Arguments): Selection | string {
  if (args.count === 5 && args.isWord(2, "SLOTSRANGE")) {
    const [first, last] = [args.safeInteger(3) ?? -1, args.safeInteger(4) ?? -1];
    if (Math.min(first, last) < 0 || Math.max(first, last) >= SLOT_COUNT) return ERR_SLOT_RANGE;
    return first > last ? slotsReversed(first, last) : { first, last, order: 0, limit: SLOT_COUNT };
  }
  if (!args.isWord(2, "ORDERBY")) return wrongSubcommandWords("CLUSTER", args.string(1));
  if (!args.isWord(3, "KEY-COUNT")) return ERR_SLOT_METRIC;
  let limit: number | undefined;
  let order: number | undefined;
  for (let i = 4; i < args.count; i++) {
    if (args.isWord(i, "LIMIT") && i + 1 < args.count) {
      const wanted = args.safeInteger(++i) ?? 0;
      if (wanted < 1 || wanted > SLOT_COUNT) return ERR_SLOT_LIMIT;
      if (limit !== undefined) return ERR_SLOT_FILTERS;
      limit = wanted;
    } else if (args.isWord(i, "ASC") || args.isWord(i, "DESC")) {
      if (order !== undefined) return ERR_SLOT_FILTERS;
      order = args.isWord(i, "ASC") ? 1 : -1;
    } else return ERR_SYNTAX;
  }
  return { first: 0, last: SLOT_COUNT - 1, order: order ?? -1, limit: limit ?? SLOT_COUNT };
}

/** The selected slots that the node describes, by their groups: in cluster mode those that it leads, and otherwise all. */
function slotsByGroup({ server }: SlotContext, { first, last }: Selection): Iterable<readonly number[]> {
  const { placement, settings, slotMap, topology } = server;
  const self = topology.view.self;
  const isReplica = slotMap.ranges.every(({ master }) => master.id !== self);
  const byGroup = new Map<number, number[]>();
  for (let slot = first; slot <= last; slot++) {
    const site = placement.siteOf(slot);
    if (settings.clusterMode && !isReplica && slotMap.masterOf(site)?.id !== self) continue;
    const slots = byGroup.get(site.group) ?? [];
    byGroup.set(site.group, slots);
    slots.push(slot);
  }
  return byGroup.values();
}

/** The live keys by slot. The slots have one owner. Undefined if that has neither a replica here nor a leader. */
function keysBySlot(context: SlotContext, slots: readonly number[]): Steps<Uint32Array | undefined> {
  return readSlots(context, slots, function* (reader): Steps<Uint32Array> {
    const counts = new Uint32Array(SLOT_COUNT);
    const database = reader.database(context.connection.database);
    const [lower, upper] = [slotPrefix(database, slots[0]!), slotPrefix(database, slots.at(-1)! + 1)];
    yield* eachPage(reader, lower, upper, HEADER_PAGE, ({ keys, values }) => {
      keys.forEach((key, at) => {
        if (isLive(reader, decodeValueHeader(values[at]!))) counts[slotOfHeaderKey(key)]!++;
      });
    });
    return counts;
  });
}

export function* slotStatistics(context: SlotContext): Steps {
  const { args, reply } = context;
  const selection = selectionOf(args);
  if (typeof selection === "string") return reply.error(selection);
  const found: { readonly slot: number; readonly keys: number }[] = [];
  for (const slots of slotsByGroup(context, selection)) {
    const counts = yield* keysBySlot(context, slots);
    if (counts === undefined) return reply.error(ERR_NOT_PROPOSED);
    for (const slot of slots) found.push({ slot, keys: counts[slot]! });
  }
  const { order, limit } = selection;
  const shown = found.sort((a, b) => order * (a.keys - b.keys) || a.slot - b.slot).slice(0, limit);
  reply.array(shown.length);
  for (const { slot, keys } of shown) writeReply(reply, [slot, { "key-count": keys }]);
}
