// XGROUP creates, changes and deletes consumer groups and their consumers.
import type { ByteString } from "../../../../../base/primitives/index";
import { loaded, notReady } from "../../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../../database/kv/index";
import type { Arguments } from "../../../../../formats/resp/index";
import {
  ERR_ENTRIES_READ,
  ERR_GROUP_EXISTS,
  ERR_GROUP_NEEDS_STREAM,
  ERR_NOT_INTEGER,
  ERR_STREAM_ID,
  noGroup,
  wrongSubcommandWords,
} from "../../../errors";
import type { DataContext } from "../../../table/data-context";
import { Access, Flags, evaluated, key } from "../../../table/rows";
import type { Row } from "../../../table/rows";
import { EMPTY_TREE, encodeRoot } from "../../collections/counted-tree/tree-nodes";
import { container } from "../../introspection/containers";
import { NotificationClass, notify } from "../../key-events";
import { ELEMENTS_A_TURN } from "../../pace";
import { openStream } from "../stream-editor";
import { decodeFacts } from "../stream-facts";
import { HIGHEST_ID, LOWEST_ID, idOf } from "../stream-ids";
import type { StreamId } from "../stream-ids";
import { openGroup, seeConsumer, storedStream } from "./group-editor";
import type { GroupEditor } from "./group-editor";
import { GroupKeys, encodeGroup, groupOf } from "./group-rows";

interface GroupOptions {
  readonly mayCreate: boolean;
  readonly entriesRead: bigint | undefined;
}

/** The options of XGROUP CREATE and XGROUP SETID, or the error to reply with. */
function groupOptionsOf(args: Arguments, isNew: boolean): GroupOptions | string {
  let mayCreate = false;
  let entriesRead: bigint | undefined;
  for (let at = 5; at < args.count; at++) {
    if (isNew && args.isWord(at, "MKSTREAM")) {
      mayCreate = true;
    } else if (args.isWord(at, "ENTRIESREAD") && at + 1 < args.count) {
      entriesRead = args.bigInteger(++at);
      if (entriesRead === undefined) return ERR_NOT_INTEGER;
      if (entriesRead < -1n) return ERR_ENTRIES_READ;
      if (entriesRead === -1n) entriesRead = undefined;
    } else {
      return wrongSubcommandWords("XGROUP", args.string(1));
    }
  }
  return { mayCreate, entriesRead };
}

/** The id from which a group goes on. "$" is the last id of the stream. */
function startOf(text: ByteString, lastId: StreamId): StreamId | undefined {
  return text === "$" ? lastId : idOf(text);
}

/** XGROUP CREATE key group id | $ [MKSTREAM] [ENTRIESREAD entries-read] */
function create(context: DataContext): void | NotReady {
  const { args, reply, session } = context;
  const options = groupOptionsOf(args, true);
  if (typeof options === "string") return reply.error(options);
  const stream = openStream(context, 2);
  if (stream === notReady) return notReady;
  if (stream === undefined) return;
  const { exists, facts, key } = stream;
  if (!exists && !options.mayCreate) return reply.error(ERR_GROUP_NEEDS_STREAM);
  if (args.count > 8) return reply.error(wrongSubcommandWords("XGROUP", args.string(1)));
  const name = args.string(3);
  const lastId = startOf(args.string(4), facts.lastId);
  if (lastId === undefined) return reply.error(ERR_STREAM_ID);
  if (exists) {
    const stored = storedStream(context, 2);
    if (stored === notReady) return notReady;
    const old = groupOf(session, GroupKeys.of(stored!), name);
    if (old === notReady) return notReady;
    if (old !== null) return reply.error(ERR_GROUP_EXISTS);
  }
  const { entriesRead } = options;
  const number = facts.nextGroup;
  const pending = encodeRoot(EMPTY_TREE);
  stream.note({ nextGroup: number + 1 });
  const write = (): void => {
    const database = session.database(context.connection.database);
    const keys = GroupKeys.of({ database, key, header: stream.save(true) });
    session.put(keys.group(name), encodeGroup({ number, lastId, entriesRead, nextConsumer: 0, pending }));
  };
  if (exists) session.withoutWatches(write);
  else write();
  notify(context, NotificationClass.stream, "xgroup-create", key);
  reply.ok();
}

/** The group in argument 3 of the stream in argument 2; null if it need not exist. Returns undefined after replying with an error. */
function findGroup(context: DataContext, mustExist: boolean): GroupEditor | null | undefined | NotReady {
  const { args, reply, session } = context;
  const stream = storedStream(context, 2);
  if (stream === undefined || stream === notReady) return stream;
  if (stream === null) return void reply.error(ERR_GROUP_NEEDS_STREAM);
  const group = openGroup(session, stream, args.string(3));
  return group === null && mustExist ? void reply.error(noGroup(args.string(3), stream.key)) : group;
}

/** XGROUP SETID key group id | $ | - | + [ENTRIESREAD entries-read] */
function setid(context: DataContext): void | NotReady {
  const { args, reply } = context;
  const options = groupOptionsOf(args, false);
  if (typeof options === "string") return reply.error(options);
  const group = findGroup(context, true);
  if (group === notReady) return notReady;
  if (!group) return;
  if (args.count > 7) return reply.error(wrongSubcommandWords("XGROUP", args.string(1)));
  const id = args.string(4);
  // Unlike XGROUP CREATE, this command also takes the ends of all ids.
  const lastId =
    id === "-"
      ? LOWEST_ID
      : id === "+"
        ? HIGHEST_ID
        : startOf(id, decodeFacts(group.stream.header.rest).lastId);
  if (lastId === undefined) return reply.error(ERR_STREAM_ID);
  group.moveTo(lastId, options.entriesRead);
  group.save();
  notify(context, NotificationClass.stream, "xgroup-setid", group.stream.key);
  reply.ok();
}

/** XGROUP DESTROY key group */
function destroy(context: DataContext): void | NotReady {
  const { reply, session } = context;
  const group = findGroup(context, false);
  if (group === notReady || group === undefined) return group;
  if (group === null) return reply.integer(0);
  const { stream } = group;
  if (group.destroy() === notReady) return notReady;
  // A change of the header wakes the clients that wait for entries of this group. They get an error.
  session.withoutWatches(() => session.putHeader(stream.database, stream.key, stream.header));
  notify(context, NotificationClass.stream, "xgroup-destroy", stream.key);
  reply.integer(1);
}

/** XGROUP CREATECONSUMER key group consumer */
function createconsumer(context: DataContext): void | NotReady {
  const { args, reply } = context;
  const group = findGroup(context, true);
  if (group === notReady) return notReady;
  if (!group) return;
  const name = args.string(4);
  const old = group.consumer(name);
  if (old === notReady) return notReady;
  if (old !== null) return reply.integer(0);
  if (seeConsumer(context, group, name) === notReady) return notReady;
  group.save();
  reply.integer(1);
}

/** XGROUP DELCONSUMER key group consumer: replies with the number of entries that were pending. */
function* delconsumer(context: DataContext): Steps {
  const { args, reply } = context;
  const group = yield* loaded(() => findGroup(context, true));
  if (!group) return;
  const { pending } = group;
  const name = args.string(4);
  const consumer = yield* loaded(() => group.consumer(name));
  if (consumer === null) return reply.integer(0);
  const count = yield* loaded(() => pending.countOf(consumer.number));
  if (count > ELEMENTS_A_TURN) yield "long";
  for (let left = count; left > 0;) {
    const ids = yield* loaded(() => pending.idsOf(consumer.number, LOWEST_ID, ELEMENTS_A_TURN));
    for (const id of ids) yield* loaded(() => pending.remove(id));
    left -= ids.length;
    if (left > 0) yield "pause";
  }
  group.forget(name, consumer);
  group.save();
  notify(context, NotificationClass.stream, "xgroup-delconsumer", group.stream.key);
  reply.integer(count);
}

export const XGROUP: Row<DataContext> = container("xgroup", [
  evaluated("create", -5, Flags.add, key(Access.insert, 2), create),
  evaluated("createconsumer", 5, Flags.add, key(Access.insert, 2), createconsumer),
  evaluated("delconsumer", 5, Flags.write, key(Access.delete, 2), delconsumer),
  evaluated("destroy", 4, Flags.write, key(Access.delete, 2), destroy),
  evaluated("setid", -5, Flags.write, key(Access.update, 2), setid),
]);
