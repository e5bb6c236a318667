// Reads a consumer group.
import { assert, prefixEnd } from "../../../../../base/index";
import type { ByteString } from "../../../../../base/index";
import { eachPage, loaded } from "../../../../../kv/index";
import type { NotReady, Reader, Steps } from "../../../../../kv/index";
import { ValueEncoding } from "../../../../../storage/index";
import { CountedTree } from "../../collections/counted-tree/counted-tree";
import type { StoredValue } from "../../types/stored-value";
import { ROW_PAGE } from "../../pages";
import type { StreamId } from "../stream-ids";
import { GroupKeys, decodeConsumer, decodeGroup, groupOf } from "./group-rows";
import type { Consumer, GroupState } from "./group-rows";
import { PendingEntries } from "./pending-entries";

export class GroupView {
  private readonly names = new Map<number, ByteString>();

  constructor(
    private readonly reader: Reader,
    readonly keys: GroupKeys,
    readonly name: ByteString,
    protected state: GroupState,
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
  *eachConsumer(visit: (name: ByteString, consumer: Consumer) => void): Steps {
    const prefix = this.keys.consumer(this.state.number, "");
    yield* eachPage(this.reader, prefix, prefixEnd(prefix)!, ROW_PAGE, ({ keys, values }) => {
      keys.forEach((key, at) => visit(key.slice(prefix.length), decodeConsumer(values[at]!)));
    });
  }

  *allConsumers(): Steps<(Consumer & { readonly name: ByteString })[]> {
    const consumers: (Consumer & { readonly name: ByteString })[] = [];
    yield* this.eachConsumer((name, consumer) => void consumers.push({ ...consumer, name }));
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

  /** The name of a consumer that has entries. */
  nameOf(consumer: number): ByteString | NotReady {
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
  const prefix = keys.group("");
  yield* eachPage(reader, prefix, prefixEnd(prefix)!, ROW_PAGE, (page) => {
    page.keys.forEach((key, at) => {
      groups.push(new GroupView(reader, keys, key.slice(prefix.length), decodeGroup(page.values[at]!)));
    });
  });
  return groups;
}
