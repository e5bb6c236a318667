// Changes a consumer group within one evaluation. Nothing is written before `save`. WATCH ignores consumer groups, as in Redis.
import { assert, prefixEnd } from "../../../../../base/primitives/index";
import type { ByteString } from "../../../../../base/primitives/index";
import { allReady, notReady } from "../../../../../database/kv/index";
import type { NotReady, Session } from "../../../../../database/kv/index";
import { ValueType } from "../../../../../storage/engine/index";
import type { DataContext } from "../../../table/data-context";
import { childrenRow } from "../../collections/counted-tree/counted-tree";
import { decodeRoot } from "../../collections/counted-tree/tree-nodes";
import { NotificationClass, notify } from "../../key-events";
import { placeToChange } from "../../lookup";
import type { StoredValue } from "../../types/stored-value";
import type { StreamId } from "../stream-ids";
import { GroupKeys, encodeConsumer, encodeGroup, groupOf } from "./group-rows";
import type { Consumer, GroupState } from "./group-rows";
import { GroupView } from "./group-view";
import { PendingEditor } from "./pending-entries";
import { STORED_POLL_MS } from "./polls";

/** A range deletion slows down the reads after it. So a group that has had fewer nodes and consumers is deleted row by row. */
const FEW_ROWS = 16;

export class GroupEditor extends GroupView {
  declare readonly pending: PendingEditor;
  /** The consumer that the command has seen. A command names only one. */
  private seen: { readonly name: ByteString; consumer: Consumer; readonly isNew: boolean } | undefined;

  constructor(
    private readonly session: Session,
    readonly stream: StoredValue,
    name: ByteString,
    state: GroupState,
  ) {
    const keys = GroupKeys.of(stream);
    super(
      session,
      keys,
      name,
      state,
      new PendingEditor(session, keys.pendingTree(state.number), state.pending),
    );
  }

  /** Whether `see` was called since the last `save`. */
  get hasSeen(): boolean {
    return this.seen !== undefined;
  }

  /** All entries up to this one are delivered. */
  moveTo(lastId: StreamId, entriesRead: bigint | undefined): void {
    this.state.lastId = lastId;
    this.state.entriesRead = entriesRead;
  }

  override consumer(name: ByteString): Consumer | null | NotReady {
    return this.seen?.name === name ? this.seen.consumer : super.consumer(name);
  }

  /** Notes that a consumer asks for entries now, and creates it if it is new. `isNew` tells which. */
  see(name: ByteString): { readonly consumer: Consumer; readonly isNew: boolean } | NotReady {
    if (this.seen?.name === name) return { consumer: this.seen.consumer, isNew: false };
    assert(this.seen === undefined, "a command sees one consumer of a group");
    const found = this.consumer(name);
    if (found === notReady) return notReady;
    const number = found === null ? this.state.nextConsumer++ : found.number;
    const consumer = { number, seenMs: this.session.nowMs, activeMs: found?.activeMs ?? 0 };
    this.seen = { name, consumer, isNew: found === null };
    return this.seen;
  }

  /** Notes that the consumer which was seen gets entries now. */
  serve(): void {
    const seen = this.seen!;
    const { number, seenMs } = seen.consumer;
    seen.consumer = { number, seenMs, activeMs: this.session.nowMs };
  }

  /** Forgets a consumer without pending entries. */
  forget(name: ByteString, { number }: Consumer): void {
    const { session, keys, state } = this;
    session.withoutWatches(() => {
      session.delete(keys.consumer(state.number, name));
      session.delete(keys.consumerName(state.number, number));
    });
  }

  save(): void {
    const { session, keys, name, seen, state } = this;
    const { number } = state;
    session.withoutWatches(() => {
      state.pending = this.pending.flush();
      session.put(keys.group(name), encodeGroup(state));
      if (seen === undefined) return;
      session.put(keys.consumer(number, seen.name), encodeConsumer(seen.consumer));
      if (seen.isNew) session.put(keys.consumerName(number, seen.consumer.number), seen.name);
    });
    this.seen = undefined;
  }

  /** Deletes the group with all its rows. */
  destroy(): void | NotReady {
    const { session, keys } = this;
    const { number, nextConsumer, pending } = this.state;
    const { nextNode } = decodeRoot(pending);
    const isSmall = nextNode + nextConsumer < FEW_ROWS;
    const nameRows = Array.from({ length: isSmall ? nextConsumer : 0 }, (_, at) =>
      keys.consumerName(number, at),
    );
    const names = allReady(nameRows.map((row) => session.get(row)));
    if (names === notReady) return notReady;
    session.withoutWatches(() => {
      session.delete(keys.group(this.name));
      if (!isSmall) return session.deleteGarbage(keys.allOf(number), prefixEnd(keys.allOf(number))!);
      const tree = keys.pendingTree(number);
      for (let row = 0; row < childrenRow(nextNode); row++) session.putNode(tree, row, null);
      names.forEach((name, at) => {
        if (name === null) return;
        session.delete(keys.consumer(number, name));
        session.delete(nameRows[at]!);
      });
    });
  }
}

/** Opens the group of a stream; null if there is none. */
export function openGroup(
  session: Session,
  stream: StoredValue,
  name: ByteString,
): GroupEditor | null | NotReady {
  const state = groupOf(session, GroupKeys.of(stream), name);
  return state === null || state === notReady ? state : new GroupEditor(session, stream, name, state);
}

/** The stream in argument `keyAt`; null if the key does not exist. Undefined after replying that it holds another type. */
export function storedStream(context: DataContext, keyAt: number): StoredValue | null | undefined | NotReady {
  const place = placeToChange(context, ValueType.stream, keyAt);
  if (place === notReady || place === undefined) return place;
  const { database, key, header } = place;
  return header === null ? null : { database, key, header };
}

/** Finds or creates the consumer that a command names, and publishes the event of a new one. */
export function seeConsumer(context: DataContext, group: GroupEditor, name: ByteString): Consumer | NotReady {
  const seen = group.see(name);
  if (seen === notReady) return notReady;
  if (seen.isNew) notify(context, NotificationClass.stream, "xgroup-createconsumer", group.stream.key);
  return seen.consumer;
}

/** Ends a command of a consumer, which has shown that it is alive. If the group has not changed, this rarely writes. */
export function saveSeen(
  context: DataContext,
  group: GroupEditor,
  name: ByteString,
  hasChanged: boolean,
): void | NotReady {
  const { nowMs } = context.session;
  const found = group.consumer(name);
  if (found === notReady) return notReady;
  if (!hasChanged && found !== null && Math.abs(nowMs - found.seenMs) < STORED_POLL_MS)
    return context.server.polls.note(group.rowOfConsumer(name), nowMs);
  if (seeConsumer(context, group, name) === notReady) return notReady;
  group.save();
}
