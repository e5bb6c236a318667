// Records the commands that change users, settings or leaders. The client's own node does this, because only it knows the client.
//
// A wrong word may be a misplaced password, and errors repeat such words. So a refusal is recorded with its code alone.
import { textOfUtf8 } from "../../../access/index";
import type { AuditEvent } from "../../../access/index";
import { ReplyError, ReplyParser } from "../../../resp/index";
import type { Arguments, Reply } from "../../../resp/index";
import type { ClientContext, Command } from "../table/context";

type Described = Pick<AuditEvent, "action" | "resourceId" | "detail">;

const ACTIONS: Readonly<Record<string, string>> = {
  "acl|setuser": "user.set",
  "acl|deluser": "user.delete",
  "acl|load": "user.load",
  "acl|save": "user.save",
  "config|set": "config.set",
  "config|rewrite": "config.rewrite",
  "config|resetstat": "config.resetstat",
  failover: "shard.promote",
  "cluster|failover": "shard.promote",
  "sentinel|failover": "shard.promote",
};
const SECRET_PARAMETER = /pass|auth|secret/;
const MAX_WORDS = 64;

/** The audited commands of each client's open transaction, by their place in it. */
const queuedOf = new WeakMap<ClientContext, Map<number, Described>>();

/** "127.0.0.1:6379" and "[::1]:6379" without the port. */
export function ipOf({ socket }: Pick<ClientContext, "socket">): string {
  return socket.remoteAddress.replace(/:\d+$/, "").replace(/^\[|\]$/g, "");
}

export function auditRefused(client: ClientContext, command: Command, error: string): void {
  if (command.name in ACTIONS) record(client, describe(client, command, client.args), error);
  else if (command.name === "exec") auditExec(client, new ReplyError(error));
}

export function auditQueued(client: ClientContext, command: Command): void {
  if (!(command.name in ACTIONS)) return;
  const queued = queuedOf.get(client) ?? new Map<number, Described>();
  queued.set(client.transaction.queued.length - 1, describe(client, command, client.args));
  queuedOf.set(client, queued);
}

/** The reply begins at `replyAt`, which is negative if a part of it has left already. */
export function auditAnswered(client: ClientContext, command: Command, replyAt: number): void {
  if (command.name === "multi" && client.transaction.queued.length === 0) queuedOf.delete(client);
  if (!(command.name in ACTIONS) && !(command.name === "exec" && queuedOf.has(client))) return;
  const parser = new ReplyParser();
  if (replyAt >= 0) parser.push(Buffer.from(client.reply.written.subarray(replyAt)));
  const reply = parser.next();
  if (command.name === "exec") auditExec(client, reply);
  else record(client, describe(client, command, client.args), errorIn(reply));
}

function auditExec(client: ClientContext, reply: Reply | undefined): void {
  for (const [at, described] of queuedOf.get(client) ?? []) {
    const own = Array.isArray(reply) ? reply[at] : reply;
    record(client, described, reply === null ? "EXECABORT" : errorIn(own));
  }
  queuedOf.delete(client);
}

function errorIn(reply: Reply | undefined): string | undefined {
  return reply instanceof ReplyError ? reply.message : undefined;
}

function record(client: ClientContext, described: Described, error: string | undefined): void {
  if (client.isStandIn) return;
  const code = error?.split(" ", 1)[0];
  const isStranger = code === "NOAUTH";
  void client.server.access.audit({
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

function describe({ server }: ClientContext, { name }: Command, args: Arguments): Described {
  const action = ACTIONS[name]!;
  const count = Math.max(0, Math.min(args.count - 2, MAX_WORDS));
  const words = Array.from({ length: count }, (_, at) => textOfUtf8(args.string(at + 2).slice(0, 1024)));
  if (name === "acl|setuser") {
    const rules = words.slice(1).map((rule) => (/^[><#!]/.test(rule) ? `${rule[0]}(password)` : rule));
    return { action, resourceId: words[0], detail: rules.join(" ") };
  }
  if (action === "shard.promote") return { action, detail: name.replace("|", " ").toUpperCase() };
  if (name !== "config|set") return { action, resourceId: words.join(" ") };
  const pairs = words.flatMap((word, at) => {
    const known = at % 2 === 0 ? server.parameters.find(word)?.name : undefined;
    return known === undefined ? [] : [[known, SECRET_PARAMETER.test(known) ? "(secret)" : words[at + 1]]];
  });
  const resourceId = pairs.map(([parameter]) => parameter).join(" ");
  return { action, resourceId, detail: pairs.map((pair) => pair.join("=")).join(" ") };
}
