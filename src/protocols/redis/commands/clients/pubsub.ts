// The publish and subscribe commands.
//
// A message is delivered only when the earlier writes of its publisher are committed (`connection.announce`). If it was
// published within a transaction, it waits for that transaction.
//
// The reply to SUBSCRIBE and UNSUBSCRIBE is one message for each name. It leaves when all nodes count the change. In cluster mode, each
// node counts only its own subscribers, as in Redis Cluster.
import type { ByteString, Glob } from "../../../../base/primitives/index";
import type { SubscriptionKind } from "../../../../database/facade/index";
import type { Steps } from "../../../../database/kv/index";
import { MAX_KEY_BYTES } from "../../../../storage/engine/index";
import { earlierCommandsEnded } from "../../path/routing/earlier-commands";
import type { ContextWith } from "../../table/context";
import {
  ERR_CHANNEL_TOO_COSTLY,
  ERR_CHANNEL_TOO_LONG,
  ERR_LONG_NAMES,
  wrongSubcommandWords,
} from "../../errors";
import { LONG_NAME_BYTES, MAX_LONG_NAMES } from "../../long-name-limit";
import { MAX_SEARCHED_BYTES } from "../../pubsub/pattern-index";
import { local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { container } from "../introspection/containers";
import { atOnceIfFew, eachArgument, eachInSteps, eachTextInSteps, wordsOf } from "../many-arguments";
import { Pace } from "../pace";
import { atOnceIfFewPatterns, eachPattern, patternOf } from "../patterns";

type PubSubContext = ContextWith<
  | "announce"
  | "awaitsAllNodes"
  | "isClosed"
  | "isSubscribed"
  | "placement"
  | "protocol"
  | "push"
  | "replies"
  | "transaction",
  "placement" | "publisher" | "remoteSubscriptions" | "repeatsCommands" | "scheduler" | "subscriptions"
>;

/** The prefix of each kind in the names of commands and messages: SUBSCRIBE, PSUBSCRIBE, SSUBSCRIBE. */
const PREFIX: Readonly<Record<SubscriptionKind, string>> = { channel: "", pattern: "p", shard: "s" };

/** Matching a byte may cost as much as copying this many. */
const MATCHING_COST = 16;

function hasTooLongName({ args }: PubSubContext): boolean {
  for (let i = 1; i < args.count; i++) if (args.length(i) > MAX_KEY_BYTES) return true;
  return false;
}

function addsTooManyLongNames(
  { args, server: { subscriptions } }: PubSubContext,
  kind: SubscriptionKind,
): boolean {
  let count = subscriptions.longNames;
  for (let i = 1; i < args.count; i++) {
    const isNew =
      args.length(i) >= LONG_NAME_BYTES && subscriptions.subscribersOf(kind, args.string(i)) === 0;
    if (isNew && ++count > MAX_LONG_NAMES) return true;
  }
  return false;
}

/** The number of subscriptions in the reply. Shard channels are counted separately. */
function countShown({ server, connection }: PubSubContext, kind: SubscriptionKind): number {
  const { subscriptions } = server;
  if (kind === "shard") return subscriptions.countOf("shard", connection);
  return subscriptions.countOf("channel", connection) + subscriptions.countOf("pattern", connection);
}

function answer(
  context: PubSubContext,
  kind: SubscriptionKind,
  word: string,
  name: ByteString | undefined,
  count = countShown(context, kind),
): void {
  const { reply } = context;
  reply.push(3);
  reply.bulk(PREFIX[kind] + word);
  if (name === undefined) reply.null();
  else reply.bulk(name);
  reply.integer(count);
}

export function subscribing(kind: SubscriptionKind): (context: PubSubContext) => void | Steps {
  return (context) => {
    if (hasTooLongName(context)) return context.reply.error(ERR_CHANNEL_TOO_LONG);
    if (addsTooManyLongNames(context, kind)) return context.reply.error(ERR_LONG_NAMES);
    if (kind === "pattern") return atOnceIfFewPatterns(context.args, subscribeToPatterns(context));
    return eachArgument(context, 1, (at) => subscribe(context, kind, at));
  };
}

function* subscribeToPatterns(context: PubSubContext): Steps {
  const { args, reply } = context;
  const error = yield* eachPattern(args, 1, (at) => {
    const pattern = patternOf(args, at);
    return typeof pattern === "string" ? pattern : undefined;
  });
  if (error !== undefined) return reply.error(error);
  yield* eachPattern(args, 1, (at) => subscribe(context, "pattern", at));
}

function subscribe(context: PubSubContext, kind: SubscriptionKind, at: number): undefined {
  const { args, connection, server } = context;
  const name = args.string(at);
  connection.isSubscribed = true;
  connection.awaitsAllNodes ||= !server.settings.clusterMode;
  // A transaction goes on after its client has left.
  if (!connection.isClosed) server.subscriptions.add(kind, name, connection);
  answer(context, kind, "subscribe", name);
}

export function unsubscribing(kind: SubscriptionKind): (context: PubSubContext) => void | Steps {
  return (context) => {
    const { args, connection, reply, server } = context;
    if (hasTooLongName(context)) return reply.error(ERR_CHANNEL_TOO_LONG);
    const names = args.count > 1 ? wordsOf(args, 1) : server.subscriptions.namesOf(kind, connection);
    return atOnceIfFew(names.length, unsubscribe(context, kind, names));
  };
}

/** The reply begins when all subscriptions have ended. A message that arrived during the reply would follow it. */
function* unsubscribe(context: PubSubContext, kind: SubscriptionKind, names: readonly ByteString[]): Steps {
  const { connection, server } = context;
  const { subscriptions } = server;
  const counts: number[] = [];
  yield* eachInSteps(names, (name) => {
    subscriptions.remove(kind, name, connection);
    counts.push(countShown(context, kind));
  });
  yield* eachInSteps(names, (name, at) => answer(context, kind, "unsubscribe", name, counts[at]));
  if (names.length === 0) answer(context, kind, "unsubscribe", undefined);
  connection.isSubscribed = subscriptions.has(connection);
  connection.awaitsAllNodes ||= !server.settings.clusterMode;
}

export function publishing(kind: "channel" | "shard"): (context: PubSubContext) => void | Steps {
  const publish = ({ args, connection, reply, server }: PubSubContext): void => {
    if (args.length(1) > MAX_KEY_BYTES) return reply.error(ERR_CHANNEL_TOO_LONG);
    const { publisher } = server;
    if (!publisher.hasReceivers) return reply.integer(0);
    const searches = server.subscriptions.searchingPatterns + server.remoteSubscriptions.searchingPatterns;
    if (kind === "channel" && searches * args.length(1) > MAX_SEARCHED_BYTES)
      return reply.error(ERR_CHANNEL_TOO_COSTLY);
    const channel = args.string(1);
    const payload = args.buffer.subarray(args.start(2), args.end(2));
    reply.integer(
      publisher.countReceivers(kind, channel) + server.remoteSubscriptions.receiversOf(kind, channel),
    );
    // Within a script or an EXEC, the message is an effect: it needs a batch, so that nothing is published twice after a failure.
    const { isInScript, isRunning } = connection.transaction;
    const mayRunAgain = server.repeatsCommands && connection.placement === server.placement;
    if ((isInScript || isRunning) && mayRunAgain && connection.session.mayWrite) connection.session.fixTime();
    connection.announce((awaited) => publisher.publish(kind, channel, payload, awaited));
  };
  function* publishLater(context: PubSubContext): Steps {
    yield* earlierCommandsEnded(context.connection);
    publish(context);
  }
  // Subscribers must see all earlier writes of the client, but a message can wait for only one batch.
  return (context) => {
    const { replies, transaction } = context.connection;
    return replies.awaitsSeveralGroups && !transaction.isRunning ? publishLater(context) : publish(context);
  };
}

/** The names that have subscribers on any node. */
function allNames(
  { subscriptions, remoteSubscriptions }: PubSubContext["server"],
  kind: SubscriptionKind,
): ReadonlySet<ByteString> {
  return new Set([...subscriptions.namesOfKind(kind), ...remoteSubscriptions.names(kind)]);
}

function channels(kind: "channel" | "shard"): (context: PubSubContext) => void | Steps {
  return ({ args, reply, server }) => {
    if (args.count > 3) return reply.error(wrongSubcommandWords("PUBSUB", args.string(1)));
    const glob = args.count === 3 ? patternOf(args, 2) : undefined;
    if (typeof glob === "string") return reply.error(glob);
    const names = [...allNames(server, kind)];
    // A name of a kilobyte counts as much as a further one.
    const weight = names.reduce((sum, { length }) => sum + 1 + length / 1024, 0);
    return atOnceIfFew(weight, replyMatching(reply, names, glob));
  };
}

function* replyMatching(
  reply: PubSubContext["reply"],
  names: readonly ByteString[],
  glob: Glob | undefined,
): Steps {
  const pace = new Pace();
  const found: ByteString[] = [];
  for (const name of names) {
    if (glob === undefined || glob.matches(name)) found.push(name);
    if (pace.isSpentByItem(MATCHING_COST * name.length)) yield "pause";
  }
  reply.array(found.length);
  yield* eachTextInSteps(found, pace, (name) => reply.bulk(name));
}

function numpat({ reply, server }: PubSubContext): void {
  reply.integer(allNames(server, "pattern").size);
}

function counts(kind: "channel" | "shard"): (context: PubSubContext) => void | Steps {
  return (context) => {
    const { args, reply, server } = context;
    reply.array((args.count - 2) * 2);
    return eachArgument(context, 2, (at) => {
      const name = args.string(at);
      reply.bulk(name);
      reply.integer(
        server.subscriptions.of(kind, name).size + server.remoteSubscriptions.subscribersOf(kind, name),
      );
    });
  };
}

const INSPECTS = ["pubsub", "loading", "stale"] as const;

export const PUBSUB: Row<PubSubContext> = container("pubsub", [
  local("channels", -2, INSPECTS, channels("channel")),
  local("numsub", -2, INSPECTS, counts("channel")),
  local("numpat", 2, INSPECTS, numpat),
  local("shardchannels", -2, INSPECTS, channels("shard")),
  local("shardnumsub", -2, INSPECTS, counts("shard")),
]);
