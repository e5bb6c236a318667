// CLIENT TRACKING, CACHING, GETREDIR and TRACKINGINFO: for clients that cache what they have read.
import type { Steps } from "../../../../database/kv/index";
import { ERR_CACHING_NO, ERR_CACHING_WITHOUT_TRACKING, ERR_CACHING_YES, ERR_SYNTAX } from "../../errors";
import type { ContextWith } from "../../table/context";
import type { RemoteChanges } from "../../tracking/remote-changes";
import type { TrackedClient } from "../../tracking/tracked-client";
import { trackingOptionsOf } from "../../tracking/tracking-options";
import { onAllCores } from "../server/all-cores";
import { setOf, writeReply } from "../nested-replies";
import type { AllCoresContext } from "../server/all-cores";
import type { TrackingConnection } from "../../tracking/tracked-client";

export type TrackingContext = AllCoresContext &
  ContextWith<never, "remoteChanges" | "tracking"> & { readonly connection: TrackingConnection };

/**
 * TRACKING ON|OFF [REDIRECT client-id] [PREFIX prefix [PREFIX prefix …]] [BCAST] [OPTIN] [OPTOUT] [NOLOOP].
 */
export function tracking(context: TrackingContext): Steps | void {
  const { args, connection, server } = context;
  const { remoteChanges } = server;
  if (remoteChanges?.areOpen === false && args.isWord(2, "ON") && !connection.transaction.isRunning)
    return afterOpening(context, remoteChanges);
  return setTracking(context);
}

function* afterOpening(context: TrackingContext, remoteChanges: RemoteChanges): Steps {
  yield (resume) => remoteChanges.whenOpen(resume);
  yield* setTracking(context) ?? [];
}

/** The connection that REDIRECT names may belong to another core. */
function setTracking(context: TrackingContext): void | Steps {
  let receiver = 0;
  trackingOptionsOf(context.args, context.connection.tracking, (id) => {
    receiver = id;
    return id !== 0;
  });
  if (receiver === 0) return applyOptions(context, false);
  return onAllCores(context, "hasClient", receiver, (found) => applyOptions(context, found.includes(true)));
}

function applyOptions({ args, connection, reply, server }: TrackingContext, hasReceiver: boolean): void {
  const options = trackingOptionsOf(args, connection.tracking, () => hasReceiver);
  if (typeof options === "string") return reply.error(options);
  if (options.isOn) server.tracking.enable(connection, options.mode, options.prefixes);
  else server.tracking.disable(connection);
  reply.ok();
}

/** CACHING YES|NO: whether the next command counts. */
export function caching({ args, connection, reply }: TrackingContext): void {
  const { tracking: client, transaction } = connection;
  if (client === undefined) return reply.error(ERR_CACHING_WITHOUT_TRACKING);
  if (args.isWord(2, "YES")) {
    if (!client.mode.optsIn) return reply.error(ERR_CACHING_YES);
  } else if (args.isWord(2, "NO")) {
    if (!client.mode.optsOut) return reply.error(ERR_CACHING_NO);
  } else return reply.error(ERR_SYNTAX);
  // Within EXEC, `Tracking.begin` has looked at the whole transaction already.
  if (!transaction.isRunning) client.hasCachingChoice = true;
  reply.ok();
}

function redirectionOf(client: TrackedClient | undefined): number {
  return client === undefined ? -1 : client.mode.redirect;
}

export function getredir({ connection, reply }: TrackingContext): void {
  reply.integer(redirectionOf(connection.tracking));
}

function flagsOf(client: TrackedClient | undefined): readonly string[] {
  if (client === undefined) return ["off"];
  const { broadcasts, optsIn, optsOut, skipsOwn } = client.mode;
  const { hasCachingChoice, isRedirectBroken } = client;
  return [
    "on",
    ...(broadcasts ? ["bcast"] : []),
    ...(optsIn ? ["optin", ...(hasCachingChoice ? ["caching-yes"] : [])] : []),
    ...(optsOut ? ["optout", ...(hasCachingChoice ? ["caching-no"] : [])] : []),
    ...(skipsOwn ? ["noloop"] : []),
    ...(isRedirectBroken ? ["broken_redirect"] : []),
  ];
}

export function trackinginfo({ connection, reply }: TrackingContext): void {
  const { tracking: client } = connection;
  const prefixes = [...(client?.prefixes ?? [])].sort();
  writeReply(reply, { flags: setOf(flagsOf(client)), redirect: redirectionOf(client), prefixes });
}
