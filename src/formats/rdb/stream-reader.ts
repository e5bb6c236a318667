// Reads a stream. Its entries lie in listpacks of about a hundred:
//
//   key of the listpack: the id of the first entry, as two big-endian u64
//   entries · deleted entries · fields · the names of the fields … · 0                  the first entry's fields
//   flags · milliseconds · number · [fields · name · value …] or [value …] · length     for each entry
//
// The milliseconds and the number of an entry are differences to the key. Flag 1 marks a deleted entry. With flag 2, an entry has
// the fields of the first one and stores only their values.
//
// Behind the entries come facts about the stream, and its consumer groups with the entries that were not acknowledged. Redis 8.8
// ends each group with the ids that XNACK has taken from their consumers.
import type { ByteString } from "../../base/primitives/index";
import { damaged, tooLarge, tooLong } from "./errors";
import { MAX_TEXT_BYTES, RdbType } from "./format";
import { Listpack } from "./packed-forms";
import type { ByteRange, RdbInput } from "./rdb-input";

const U64_BYTES = 8;
const ID_BYTES = 2 * U64_BYTES;
const DELETED = 1n;
const SAME_FIELDS = 2n;
/** All bits set. */
const UNKNOWN = 2n ** 64n - 1n;
const INTEGER = /^-?\d{1,20}$/;
/** A step ends after this many entries, consumers or groups, or after this many bytes. */
const ITEMS_A_STEP = 1000;
const BYTES_A_STEP = 256 * 1024;
/** The memory that a pending entry, a consumer or a group takes beside its name. */
const ITEM_BYTES = 300;
/** Times are stored in 48 bits elsewhere. */
const MAX_MS = 2 ** 48 - 1;

/** Where every pending entry needs a consumer, this one gets those that XNACK has released, as XPENDING shows them. */
export const NO_CONSUMER = "";

/** Deliveries are counted in doubles. The counts from 2^52 up to this one stand for the highest integers of 64 bits. */
export const HIGHEST_DELIVERIES = Number.MAX_SAFE_INTEGER;
const EXACT_DELIVERIES = 2 ** 52;
const DELIVERIES_GAP = 2n ** 63n - 1n - BigInt(HIGHEST_DELIVERIES);

export function storedDeliveries(count: bigint): number {
  if (count < EXACT_DELIVERIES) return Number(count);
  return Math.min(HIGHEST_DELIVERIES, Math.max(EXACT_DELIVERIES, Number(count - DELIVERIES_GAP)));
}

export function shownDeliveries(count: number): number | bigint {
  return count <= EXACT_DELIVERIES ? count : BigInt(Math.min(count, HIGHEST_DELIVERIES)) + DELIVERIES_GAP;
}

/** The limits and counters of XADD IDMP. */
export interface ProducerFacts {
  readonly durationSeconds: number;
  /** For each producer. */
  readonly maxIds: number;
  readonly added: bigint;
  readonly duplicates: bigint;
}

/** The id that a producer has given to the entry `id`. */
export interface ProducerId {
  readonly producer: ByteString;
  readonly givenId: ByteString;
  readonly id: ByteString;
}

export interface StreamEntry {
  /** 16 bytes: two big-endian u64. */
  readonly id: ByteString;
  /** Field, value, field, value … */
  readonly fields: readonly ByteString[];
}

export interface StreamState {
  readonly length: number;
  readonly lastId: ByteString;
  /** The three others are undefined in streams of Redis 5 and 6. */
  readonly highestDeletedId: ByteString | undefined;
  readonly entriesAdded: bigint | undefined;
}

export interface StreamConsumer {
  readonly name: ByteString;
  readonly seenMs: number;
  readonly activeMs: number;
}

export interface StreamDelivery {
  readonly id: ByteString;
  /** An index in the consumers of the group. */
  readonly consumer: number;
  readonly atMs: number;
  readonly count: number;
}

export interface StreamGroup {
  readonly name: ByteString;
  readonly lastId: ByteString;
  /** Undefined if it is not known, as in streams of Redis 5 and 6. */
  readonly entriesRead: bigint | undefined;
  readonly consumers: readonly StreamConsumer[];
  /** In the order of their ids. */
  readonly pending: readonly StreamDelivery[];
  /** The ids that XNACK has released, in that order. In `pending` they belong to `NO_CONSUMER`. */
  readonly released: readonly ByteString[];
  /** The number of consumers without the one that was added for them. */
  readonly ownConsumers: number;
}

/** Call `entries`, `state`, `groups` and `producers` in this order, and each to its end. The last may be left out. */
export class StreamReader {
  private readonly hasFacts: boolean;
  private readonly hasActivity: boolean;
  private readonly hasReleased: boolean;
  private readonly hasProducers: boolean;
  private readonly step = { items: 0, bytes: 0 };
  /** The memory that groups may still take. */
  private roomBytes = 0;

  constructor(
    private readonly input: RdbInput,
    type: number,
  ) {
    this.hasFacts = type !== RdbType.stream;
    this.hasActivity = type >= RdbType.stream3;
    this.hasProducers = type >= RdbType.stream4;
    this.hasReleased = type >= RdbType.stream5;
  }

  /** Yields the entries in pages, each the work of one step. */
  *entries(): Generator<readonly StreamEntry[], void, void> {
    const { input } = this;
    let page: StreamEntry[] = [];
    for (let left = input.length(); left > 0; left--) {
      const key = input.string();
      if (key.length !== ID_BYTES) throw damaged("the key of a stream's part is not an id");
      for (const { entry, bytes } of entriesIn(input.packed(), Buffer.from(key, "latin1"))) {
        if (entry !== undefined) page.push(entry);
        if (!this.endsStep(bytes)) continue;
        yield page;
        page = [];
      }
    }
    yield page;
  }

  state(): StreamState {
    const { input } = this;
    const length = input.length();
    const lastId = this.id();
    if (!this.hasFacts) return { length, lastId, highestDeletedId: undefined, entriesAdded: undefined };
    this.id();
    return { length, lastId, highestDeletedId: this.id(), entriesAdded: input.length64() };
  }

  /** Yields undefined while it reads a long group. Refuses groups that take more than `maxBytes` of memory together. */
  *groups(maxBytes: number): Generator<StreamGroup | undefined, void, void> {
    const { input } = this;
    const names = new Set<ByteString>();
    this.roomBytes = maxBytes;
    for (let left = input.length(); left > 0; left--) {
      const name = input.string();
      if (names.has(name)) throw damaged("a stream has two groups with the same name");
      names.add(name);
      this.reserve(ITEM_BYTES + name.length);
      if (this.endsStep(name.length)) yield undefined;
      const lastId = this.id();
      const read = this.hasFacts ? input.length64() : UNKNOWN;
      const count = input.length();
      this.reserve(count * ITEM_BYTES);
      const pending = yield* this.deliveries(count);
      const consumers = yield* this.consumers(pending);
      const ownConsumers = consumers.length;
      const released = this.hasReleased ? yield* this.released(pending, consumers) : [];
      const deliveries = [...pending.values()];
      if (deliveries.some(({ consumer }) => consumer < 0)) throw damaged("a pending entry has no consumer");
      const entriesRead = read === UNKNOWN ? undefined : read;
      yield { name, lastId, entriesRead, consumers, pending: deliveries, released, ownConsumers };
    }
  }

  /** Yields after each step. Returns undefined for a stream before Redis 8.6. The ids share the memory of the groups. */
  *producers(
    maxNameBytes: number,
  ): Generator<undefined, { facts: ProducerFacts; ids: ProducerId[] } | undefined, void> {
    if (!this.hasProducers) return undefined;
    const { input } = this;
    const [durationSeconds, maxIds] = [input.length(), input.length()];
    const ids = new Map<ByteString, ProducerId>();
    for (let producers = input.length(); producers > 0; producers--) {
      const producer = input.string();
      if (this.endsStep(producer.length)) yield undefined;
      for (let left = input.length(); left > 0; left--) {
        const givenId = input.string();
        if (Math.max(producer.length, givenId.length) > maxNameBytes)
          throw tooLong("The id of a producer", maxNameBytes);
        const key = `${producer.length}:${producer}${givenId}`;
        this.reserve(ITEM_BYTES + 3 * key.length);
        ids.set(key, { producer, givenId, id: this.id() });
        if (this.endsStep(key.length)) yield undefined;
      }
    }
    const facts = { durationSeconds, maxIds, added: input.length64(), duplicates: input.length64() };
    return { facts, ids: [...ids.values()] };
  }

  private *deliveries(count: number): Generator<undefined, Map<ByteString, Mutable<StreamDelivery>>, void> {
    const { input } = this;
    const pending = new Map<ByteString, Mutable<StreamDelivery>>();
    let last = "";
    for (let left = count; left > 0; left--) {
      const id = this.rawId();
      if (id <= last) throw damaged("the pending entries of a group are not in order");
      last = id;
      const atMs = this.time();
      const deliveries = storedDeliveries(input.length64());
      pending.set(id, { id, consumer: -1, atMs, count: deliveries });
      if (this.endsStep(ID_BYTES)) yield undefined;
    }
    return pending;
  }

  /** Reads the consumers and notes which pending entries they have. */
  private *consumers(
    pending: ReadonlyMap<ByteString, Mutable<StreamDelivery>>,
  ): Generator<undefined, StreamConsumer[], void> {
    const { input } = this;
    const consumers: StreamConsumer[] = [];
    const names = new Set<ByteString>();
    for (let left = input.length(); left > 0; left--) {
      const name = input.string();
      if (names.has(name)) throw damaged("a group has two consumers with the same name");
      names.add(name);
      this.reserve(ITEM_BYTES + name.length);
      if (this.endsStep(name.length)) yield undefined;
      const seenMs = this.time();
      consumers.push({ name, seenMs, activeMs: this.hasActivity ? this.time() : seenMs });
      yield* this.assign(pending, input.length(), consumers.length - 1);
    }
    return consumers;
  }

  private *released(
    pending: ReadonlyMap<ByteString, Mutable<StreamDelivery>>,
    consumers: StreamConsumer[],
  ): Generator<undefined, ByteString[], void> {
    const count = this.input.length();
    if (count === 0) return [];
    let consumer = consumers.findIndex(({ name }) => name === NO_CONSUMER);
    if (consumer < 0) consumer = consumers.push({ name: NO_CONSUMER, seenMs: 0, activeMs: 0 }) - 1;
    return yield* this.assign(pending, count, consumer);
  }

  /** Reads `count` ids, and gives their entries to the consumer. */
  private *assign(
    pending: ReadonlyMap<ByteString, Mutable<StreamDelivery>>,
    count: number,
    consumer: number,
  ): Generator<undefined, ByteString[], void> {
    const ids: ByteString[] = [];
    for (let left = count; left > 0; left--) {
      const delivery = pending.get(this.rawId());
      if (delivery === undefined) throw damaged("a consumer has an entry that its group does not have");
      if (delivery.consumer >= 0) throw damaged("a pending entry has two consumers");
      delivery.consumer = consumer;
      ids.push(delivery.id);
      if (this.endsStep(ID_BYTES)) yield undefined;
    }
    return ids;
  }

  private reserve(bytes: number): void {
    this.roomBytes -= bytes;
    if (this.roomBytes < 0) throw tooLarge("A stream with that many groups, consumers and pending entries");
  }

  /** Counts an item. Returns true if the step has done enough. */
  private endsStep(bytes: number): boolean {
    const { step } = this;
    step.bytes += bytes;
    if (++step.items < ITEMS_A_STEP && step.bytes < BYTES_A_STEP) return false;
    step.items = 0;
    step.bytes = 0;
    return true;
  }

  private id(): ByteString {
    return idOf(this.input.length64(), this.input.length64());
  }

  private rawId(): ByteString {
    const { input } = this;
    const start = input.skip(ID_BYTES);
    return input.bytes.toString("latin1", start, start + ID_BYTES);
  }

  private time(): number {
    return Math.min(MAX_MS, Math.max(0, this.input.int64()));
  }
}

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

function idOf(ms: bigint, number: bigint): ByteString {
  const bytes = Buffer.allocUnsafe(ID_BYTES);
  bytes.writeBigUInt64BE(BigInt.asUintN(64, ms), 0);
  bytes.writeBigUInt64BE(BigInt.asUintN(64, number), U64_BYTES);
  return bytes.toString("latin1");
}

/** A part of a listpack, and its size. The head of the listpack and deleted entries have no `entry`. */
interface Found {
  readonly entry: StreamEntry | undefined;
  readonly bytes: number;
}

/** Reads entries one by one. They can share the names of their fields, so a small listpack may hold gigabytes. */
function* entriesIn(packed: ByteRange, key: Buffer): Generator<Found, void, void> {
  const listpack = new Listpack(packed);
  const keyMs = key.readBigUInt64BE(0);
  const keyNumber = key.readBigUInt64BE(U64_BYTES);
  /** The size of the current entry. */
  let bytes = 0;
  const next = (): ByteString => {
    const element = listpack.next();
    if (element === undefined) throw damaged("an entry of a stream is not complete");
    return element;
  };
  const counted = (text: ByteString): ByteString => {
    bytes += text.length + 1;
    if (bytes > MAX_TEXT_BYTES) throw tooLong("An entry of a stream", MAX_TEXT_BYTES);
    return text;
  };
  const integer = (): bigint => {
    const element = next();
    if (!INTEGER.test(element)) throw damaged("a number in a stream is none");
    return BigInt(element);
  };
  const texts = (count: bigint): ByteString[] => {
    const found: ByteString[] = [];
    for (let left = Number(count); left > 0; left--) found.push(counted(next()));
    return found;
  };

  integer();
  integer();
  const names = texts(integer());
  integer();
  yield { entry: undefined, bytes };
  for (let first = listpack.next(); first !== undefined; first = listpack.next()) {
    if (!INTEGER.test(first)) throw damaged("the flags of an entry are no number");
    const flags = BigInt(first);
    const id = idOf(keyMs + integer(), keyNumber + integer());
    const hasNames = (flags & SAME_FIELDS) === 0n;
    bytes = 0;
    const fields = hasNames
      ? texts(2n * integer())
      : names.flatMap((name) => [counted(name), counted(next())]);
    if (fields.length === 0) throw damaged("an entry of a stream has no fields");
    integer();
    yield { entry: (flags & DELETED) === 0n ? { id, fields } : undefined, bytes };
  }
}
