// FEED CREATE, DELETE, MARK and LIST. Each of the first three is one transaction over all shards, so every leader obeys it from its reply on.
import type { ByteString } from "../../../../base/primitives/index";
import type { FeedReport } from "../../../../database/facade/index";
import {
  FEED_LIST_ROW,
  FeedList,
  MARK_PREFIX,
  STREAM_PREFIX,
  answerOf,
  loaded,
} from "../../../../database/kv/index";
import type { Feed, FeedDefinition, Session, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { INLINE_STRING_MAX_BYTES, versionBytes } from "../../../../storage/engine/index";
import { ERR_NOT_PROPOSED } from "../../dispatch-errors";
import { ERR_SYNTAX } from "../../errors";
import { stateKey } from "../../feeds/feed-state";
import type { ContextWith } from "../../table/context";
import { Flags, NO_KEYS, evaluated, inGroup, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { container } from "../introspection/containers";
import { writeReply } from "../nested-replies";
import { patternOf } from "../patterns";
import { StreamEditor } from "../streams/stream-editor";
import { beforeSharedChange } from "../unkeyed-rows";
import type { SharedChangeContext } from "../unkeyed-rows";
import { maySee, readingRefusal, writingRefusal } from "./feed-rights";
import type { FeedChange } from "./feed-rights";

type FeedContext = SharedChangeContext & ContextWith<"user", "feeds">;

/** Each write is matched with every feed. */
const MAX_FEEDS = 128;
const MAX_TEXT_BYTES = 1024;
const NAME = /^[\w.-]{1,64}$/;
const ERR_NO_FEED = "ERR no such feed";

const OPTIONS = {
  VALUES: { field: "valueBytes", least: 0, most: INLINE_STRING_MAX_BYTES },
  KEEP: { field: "keepMs", least: 1000, most: 2 ** 42 },
  MAXSIZE: { field: "maxBytes", least: 1024 * 1024, most: 2 ** 42 },
} as const;
const DEFAULTS = { valueBytes: 0, keepMs: 24 * 3600 * 1000, maxBytes: 256 * 1024 * 1024 };

type Settings = Omit<FeedDefinition, "id" | "restores">;

/** The arguments of FEED CREATE, or the error to reply with. */
function settingsOf(args: Arguments): Settings | string {
  const name = args.string(2);
  if (!NAME.test(name)) return "ERR the name of a feed has up to 64 letters, digits and the characters _.-";
  const numbers = { ...DEFAULTS };
  let match: ByteString | undefined;
  for (let at = 3; at < args.count; at += 2) {
    if (at + 1 === args.count) return ERR_SYNTAX;
    if (args.isWord(at, "MATCH")) {
      if (args.length(at + 1) > MAX_TEXT_BYTES) return `ERR MATCH has at most ${MAX_TEXT_BYTES} bytes`;
      const glob = patternOf(args, at + 1);
      if (typeof glob === "string") return glob;
      match = args.string(at + 1);
      continue;
    }
    const found = Object.entries(OPTIONS).find(([word]) => args.isWord(at, word));
    if (found === undefined) return ERR_SYNTAX;
    const [word, { field, least, most }] = found;
    const value = args.safeInteger(at + 1);
    if (value === undefined || value < least || value > most)
      return `ERR ${word} must be between ${least} and ${most}`;
    numbers[field] = value;
  }
  return match === undefined ? "ERR a feed needs MATCH" : { name, match, ...numbers };
}

function* listToChange(context: FeedContext): Steps<FeedList> {
  yield* beforeSharedChange(context);
  return FeedList.decode(yield* loaded(() => context.session.get(FEED_LIST_ROW)));
}

/** The feed that the command names, or undefined after an error. */
function* namedFeed(
  context: FeedContext,
  kind: FeedChange,
): Steps<{ list: FeedList; feed: Feed } | undefined> {
  const name = context.args.string(2);
  if (!NAME.test(name)) return void context.reply.error(ERR_NO_FEED);
  const denial = writingRefusal(context.connection.user, kind, STREAM_PREFIX + name);
  if (denial !== undefined) return void context.reply.error(denial);
  const list = yield* listToChange(context);
  const feed = list.named(name);
  return feed === undefined ? void context.reply.error(ERR_NO_FEED) : { list, feed };
}

function newVersion(session: Session): ByteString {
  const { versionMs, versionCounter } = session.newVersion();
  return versionBytes(versionMs, versionCounter);
}

function store(session: Session, definitions: readonly FeedDefinition[]): void {
  if (definitions.length === 0) session.delete(FEED_LIST_ROW);
  else session.put(FEED_LIST_ROW, new FeedList(newVersion(session), definitions).encode());
}

function* create(context: FeedContext): Steps {
  const { args, reply, session } = context;
  const settings = settingsOf(args);
  if (typeof settings === "string") return reply.error(settings);
  const stream = STREAM_PREFIX + settings.name;
  const { user } = context.connection;
  const denial =
    readingRefusal(user, settings, !context.server.settings.clusterMode) ??
    writingRefusal(user, "create", stream);
  if (denial !== undefined) return reply.error(denial);
  const list = yield* listToChange(context);
  if (list.named(settings.name) !== undefined) return reply.error("ERR the feed exists already");
  if (list.feeds.length >= MAX_FEEDS) return reply.error(`ERR a database has at most ${MAX_FEEDS} feeds`);
  const database = session.database(0);
  if ((yield* loaded(() => session.header(database, stream))) !== null)
    return reply.error(`ERR the key ${stream} exists already`);
  new StreamEditor(session, database, stream, null).save();
  store(session, [...list.definitions, { ...settings, id: newVersion(session), restores: 0 }]);
  reply.ok();
}

function* remove(context: FeedContext): Steps {
  const { reply, session } = context;
  const found = yield* namedFeed(context, "delete");
  if (found === undefined) return;
  const { list, feed } = found;
  const database = session.database(0);
  const header = yield* loaded(() => session.header(database, feed.stream));
  if (header !== null) session.removeHeader(database, feed.stream, header);
  session.delete(stateKey(feed));
  store(
    session,
    list.definitions.filter(({ id }) => id !== feed.id),
  );
  reply.ok();
}

function* mark(context: FeedContext): Steps {
  const { args, reply, session } = context;
  if (args.length(3) > MAX_TEXT_BYTES) return reply.error(`ERR a mark has at most ${MAX_TEXT_BYTES} bytes`);
  const found = yield* namedFeed(context, "mark");
  if (found === undefined) return;
  session.delete(MARK_PREFIX + found.feed.id + args.string(3));
  reply.ok();
}

function* list({ connection, reply, server }: FeedContext): Steps {
  const reports = yield* answerOf<readonly FeedReport[] | undefined>((done) => server.feeds.list(done));
  if (reports === undefined) return reply.error(ERR_NOT_PROPOSED);
  const dashed = (name: string): string => name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  const shown = reports
    .filter(({ stream }) => maySee(connection.user, stream))
    .map((report) => ({ ...report, match: Buffer.from(report.match).toString("latin1") }));
  writeReply(
    reply,
    shown.map((report) =>
      Object.fromEntries(Object.entries(report).map(([name, value]) => [dashed(name), value])),
    ),
  );
}

const ALONE = ["noscript", "no_multi"] as const;

function change(
  name: string,
  arity: number,
  run: (context: FeedContext) => Steps,
  adds = false,
): Row<FeedContext> {
  return evaluated(name, arity, [...(adds ? Flags.add : Flags.write), ...ALONE], NO_KEYS, run);
}

export const FEED_COMMANDS = inGroup<FeedContext>("stream", [
  container("feed", [
    change("create", -5, create, true),
    change("delete", 3, remove),
    change("mark", 4, mark),
    local("list", 2, ALONE, list, { categories: ["read", "stream"] }),
  ]),
]);
