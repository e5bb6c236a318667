// The ids that producers have given to their entries with XADD IDMP. src/storage/engine/README.md, "Streams", has the format. They lie in one
// counted tree with an order. Each has three elements, for three questions:
//
//   01 ‖ producer ‖ given id ‖ entry's id      is this a duplicate?
//   02 ‖ producer ‖ entry's id ‖ given id      how many has this producer, and which is its oldest?
//   03 ‖ entry's id ‖ producer ‖ given id      which have expired?
//
// An id expires by the time in its entry's id. Readers skip expired ones, and each addition removes a few. So the tree grows only
// while it has none.
import { prefixEnd } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Reader, Session, Steps } from "../../../../database/kv/index";
import type { ProducerFacts, ProducerId } from "../../../../formats/rdb/index";
import { getU32String, packString, u32String, unpackStrings } from "../../../../storage/engine/index";
import { CountedTree } from "../collections/counted-tree/counted-tree";
import { TreeBuilder } from "../collections/counted-tree/tree-builder";
import { TreeEditor } from "../collections/counted-tree/tree-editor";
import { EMPTY_TREE, encodeRoot } from "../collections/counted-tree/tree-nodes";
import { isPauseDue } from "../many-arguments";
import { ELEMENTS_A_TURN } from "../pace";
import { elementsOf } from "../strings/string-values";
import type { StoredValue } from "../types/stored-value";
import { isExtendedStream } from "./stream-facts";
import { ID_BYTES, bigU64String, getBigU64String, idAt } from "./stream-ids";
import type { StreamId } from "./stream-ids";

const FACTS_ROW = "\x04\x00";
const TREE = "\x04\x01";
const [BY_GIVEN_ID, BY_PRODUCER, BY_TIME] = ["\x01", "\x02", "\x03"];
const ROOT_AT = 24;
/** More than one, so that the tree shrinks after a burst. */
const EXPIRED_AN_ADDITION = 4;

export const DEFAULT_PRODUCER_FACTS: ProducerFacts = {
  durationSeconds: 100,
  maxIds: 100,
  added: 0n,
  duplicates: 0n,
};
export const HIGHEST_LIMITS = { durationSeconds: 86_400, maxIds: 10_000 } as const;
/** Of a producer's name, and of a given id. */
export const MAX_NAME_BYTES = 64 * 1024;

function elementsFor({ producer, givenId, id }: ProducerId): ByteString[] {
  const [name, given] = [packString(producer), packString(givenId)];
  return [BY_GIVEN_ID + name + given + id, BY_PRODUCER + name + id + given, BY_TIME + id + name + given];
}

/** Decodes an element of the third kind. */
function ofTime(element: ByteString): ProducerId {
  const [producer, givenId] = unpackStrings(element.slice(1 + ID_BYTES));
  return { producer: producer!, givenId: givenId!, id: element.slice(1, 1 + ID_BYTES) };
}

/** Decodes an element of the second kind. */
function ofProducer(producer: ByteString, element: ByteString): ProducerId {
  const idEnd = 1 + packString(producer).length + ID_BYTES;
  return {
    producer,
    givenId: unpackStrings(element.slice(idEnd))[0]!,
    id: element.slice(idEnd - ID_BYTES, idEnd),
  };
}

function encodeFacts({ durationSeconds, maxIds, added, duplicates }: ProducerFacts): ByteString {
  return u32String(durationSeconds) + u32String(maxIds) + bigU64String(added) + bigU64String(duplicates);
}

function factsOf(row: ByteString | null): ProducerFacts {
  if (row === null) return DEFAULT_PRODUCER_FACTS;
  const [added, duplicates] = [getBigU64String(row, 8), getBigU64String(row, 16)];
  return { durationSeconds: getU32String(row, 0), maxIds: getU32String(row, 4), added, duplicates };
}

function rootOf(row: ByteString | null): ByteString {
  return row?.slice(ROOT_AT) ?? encodeRoot(EMPTY_TREE);
}

/** The ids of a producer that have not expired. They have the ranks [from, to). */
export interface LiveIds {
  readonly producer: ByteString;
  readonly from: number;
  readonly to: number;
}

export class Producers<Tree extends CountedTree = CountedTree> {
  constructor(
    protected readonly tree: Tree,
    public facts: ProducerFacts,
    private readonly nowMs: number,
  ) {}

  /** With the expired ones. */
  get length(): number {
    return this.tree.length / 3;
  }

  /** Ids of entries below this one have expired. */
  protected get firstLiveId(): StreamId {
    return idAt(Math.max(0, this.nowMs - this.facts.durationSeconds * 1000 + 1));
  }

  /** Visits the producers that have live ids. */
  *eachProducer(visit: (ids: LiveIds) => Steps | void): Steps {
    const { tree, length } = this;
    for (let rank = 0, seen = 0; rank < length; seen++) {
      const { element } = yield* loaded(() => tree.at(rank));
      const producer = unpackStrings(element!.slice(1, -ID_BYTES))[0]!;
      const { from, to } = yield* this.ranksOf(producer, this.firstLiveId);
      if (from < to) yield* visit({ producer, from, to }) ?? [];
      // The first two thirds of the tree have the producers in the same order.
      rank = to - length;
      if (isPauseDue(4 * seen + 4)) yield "pause";
    }
  }

  /** Oldest first. */
  eachId({ producer, from, to }: LiveIds, visit: (id: ProducerId) => void): Steps {
    return this.tree.eachPage(from, to, false, (elements) => {
      for (const element of elements) visit(ofProducer(producer, element));
    });
  }

  protected *ranksOf(producer: ByteString, firstId = ""): Steps<Omit<LiveIds, "producer">> {
    const prefix = BY_PRODUCER + packString(producer);
    const first = yield* loaded(() => this.tree.find(prefix + firstId));
    const next = yield* loaded(() => this.tree.find(prefixEnd(prefix)!));
    return { from: first.rank, to: next.rank };
  }
}

/** Nothing is written before `save`. */
export class ProducerEditor extends Producers<TreeEditor> {
  /** `prefix` begins the keys of all rows of the stream. `row` has the facts, and is null if there are none yet. */
  constructor(
    private readonly session: Session,
    private readonly prefix: ByteString,
    row: ByteString | null,
  ) {
    super(new TreeEditor(session, prefix + TREE, rootOf(row), true), factsOf(row), session.nowMs);
  }

  /** The entry that a producer has added with this id, unless that has expired. */
  *entryOf(producer: ByteString, givenId: ByteString): Steps<StreamId | undefined> {
    const id = yield* this.storedEntryOf(producer, givenId);
    return id !== undefined && id >= this.firstLiveId ? id : undefined;
  }

  /** Remembers an id. Forgets expired ones, and the oldest of its producer beyond the limit. */
  *add(added: ProducerId): Steps {
    const { tree } = this;
    const { producer, givenId } = added;
    const earlier = yield* this.storedEntryOf(producer, givenId);
    if (earlier !== undefined) yield* this.remove({ producer, givenId, id: earlier });
    for (let left = EXPIRED_AN_ADDITION; left > 0 && this.length > 0; left--) {
      const oldest = ofTime((yield* loaded(() => tree.at(2 * this.length))).element!);
      if (oldest.id >= this.firstLiveId) break;
      yield* this.remove(oldest);
    }
    const { from, to } = yield* this.ranksOf(producer);
    if (to - from >= this.facts.maxIds)
      yield* this.remove(ofProducer(producer, (yield* loaded(() => tree.at(from))).element!));
    for (const element of elementsFor(added))
      tree.insert(yield* loaded(() => tree.find(element, false)), element);
  }

  *clear(): Steps {
    if (this.length > ELEMENTS_A_TURN) yield "long";
    yield* this.tree.removeRange(0, this.tree.length);
  }

  save(): void {
    this.session.put(this.prefix + FACTS_ROW, encodeFacts(this.facts) + this.tree.flush());
  }

  private *storedEntryOf(producer: ByteString, givenId: ByteString): Steps<StreamId | undefined> {
    const key = BY_GIVEN_ID + packString(producer) + packString(givenId);
    // A search may end behind the last element of a leaf, so the element is taken by its rank.
    const { rank } = yield* loaded(() => this.tree.find(key));
    if (rank >= this.length) return undefined;
    const element = (yield* loaded(() => this.tree.at(rank))).element!;
    return element.startsWith(key) ? element.slice(key.length) : undefined;
  }

  private *remove(id: ProducerId): Steps {
    for (const element of elementsFor(id))
      this.tree.remove(yield* loaded(() => this.tree.find(element, false)));
  }
}

function* rowOf(reader: Reader, { database, key, header }: StoredValue): Steps<ByteString | null> {
  if (!isExtendedStream(header.rest)) return null;
  return yield* loaded(() => reader.get(elementsOf(database, key, header) + FACTS_ROW));
}

export function* producersOf(reader: Reader, stream: StoredValue): Steps<Producers> {
  const row = yield* rowOf(reader, stream);
  const prefix = elementsOf(stream.database, stream.key, stream.header);
  return new Producers(new CountedTree(reader, prefix + TREE, rootOf(row)), factsOf(row), reader.nowMs);
}

export function* openProducers(session: Session, stream: StoredValue): Steps<ProducerEditor> {
  const row = yield* rowOf(session, stream);
  return new ProducerEditor(session, elementsOf(stream.database, stream.key, stream.header), row);
}

/** For RESTORE: stages the rows of a new incarnation. No producer has given the same id twice. */
export function* buildProducers(
  session: Session,
  prefix: ByteString,
  facts: ProducerFacts,
  ids: readonly ProducerId[],
): Steps {
  const tree = new TreeBuilder(session, prefix + TREE, true);
  for (const kind of [0, 1, 2]) {
    const elements: ByteString[] = [];
    for (const id of ids) if (elements.push(elementsFor(id)[kind]!) % ELEMENTS_A_TURN === 0) yield "stage";
    for (const element of elements.sort()) {
      tree.add(element);
      if (tree.length % ELEMENTS_A_TURN === 0) yield "stage";
    }
  }
  session.put(prefix + FACTS_ROW, encodeFacts(facts) + tree.finish());
}
