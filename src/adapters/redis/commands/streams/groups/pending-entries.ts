// The entries that a group has delivered and that were not acknowledged yet. They lie in one counted tree with an order. It has
// two elements for each of them, so it answers both questions: who has this entry, and which entries has this consumer?
//
//   01 ‖ id ‖ consumer u32 ‖ time of the delivery u48 ‖ deliveries varint
//   02 ‖ consumer u32 ‖ id
//
// The first half of the tree is in the order of the ids. A consumer's number of entries is the distance of two ranks.
import { assert } from "../../../../../base/index";
import type { ByteString } from "../../../../../base/index";
import { notReady } from "../../../../../kv/index";
import type { NotReady, Steps } from "../../../../../kv/index";
import { getU32String, u32String } from "../../../../../storage/index";
import type { CountedTree, Place } from "../../collections/counted-tree/counted-tree";
import { TreeEditor } from "../../collections/counted-tree/tree-editor";
import { CountCursor, encodeCount } from "../../collections/counted-tree/tree-nodes";
import { ID_BYTES, LOWEST_ID } from "../stream-ids";
import type { StreamId } from "../stream-ids";
import { getTime, timeString } from "./group-rows";

const BY_ID = "\x01";
const BY_CONSUMER = "\x02";

/** One pending entry. */
export interface Delivery {
  readonly id: StreamId;
  /** The number of the consumer that has it. */
  readonly consumer: number;
  readonly atMs: number;
  readonly count: number;
}

export function encodeDelivery({ id, consumer, atMs, count }: Delivery): ByteString {
  return BY_ID + id + u32String(consumer) + timeString(atMs) + encodeCount(count);
}

function decodeDelivery(element: ByteString): Delivery {
  const consumerAt = 1 + ID_BYTES;
  const count = new CountCursor(element.slice(consumerAt + 10));
  count.next();
  return {
    id: element.slice(1, consumerAt),
    consumer: getU32String(element, consumerAt),
    atMs: getTime(element, consumerAt + 4),
    count: count.count,
  };
}

/** The second element of a pending entry. */
export function ofConsumer(consumer: number, id: StreamId): ByteString {
  return BY_CONSUMER + u32String(consumer) + id;
}

export class PendingEntries<Tree extends CountedTree = CountedTree> {
  constructor(protected readonly tree: Tree) {}

  get length(): number {
    return this.tree.length / 2;
  }

  of(id: StreamId): Delivery | undefined | NotReady {
    const place = this.tree.find(BY_ID + id, false);
    if (place === notReady) return notReady;
    return place.element?.startsWith(BY_ID + id) === true ? decodeDelivery(place.element) : undefined;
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

  /** Up to `count` ids of entries that a consumer has, from `from` on. */
  idsOf(consumer: number, from = LOWEST_ID, count = Infinity): StreamId[] | NotReady {
    const total = this.countOf(consumer, from);
    const first = this.tree.find(ofConsumer(consumer, from));
    if (total === notReady || first === notReady) return notReady;
    const elements = this.tree.slice(first.rank, first.rank + Math.min(count, total));
    return elements === notReady ? notReady : elements.map((element) => element.slice(5));
  }
}

/** Remembers the rows that it has read. So a change that has begun never lacks a row in its middle. */
class RememberingTree extends TreeEditor {
  private readonly known = new Map<number, ByteString>();

  protected override row(number: number): ByteString | NotReady {
    const row = super.row(number);
    if (row === notReady) return this.known.get(number) ?? notReady;
    this.known.set(number, row);
    return row;
  }

  override flush(): ByteString {
    this.known.clear();
    return super.flush();
  }
}

export class PendingEditor extends PendingEntries<TreeEditor> {
  constructor(rows: ConstructorParameters<typeof TreeEditor>[0], prefix: ByteString, root: ByteString) {
    super(new RememberingTree(rows, prefix, root, true));
  }

  /** Writes the changed rows, and returns the new root. */
  flush(): ByteString {
    return this.tree.flush();
  }

  /** Adds an entry, or replaces `old`, which is the present delivery of the same entry. */
  put(delivery: Delivery, old: Delivery | undefined): void | NotReady {
    const { id, consumer } = delivery;
    const place = this.firstPlace(id, consumer, old?.consumer);
    if (place === notReady) return notReady;
    if (old === undefined) this.tree.insert(place, encodeDelivery(delivery));
    else this.tree.replace(place, encodeDelivery(delivery));
    if (old?.consumer === consumer) return;
    if (old !== undefined) this.tree.remove(this.placeOf(ofConsumer(old.consumer, id)));
    const key = ofConsumer(consumer, id);
    this.tree.insert(this.placeOf(key), key);
  }

  remove({ id, consumer }: Pick<Delivery, "id" | "consumer">): void | NotReady {
    const place = this.firstPlace(id, consumer);
    if (place === notReady) return notReady;
    this.tree.remove(place);
    this.tree.remove(this.placeOf(ofConsumer(consumer, id)));
  }

  /** The place of an entry by its id, if all rows are in memory that its change needs. */
  private firstPlace(id: StreamId, consumer: number, earlier = consumer): Place | NotReady {
    const { tree } = this;
    const place = tree.find(BY_ID + id, false);
    const second = tree.find(ofConsumer(consumer, id), false);
    const third = earlier === consumer ? second : tree.find(ofConsumer(earlier, id), false);
    return second === notReady || third === notReady ? notReady : place;
  }

  private placeOf(key: ByteString): Place {
    const place = this.tree.find(key, false);
    assert(place !== notReady, "the rows of a change were read before it began");
    return place;
  }
}
