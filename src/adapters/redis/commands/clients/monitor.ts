// MONITOR: from now on, the client sees every command that runs. See src/adapters/redis/clients/monitors.ts.
import type { ContextWith } from "../../table/context";
import { ERR_MONITOR_IN_MULTI } from "../../errors";

export function monitor({ connection, reply, server }: ContextWith<"isMonitor" | "push", "monitors">): void {
  if (connection.transaction.isRunning) return reply.error(ERR_MONITOR_IN_MULTI);
  connection.isMonitor = true;
  server.monitors.add(connection);
  reply.ok();
}
