// The entries that a group has delivered and that were not acknowledged yet. They lie in one counted tree with an order. It has
// two elements for each of them, so it answers both questions: who has this entry, and which entries has this consumer?
//
//   01 ‖ id ‖ consumer u32 ‖ time of the delivery u48 ‖ deliveries varint
//   02 ‖ consumer u32 ‖ id
//
// The first half of the tree is in the order of the ids. A consumer's number of entries is the distance of two ranks.
//
// An entry that XNACK has released has the consumer RELEASED. Instead of a time it has its place in the queue of such entries:
//
//   02 ‖ RELEASED ‖ place u48 ‖ id
import type { ByteString } from "../../../../../base/primitives/index";
import { notReady } from "../../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../../database/kv/index";
import { HIGHEST_DELIVERIES } from "../../../../../formats/rdb/index";
import { getU32String, u32String } from "../../../../../storage/engine/index";
import type { CountedTree, TreePosition, TreeRows } from "../../collections/counted-tree/counted-tree";
import { TreeEditor } from "../../collections/counted-tree/tree-editor";
import { CountCursor, comparePart, encodeCount } from "../../collections/counted-tree/tree-nodes";
import { ID_BYTES, LOWEST_ID } from "../stream-ids";
import type { StreamId } from "../stream-ids";
import { getTime, timeString } from "./group-rows";

const BY_ID = "\x01";
const BY_CONSUMER = "\x02";

export const RELEASED = 0xffff_fffe;

/** One pending entry. */
export interface Delivery {
  readonly id: StreamId;
  /** The number of the consumer that has it. */
  readonly consumer: number;
  /** For a released entry, its place. `deliveredMs` has the time of both kinds. */
  readonly atMs: number;
  readonly count: number;
}

export function deliveredMs({ consumer, atMs }: Delivery): number {
  return consumer === RELEASED ? 0 : atMs;
}

/** The count after one more delivery. */
export function oneMore(count: number): number {
  return Math.min(count + 1, HIGHEST_DELIVERIES);
}

export function encodeDelivery({ id, consumer, atMs, count }: Delivery): ByteString {
  return BY_ID + id + u32String(consumer) + timeString(atMs) + encodeCount(count);
}

function decodeDelivery(element: ByteString): Delivery {
  const idEnd = 1 + ID_BYTES;
  const count = new CountCursor(element);
  count.end = idEnd + 10;
  count.next();
  return {
    id: element.slice(1, idEnd),
    consumer: getU32String(element, idEnd),
    atMs: getTime(element, idEnd + 4),
    count: count.count,
  };
}

/** The second element of a pending entry. */
export function ofConsumer(consumer: number, id: StreamId, atMs = 0): ByteString {
  return BY_CONSUMER + u32String(consumer) + (consumer === RELEASED ? timeString(atMs) : "") + id;
}

export class PendingEntries<Tree extends CountedTree = CountedTree> {
  constructor(protected readonly tree: Tree) {}

  get length(): number {
    return this.tree.length / 2;
  }

  of(id: StreamId): Delivery | undefined | NotReady {
    const key = BY_ID + id;
    const place = this.tree.find(key, false);
    if (place === notReady) return notReady;
    return consumerAt(place, key) === undefined ? undefined : decodeDelivery(place.element!);
  }

  /** The number of pending entries before this id. */
  rankOf(id: StreamId): number | NotReady {
    const place = this.tree.find(BY_ID + id);
    return place === notReady ? notReady : place.rank;
  }

  /** The entries with the ranks [from, to). */
  slice(from: number, to: number): Delivery[] | NotReady {
    const elements = this.tree.slice(from, to);
    return elements === notReady ? notReady : elements.map(decodeDelivery);
  }

  /** Visits the entries from rank `from` on, until `visit` returns false. */
  eachPage(from: number, visit: (deliveries: readonly Delivery[]) => boolean | void): Steps {
    return this.tree.eachPage(from, this.length, false, (elements) => visit(elements.map(decodeDelivery)));
  }

  /** The number of entries that a consumer has, from this id on. */
  countOf(consumer: number, from = LOWEST_ID): number | NotReady {
    const first = this.tree.find(ofConsumer(consumer, from));
    const next = this.tree.find(ofConsumer(consumer + 1, LOWEST_ID));
    return first === notReady || next === notReady ? notReady : next.rank - first.rank;
  }

  /** The ids of the released entries with the ranks [from, to) in their queue, which ends the tree. */
  releasedIds(from: number, to: number): StreamId[] | NotReady {
    const first = this.tree.find(ofConsumer(RELEASED, LOWEST_ID));
    if (first === notReady) return notReady;
    const elements = this.tree.slice(first.rank + from, first.rank + to);
    return elements === notReady ? notReady : elements.map((element) => element.slice(-ID_BYTES));
  }

  /** The place for the next released entry. */
  nextPlace(): number | NotReady {
    if (this.length === 0) return 0;
    const last = this.tree.at(this.tree.length - 1);
    if (last === notReady) return notReady;
    return getU32String(last.element!, 1) === RELEASED ? getTime(last.element!, 5) + 1 : 0;
  }

  /** Up to `count` ids of entries that a consumer has, from `from` on. */
  idsOf(consumer: number, from = LOWEST_ID, count = Infinity): StreamId[] | NotReady {
    const total = this.countOf(consumer, from);
    const first = this.tree.find(ofConsumer(consumer, from));
    if (total === notReady || first === notReady) return notReady;
    const elements = this.tree.slice(first.rank, first.rank + Math.min(count, total));
    return elements === notReady ? notReady : elements.map((element) => element.slice(5));
  }
}

/** If a change returns `notReady`, a long write repeats the same call, which goes on where it stopped. */
export class PendingEditor extends PendingEntries<TreeEditor> {
  /** The first element of an entry has changed. These second ones have yet to be removed, and to be added. */
  private stale: ByteString | undefined;
  private fresh: ByteString | undefined;

  constructor(rows: TreeRows, prefix: ByteString, root: ByteString) {
    super(new TreeEditor(rows, prefix, root, true));
  }

  /** Writes the changed rows, and returns the new root. */
  flush(): ByteString {
    return this.tree.flush();
  }

  /** Adds an entry, or replaces its present delivery. */
  put(delivery: Delivery): void | NotReady {
    if (this.stale !== undefined || this.fresh !== undefined) return this.finishChange();
    const { id, consumer } = delivery;
    const key = BY_ID + id;
    const place = this.tree.find(key, false);
    if (place === notReady) return notReady;
    const earlier = consumerAt(place, key);
    if (earlier === undefined) this.tree.insert(place, encodeDelivery(delivery));
    else this.tree.replace(place, encodeDelivery(delivery));
    if (earlier === consumer && consumer !== RELEASED) return;
    if (earlier !== undefined) this.stale = secondOf(place, earlier, id);
    this.fresh = ofConsumer(consumer, id, delivery.atMs);
    return this.finishChange();
  }

  /** Returns false if the entry is not pending. */
  remove(id: StreamId): boolean | NotReady {
    if (this.stale === undefined) {
      const key = BY_ID + id;
      const place = this.tree.find(key, false);
      if (place === notReady) return notReady;
      const consumer = consumerAt(place, key);
      if (consumer === undefined) return false;
      this.tree.remove(place);
      this.stale = secondOf(place, consumer, id);
    }
    return this.finishChange() === notReady ? notReady : true;
  }

  private finishChange(): void | NotReady {
    const { tree, stale, fresh } = this;
    if (stale !== undefined) {
      const place = tree.find(stale, false);
      if (place === notReady) return notReady;
      tree.remove(place);
      this.stale = undefined;
    }
    if (fresh !== undefined) {
      const place = tree.find(fresh, false);
      if (place === notReady) return notReady;
      tree.insert(place, fresh);
      this.fresh = undefined;
    }
  }
}

/** The consumer of the entry at a place, if that entry begins with `key`. */
function consumerAt({ element }: TreePosition, key: ByteString): number | undefined {
  if (element === undefined || comparePart(element, 0, key.length, key) !== 0) return undefined;
  return getU32String(element, key.length);
}

/** The second element of the entry whose first one is at a place. */
function secondOf({ element }: TreePosition, consumer: number, id: StreamId): ByteString {
  return ofConsumer(consumer, id, consumer === RELEASED ? decodeDelivery(element!).atMs : 0);
}
