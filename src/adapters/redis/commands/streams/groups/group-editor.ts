// Changes a consumer group within one evaluation. Nothing is written before `save`. WATCH ignores consumer groups, as in Redis.
import type { ByteString } from "../../../../../base/index";
import { notReady } from "../../../../../kv/index";
import type { NotReady, Session } from "../../../../../kv/index";
import { ValueType } from "../../../../../storage/index";
import type { DataContext } from "../../../table/data-context";
import { NotificationClass, notify } from "../../key-events";
import { placeToChange } from "../../lookup";
import type { StoredValue } from "../../types/stored-value";
import type { StreamId } from "../stream-ids";
import { GroupKeys, encodeConsumer, encodeGroup, groupOf } from "./group-rows";
import type { Consumer, GroupState } from "./group-rows";
import { GroupView } from "./group-view";
import { PendingEditor } from "./pending-entries";
import { STORED_POLL_MS } from "./polls";

export class GroupEditor extends GroupView {
  declare readonly pending: PendingEditor;
  private readonly newNames = new Map<number, ByteString>();
  /** Consumers that were changed, by name. */
  private readonly consumers = new Map<ByteString, Consumer>();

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

  get number(): number {
    return this.state.number;
  }

  /** All entries up to this one are delivered. */
  moveTo(lastId: StreamId, entriesRead: bigint | undefined): void {
    this.state = { ...this.state, lastId, entriesRead };
  }

  override consumer(name: ByteString): Consumer | null | NotReady {
    return this.consumers.get(name) ?? super.consumer(name);
  }

  /** Notes that a consumer asks for entries now, and creates it if it is new. `isNew` tells which. */
  see(name: ByteString): { readonly consumer: Consumer; readonly isNew: boolean } | NotReady {
    const found = this.consumer(name);
    if (found === notReady) return notReady;
    const number = found === null ? this.state.nextConsumer : found.number;
    if (found === null) this.state = { ...this.state, nextConsumer: number + 1 };
    const consumer = { number, seenMs: this.session.nowMs, activeMs: found?.activeMs ?? 0 };
    this.consumers.set(name, consumer);
    if (found === null) this.newNames.set(number, name);
    return { consumer, isNew: found === null };
  }

  /** Notes that a consumer gets entries now. */
  serve(name: ByteString): void {
    const consumer = this.consumers.get(name);
    if (consumer !== undefined) this.consumers.set(name, { ...consumer, activeMs: this.session.nowMs });
  }

  /** Forgets a consumer without pending entries. */
  forget(name: ByteString, { number }: Consumer): void {
    const { session, keys, state } = this;
    this.consumers.delete(name);
    session.withoutWatches(() => {
      session.delete(keys.consumer(state.number, name));
      session.delete(keys.consumerName(state.number, number));
    });
  }

  save(): void {
    const { session, keys, name, newNames, consumers } = this;
    const { number } = this.state;
    session.withoutWatches(() => {
      this.state = { ...this.state, pending: this.pending.flush() };
      session.put(keys.group(name), encodeGroup(this.state));
      for (const [consumer, found] of consumers)
        session.put(keys.consumer(number, consumer), encodeConsumer(found));
      for (const [consumer, found] of newNames) session.put(keys.consumerName(number, consumer), found);
    });
    consumers.clear();
    newNames.clear();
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
