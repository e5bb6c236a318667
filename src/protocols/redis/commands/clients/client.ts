// The subcommands of CLIENT: a connection's own settings, the list of clients, and ways to end or pause them.
import type { Steps } from "../../../../database/kv/index";
import { clientTypeNamed } from "../../clients/client-listing";
import type { ClientType } from "../../clients/client-listing";
import type { LocalRun } from "../../table/command";
import type { ContextWith } from "../../table/context";
import { isMeant, parseFilter } from "../../clients/client-filter";
import type { ClientFilter } from "../../clients/client-filter";
import {
  ERR_CLIENT_ID,
  ERR_CLIENT_NAME,
  ERR_NOT_INTEGER,
  ERR_NO_SUCH_CLIENT,
  ERR_PAUSE_MODE,
  ERR_SYNTAX,
  ERR_TIMEOUT_NEGATIVE,
  ERR_TIMEOUT_NOT_INTEGER,
  ERR_UNBLOCK_REASON,
  invalidLibraryText,
  unknownClientType,
  unrecognizedOption,
  wrongSubcommandWords,
} from "../../errors";
import { Flags, Tips, local } from "../../table/rows";
import { onAllCores, sumOf } from "../server/all-cores";
import { container } from "../introspection/containers";
import { caching, getredir, tracking, trackinginfo } from "./client-tracking";
import { isPrintable } from "./connection-commands";
import type { AllCoresContext } from "../server/all-cores";
import type { TrackingContext } from "./client-tracking";

/** For the subcommands that concern only their own client. */
type OwnContext = ContextWith<
  "id" | "libraryName" | "libraryVersion" | "listing" | "name" | "noEvict" | "noTouch" | "replies"
>;
/** For those that list, end or pause other clients. */
type ControlContext = AllCoresContext &
  ContextWith<
    "awaitsAllNodes" | "closeAfterReply" | "createdAtMs" | "id" | "isSubscribed" | "user",
    "access" | "broadcasts" | "clients" | "clock" | "pause" | "scheduler"
  >;

function id({ reply, connection }: OwnContext): void {
  reply.integer(connection.id);
}

function setname({ args, reply, connection }: OwnContext): void {
  const name = args.string(2);
  if (!isPrintable(name)) return reply.error(ERR_CLIENT_NAME);
  connection.name = name;
  reply.ok();
}

function getname({ reply, connection }: OwnContext): void {
  if (connection.name === "") reply.null();
  else reply.bulk(connection.name);
}

/** CLIENT SETINFO LIB-NAME | LIB-VER (since Redis 7.2). */
function setinfo({ args, reply, connection }: OwnContext): void {
  const isName = args.isWord(2, "LIB-NAME");
  if (!isName && !args.isWord(2, "LIB-VER")) return reply.error(unrecognizedOption(args.string(2)));
  const text = args.string(3);
  if (!isPrintable(text)) return reply.error(invalidLibraryText(args.string(2)));
  if (isName) connection.libraryName = text;
  else connection.libraryVersion = text;
  reply.ok();
}

function info({ reply, connection }: OwnContext): void {
  reply.verbatim("txt", `${connection.listing}\n`);
}

/** CLIENT LIST [TYPE type | ID id …]. */
function list(context: ControlContext): void | Steps {
  const { args, reply } = context;
  const wanted: { type?: ClientType; ids?: number[] } = {};
  if (args.count === 4 && args.isWord(2, "TYPE")) {
    const type = clientTypeNamed(args.string(3));
    if (type === undefined) return reply.error(unknownClientType(args.string(3)));
    wanted.type = type;
  } else if (args.count > 3 && args.isWord(2, "ID")) {
    wanted.ids = [];
    for (let i = 3; i < args.count; i++) {
      const id = args.safeInteger(i);
      if (id === undefined) return reply.error(ERR_CLIENT_ID);
      wanted.ids.push(id);
    }
  } else if (args.count > 2) {
    return reply.error(ERR_SYNTAX);
  }
  return onAllCores(context, "listClients", wanted, (lists) => reply.verbatim("txt", lists.join("")));
}

/** CLIENT KILL addr | filter value …: a client that ends itself still gets its reply. */
function kill(context: ControlContext): void | Steps {
  const { args, reply, connection: me, server } = context;
  const isOldForm = args.count === 3;
  const filter: ClientFilter | string = isOldForm
    ? { address: args.string(2), skipsMe: false }
    : parseFilter(args, 2, server.access.users);
  if (typeof filter === "string") return reply.error(filter);
  const killsMe = server.clients.has(me.id) && isMeant(me, filter, me.id, server.clock.wallMs());
  return onAllCores(context, "killClients", { filter, me: me.id }, (counts) => {
    const killed = sumOf(counts);
    if (killsMe) me.closeAfterReply();
    if (!isOldForm) reply.integer(killed);
    else if (killed > 0) reply.ok();
    else reply.error(ERR_NO_SUCH_CLIENT);
  });
}

/** CLIENT PAUSE milliseconds [WRITE | ALL]. */
function pause({ args, connection, reply, server }: ControlContext): void {
  if (args.count > 4) return reply.error(wrongSubcommandWords("CLIENT", args.string(1)));
  const writesOnly = args.count === 4 && args.isWord(3, "WRITE");
  if (args.count === 4 && !writesOnly && !args.isWord(3, "ALL")) return reply.error(ERR_PAUSE_MODE);
  const durationMs = args.safeInteger(2);
  if (durationMs === undefined) return reply.error(ERR_TIMEOUT_NOT_INTEGER);
  if (durationMs < 0) return reply.error(ERR_TIMEOUT_NEGATIVE);
  const kind = writesOnly ? "write" : "all";
  server.pause.pause(kind, durationMs);
  server.broadcasts.send({ kind: "pause", holds: kind, durationMs });
  connection.awaitsAllNodes = true;
  reply.ok();
}

function unpause({ connection, reply, server }: ControlContext): void {
  reply.ok();
  server.scheduler.atTurnEnd("evaluate", () => server.pause.unpause());
  server.broadcasts.send({ kind: "unpause" });
  connection.awaitsAllNodes = true;
}

/** CLIENT REPLY ON | OFF | SKIP: only ON gets a reply. */
function replyMode({ args, reply, connection }: OwnContext): void {
  if (args.isWord(2, "ON")) {
    connection.replies.mode.set("on");
    reply.ok();
  } else if (args.isWord(2, "OFF")) connection.replies.mode.set("off");
  else if (args.isWord(2, "SKIP")) connection.replies.mode.set("skip");
  else reply.error(ERR_SYNTAX);
}

/** A subcommand that takes ON or OFF. */
function switching(choice: "noEvict" | "noTouch"): LocalRun<OwnContext> {
  return ({ args, connection, reply }) => {
    if (!args.isWord(2, "ON") && !args.isWord(2, "OFF")) return reply.error(ERR_SYNTAX);
    connection[choice] = args.isWord(2, "ON");
    reply.ok();
  };
}

/** CLIENT UNBLOCK id [TIMEOUT | ERROR]. */
function unblock(context: ControlContext): void | Steps {
  const { args, reply } = context;
  if (args.count > 4) return reply.error(wrongSubcommandWords("CLIENT", args.string(1)));
  const withError = args.count === 4 && args.isWord(3, "ERROR");
  if (args.count === 4 && !withError && !args.isWord(3, "TIMEOUT")) return reply.error(ERR_UNBLOCK_REASON);
  const wanted = args.safeInteger(2);
  if (wanted === undefined && args.bigInteger(2) === undefined) return reply.error(ERR_NOT_INTEGER);
  return onAllCores(context, "unblock", { id: wanted ?? 0, withError }, (counts) =>
    reply.integer(sumOf(counts)),
  );
}

export const CLIENT = container<OwnContext & ControlContext & TrackingContext>("client", [
  local("id", 2, Flags.connection, id),
  local("setname", 3, Flags.connection, setname),
  local("getname", 2, Flags.connection, getname),
  local("setinfo", 4, Flags.connection, setinfo),
  local("info", 2, Flags.connection, info, Tips.varying),
  local("list", -2, Flags.administration, list, Tips.varying),
  local("kill", -3, Flags.administration, kill),
  local("pause", -3, Flags.administration, pause),
  local("unpause", 2, Flags.administration, unpause),
  local("reply", 3, Flags.connection, replyMode),
  local("no-evict", 3, Flags.administration, switching("noEvict")),
  local("no-touch", 3, Flags.connection, switching("noTouch")),
  local("unblock", -3, Flags.administration, unblock),
  local("tracking", -3, Flags.connection, tracking),
  local("caching", 3, Flags.connection, caching),
  local("getredir", 2, Flags.connection, getredir),
  local("trackinginfo", 2, Flags.connection, trackinginfo),
]);
