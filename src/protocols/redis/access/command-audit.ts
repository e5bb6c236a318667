// Records the commands that change users, settings, leaders or whole databases. The client's own node does this, because only it knows the client.
//
// A wrong word may be a misplaced password, and errors repeat such words. So a refusal is recorded with its code alone.
import { textOfUtf8 } from "../../../database/access/index";
import type { AuditEvent } from "../../../database/access/index";
import { Confirmation } from "../../../database/facade/index";
import type { ReleaseSource } from "../../../database/kv/index";
import { ReplyError, ReplyParser } from "../../../formats/resp/index";
import type { Arguments, Reply } from "../../../formats/resp/index";
import type { Command } from "../table/command";
import type { ClientWith } from "../table/context";
import type { Client } from "../path/client";

type ScriptClient = ClientWith<"peer" | "user", "access" | "database">;
type Described = Pick<AuditEvent, "action" | "resourceId" | "detail">;

const ACTIONS: Readonly<Record<string, string>> = {
  "acl|setuser": "user.set",
  "acl|deluser": "user.delete",
  "acl|load": "user.load",
  "acl|save": "user.save",
  "config|set": "config.set",
  "ft.config|set": "config.set",
  "config|rewrite": "config.rewrite",
  "config|resetstat": "config.resetstat",
  flushall: "database.flush_all",
  flushdb: "database.flush",
  swapdb: "database.swap",
  failover: "shard.promote",
  "cluster|failover": "shard.promote",
  "sentinel|failover": "shard.promote",
};
const SECRET_PARAMETER = /pass|auth|secret/;
const MAX_WORDS = 64;

/** The audited commands of each client's open transaction, by their place in it. */
const queuedOf = new WeakMap<Client, Map<number, Described>>();

/** "127.0.0.1:6379" and "[::1]:6379" without the port. */
export function ipOf({ peer }: Pick<ScriptClient, "peer">): string {
  return peer.remoteAddress.replace(/:\d+$/, "").replace(/^\[|\]$/g, "");
}

export function auditRefused(client: Client, command: Command, error: string): void {
  if (command.name in ACTIONS) record(client, describe(client, command, client.args), error);
  else if (command.name === "exec") auditExec(client, new ReplyError(error));
}

export function auditQueued(client: Client, command: Command): void {
  if (!(command.name in ACTIONS)) return;
  const queued = queuedOf.get(client) ?? new Map<number, Described>();
  const { args, server, transaction } = client;
  const database = server.settings.clusterMode ? 0 : (transaction.selected ?? client.database);
  queued.set(transaction.queued.length - 1, describe({ server, database }, command, args));
  queuedOf.set(client, queued);
}

/** Returns the function that records a command of a script. Only the node that runs the script sees its commands. */
export function scriptAudit(client: ScriptClient, command: Command): () => void {
  const { access } = client.server;
  const described = describe(client, command, client.args);
  // Another node does not name a user who may do everything.
  const user = access.users.get(client.user.name) === client.user ? textOfUtf8(client.user.name) : "";
  const event = { ...described, detail: "in a script", user, via: "redis", ip: ipOf(client) } as const;
  return () => {
    if (access.audit?.enter(event) === true) access.audit.whenDurable(() => undefined);
  };
}

/**
 * The reply begins at `replyAt`, which is negative if a part of it has left already. Returns a source for a gate before the reply, with the one
 * sequence 1. It is released when the entry is durable.
 */
export function auditAnswered(client: Client, command: Command, replyAt: number): ReleaseSource | undefined {
  if (command.name === "multi" && client.transaction.queued.length === 0) queuedOf.delete(client);
  if (!(command.name in ACTIONS) && !(command.name === "exec" && queuedOf.has(client))) return undefined;
  const parser = new ReplyParser();
  if (replyAt >= 0) parser.push(Buffer.from(client.reply.written.subarray(replyAt)));
  const reply = parser.next();
  const isChange =
    command.name === "exec"
      ? auditExec(client, reply)
      : record(client, describe(client, command, client.args), errorIn(reply));
  if (!isChange) return undefined;
  const stored = new Confirmation();
  client.server.access.audit?.whenDurable(() => stored.release());
  return stored;
}

function auditExec(client: Client, reply: Reply | undefined): boolean {
  const queued = [...(queuedOf.get(client) ?? [])];
  queuedOf.delete(client);
  const changes = queued.filter(([at, described]) => {
    const own = Array.isArray(reply) ? reply[at] : reply;
    return record(client, described, reply === null ? "EXECABORT" : errorIn(own));
  });
  return changes.length > 0;
}

function errorIn(reply: Reply | undefined): string | undefined {
  return reply instanceof ReplyError ? reply.message : undefined;
}

/** Returns true if the entry records a change. */
function record(client: Client, described: Described, error: string | undefined): boolean {
  const { audit } = client.server.access;
  if (audit === undefined) return false;
  const code = error?.split(" ", 1)[0];
  const isStranger = code === "NOAUTH";
  return audit.enter({
    ...described,
    ...(code !== undefined && { detail: "" }),
    user: isStranger ? "" : textOfUtf8(client.user.name),
    via: "redis",
    ip: ipOf(client),
    error: code,
    mayHaveRun: code === "UNKNOWN",
    isStranger,
  });
}

function describe(
  { server, database }: Pick<ScriptClient, "server" | "database">,
  { name }: Command,
  args: Arguments,
): Described {
  const action = ACTIONS[name]!;
  if (name === "flushall") return { action };
  if (name === "flushdb") return { action, resourceId: String(database) };
  if (name === "swapdb")
    return { action, resourceId: args.count === 3 ? `${args.safeInteger(1)} ${args.safeInteger(2)}` : "" };
  const count = Math.max(0, Math.min(args.count - 2, MAX_WORDS));
  const words = Array.from({ length: count }, (_, at) => textOfUtf8(args.string(at + 2).slice(0, 1024)));
  if (name === "acl|setuser") {
    const rules = words.slice(1).map((rule) => (/^[><#!]/.test(rule) ? `${rule[0]}(password)` : rule));
    return { action, resourceId: words[0], detail: rules.join(" ") };
  }
  if (action === "shard.promote") return { action, detail: name.replace("|", " ").toUpperCase() };
  if (name !== "config|set") return { action, resourceId: words.join(" ") };
  const pairs = words.flatMap((word, at) => {
    const known = at % 2 === 0 ? server.database.parameters.find(word)?.name : undefined;
    return known === undefined ? [] : [[known, SECRET_PARAMETER.test(known) ? "(secret)" : words[at + 1]]];
  });
  const resourceId = pairs.map(([parameter]) => parameter).join(" ");
  return { action, resourceId, detail: pairs.map((pair) => pair.join("=")).join(" ") };
}
