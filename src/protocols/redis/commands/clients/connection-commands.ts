// PING, ECHO, SELECT and MONITOR. They concern only their own connection and touch no data.
import type { ByteString } from "../../../../base/primitives/index";
import type { ContextWith } from "../../table/context";
import { wrongArity } from "../../dispatch-errors";
import { ERR_DATABASE, ERR_MONITOR_IN_MULTI, ERR_SELECT_IN_CLUSTER } from "../../errors";
import { int32Of, isDatabase } from "../integer-arguments";
import type { DataContext } from "../../table/data-context";

const PRINTABLE = /^[!-~]*$/;

/** Whether Redis accepts a text as a client's name: printable ASCII without spaces. */
export function isPrintable(text: ByteString): boolean {
  return PRINTABLE.test(text);
}

export function ping({ args, connection, reply }: ContextWith<"isSubscribed" | "protocol">): void {
  if (args.count > 2) return reply.error(wrongArity("ping"));
  if (connection.isSubscribed && connection.protocol === 2) {
    // A subscribed client with RESP2 expects nothing but messages, so the reply has the form of one.
    reply.array(2);
    reply.bulk("pong");
    if (args.count === 1) reply.bulk("");
    else reply.bulkFrom(args.buffer, args.start(1), args.end(1));
  } else if (args.count === 2) reply.bulkFrom(args.buffer, args.start(1), args.end(1));
  else reply.simple("PONG");
}

export function echo({ args, reply }: DataContext): void {
  reply.bulkFrom(args.buffer, args.start(1), args.end(1));
}

export function select({ args, reply, connection, server }: ContextWith<"seesAllShards">): void {
  const database = int32Of(args, 1);
  if (typeof database === "string") return reply.error(database);
  if (server.settings.clusterMode && database !== 0 && !connection.seesAllShards)
    return reply.error(ERR_SELECT_IN_CLUSTER);
  if (!isDatabase(database)) return reply.error(ERR_DATABASE);
  connection.database = database;
  reply.ok();
}

/** From now on, the client sees every command that runs. See src/protocols/redis/clients/monitors.ts. */
export function monitor({ connection, reply, server }: ContextWith<"isMonitor" | "push", "monitors">): void {
  if (connection.transaction.isRunning) return reply.error(ERR_MONITOR_IN_MULTI);
  connection.isMonitor = true;
  server.monitors.add(connection);
  reply.ok();
}
