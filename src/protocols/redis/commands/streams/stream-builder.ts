// Writes a new stream with its consumer groups, for RESTORE. To read a stream, use StreamView for its entries and facts, and
// `groupsOf` for its groups. The rows belong to an incarnation that no header names yet, so they can be staged.
import type { ByteString } from "../../../../base/primitives/index";
import type { Session, Steps } from "../../../../database/kv/index";
import { packStrings } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import { TreeBuilder } from "../collections/counted-tree/tree-builder";
import { ListBuilder } from "../lists/list-builder";
import { ELEMENTS_A_TURN } from "../pace";
import { GroupKeys, encodeConsumer, encodeGroup } from "./groups/group-rows";
import type { Consumer, GroupState } from "./groups/group-rows";
import { RELEASED, encodeDelivery, ofConsumer } from "./groups/pending-entries";
import type { Delivery } from "./groups/pending-entries";
import { encodeFacts } from "./stream-facts";
import type { StreamFacts } from "./stream-facts";
import { LOWEST_ID } from "./stream-ids";
import type { StreamId } from "./stream-ids";
import { ENTRY_TREE } from "./stream-view";

export interface RestoredGroup extends Pick<GroupState, "lastId" | "entriesRead"> {
  readonly name: ByteString;
  readonly consumers: readonly (Omit<Consumer, "number"> & { readonly name: ByteString })[];
  /** In the order of their ids. `consumer` is an index in `consumers`. */
  readonly pending: readonly Delivery[];
  /** The ids of the entries among them that have no consumer, in the order of their release. */
  readonly released?: readonly StreamId[];
}

export class StreamBuilder {
  private readonly entries: ListBuilder;
  private readonly keys: GroupKeys;
  private lastId = LOWEST_ID;
  private groups = 0;

  /** `prefix` begins the keys of all rows of the new incarnation. */
  constructor(
    private readonly session: Session,
    prefix: ByteString,
  ) {
    this.entries = new ListBuilder(session, prefix + ENTRY_TREE, true);
    this.keys = new GroupKeys(prefix);
  }

  get length(): number {
    return this.entries.length;
  }

  /** Adds an entry with its fields and values. Returns false if its id is not above that of the last one. */
  add(id: StreamId, fields: readonly ByteString[]): boolean {
    if (id <= this.lastId) return false;
    this.lastId = id;
    this.entries.add(id + packStrings(fields));
    return true;
  }

  /** Writes the rows of a group. No two groups have the same name, and no two consumers of a group. */
  *addGroup({ name, lastId, entriesRead, consumers, pending: owned, released = [] }: RestoredGroup): Steps {
    const places = new Map(released.map((id, place) => [id, place]));
    const pending = owned.map((each) =>
      places.has(each.id) ? { ...each, consumer: RELEASED, atMs: places.get(each.id)! } : each,
    );
    const { session, keys } = this;
    const number = this.groups++;
    const tree = new TreeBuilder(session, keys.pendingTree(number), true);
    const byConsumer = pending.map(({ consumer, id, atMs }) => ofConsumer(consumer, id, atMs)).sort();
    for (const elements of [pending.map(encodeDelivery), byConsumer]) {
      for (const element of elements) {
        tree.add(element);
        if (tree.length % ELEMENTS_A_TURN === 0) yield "stage";
      }
    }
    for (const [at, consumer] of consumers.entries()) {
      session.put(keys.consumer(number, consumer.name), encodeConsumer({ ...consumer, number: at }));
      session.put(keys.consumerName(number, at), consumer.name);
      if ((at + 1) % ELEMENTS_A_TURN === 0) yield "stage";
    }
    const state = { number, lastId, entriesRead, nextConsumer: consumers.length, pending: tree.finish() };
    session.put(keys.group(name), encodeGroup(state));
  }

  /** Returns the parts of the header that say where the entries are. */
  finish(facts: Omit<StreamFacts, "nextGroup">): Pick<ValueHeader, "encoding" | "rest"> {
    const { encoding, rest } = this.entries.finish(this.groups > 0 || facts.isExtended === true);
    return { encoding, rest: encodeFacts({ ...facts, nextGroup: this.groups }) + rest };
  }
}
