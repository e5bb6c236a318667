// Reads a consumer group.
import { assert, prefixEnd } from "../../../../../base/primitives/index";
import type { ByteString } from "../../../../../base/primitives/index";
import { loaded } from "../../../../../database/kv/index";
import type { NotReady, Page, Reader, Steps } from "../../../../../database/kv/index";
import { ValueEncoding } from "../../../../../storage/engine/index";
import { CountedTree } from "../../collections/counted-tree/counted-tree";
import type { StoredValue } from "../../types/stored-value";
import { ROW_PAGE } from "../../pages";
import { nextGroupOf } from "../stream-facts";
import type { StreamId } from "../stream-ids";
import { GroupKeys, decodeConsumer, decodeGroup, groupOf } from "./group-rows";
import type { Consumer, GroupState } from "./group-rows";
import { PendingEntries, RELEASED } from "./pending-entries";

export interface NamedConsumer extends Consumer {
  readonly name: ByteString;
}

export class GroupView {
  private names: Map<number, ByteString> | undefined;

  constructor(
    private readonly reader: Reader,
    readonly keys: GroupKeys,
    readonly name: ByteString,
    protected readonly state: GroupState,
    readonly pending = new PendingEntries(
      new CountedTree(reader, keys.pendingTree(state.number), state.pending),
    ),
  ) {}

  get lastId(): StreamId {
    return this.state.lastId;
  }

  get entriesRead(): bigint | undefined {
    return this.state.entriesRead;
  }

  /** Visits all consumers, in the order of their names. */
  eachConsumer(visit: (consumer: NamedConsumer) => void): Steps {
    const { number, nextConsumer } = this.state;
    return eachNamedRow(this.reader, this.keys.consumer(number, ""), nextConsumer, (name, row) => {
      const { number, seenMs, activeMs } = decodeConsumer(row);
      visit({ name, number, seenMs, activeMs });
    });
  }

  *allConsumers(): Steps<NamedConsumer[]> {
    const consumers: NamedConsumer[] = [];
    yield* this.eachConsumer((consumer) => void consumers.push(consumer));
    return consumers;
  }

  rowOfConsumer(name: ByteString): ByteString {
    return this.keys.consumer(this.state.number, name);
  }

  /** The consumer with this name; null if there is none. */
  consumer(name: ByteString): Consumer | null | NotReady {
    const row = this.reader.get(this.rowOfConsumer(name));
    return typeof row === "string" ? decodeConsumer(row) : row;
  }

  /** The name of a consumer that has entries. It is empty for RELEASED. */
  nameOf(consumer: number): ByteString | NotReady {
    if (consumer === RELEASED) return "";
    this.names ??= new Map();
    const known = this.names.get(consumer);
    if (known !== undefined) return known;
    const name = this.reader.get(this.keys.consumerName(this.state.number, consumer));
    assert(name !== null, "a consumer with pending entries has a name");
    if (typeof name === "string") this.names.set(consumer, name);
    return name;
  }
}

/** The group with this name; null if there is none. */
export function* viewOfGroup(reader: Reader, stream: StoredValue, name: ByteString): Steps<GroupView | null> {
  const keys = GroupKeys.of(stream);
  const state = yield* loaded(() => groupOf(reader, keys, name));
  return state && new GroupView(reader, keys, name, state);
}

/** All groups of a stream, in the order of their names. */
export function* groupsOf(reader: Reader, stream: StoredValue): Steps<GroupView[]> {
  const groups: GroupView[] = [];
  // A group gives its stream rows of its own.
  if (stream.header.encoding !== ValueEncoding.elements) return groups;
  const keys = GroupKeys.of(stream);
  yield* eachNamedRow(reader, keys.group(""), nextGroupOf(stream.header.rest), (name, row) => {
    groups.push(new GroupView(reader, keys, name, decodeGroup(row)));
  });
  return groups;
}

/** Visits the rows of groups or of consumers. `next` is the number that the next one will get. */
function* eachNamedRow(
  reader: Reader,
  prefix: ByteString,
  next: number,
  visit: (name: ByteString, row: ByteString) => void,
): Steps {
  for (let from: ByteString | undefined = next === 0 ? undefined : prefix; from !== undefined;) {
    const lower: ByteString = from;
    const page: Page = yield* loaded(() =>
      lower === prefix && reader.scanNamed !== undefined
        ? reader.scanNamed(prefix, next, ROW_PAGE)
        : reader.scan(lower, prefixEnd(prefix)!, ROW_PAGE),
    );
    page.keys.forEach((key, at) => visit(key.slice(prefix.length), page.values[at]!));
    from = page.next;
    if (from !== undefined) yield "pause";
  }
}
