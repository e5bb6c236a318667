// FAILOVER: a leader hands its role to another node, for all groups that it leads. `cluster/failover.ts` does the work after the reply.
import { whenCommitted } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import {
  ERR_FAILOVER_FORCE,
  ERR_FAILOVER_IN_CLUSTER_MODE,
  ERR_FAILOVER_ON_REPLICA,
  ERR_FAILOVER_RUNS,
  ERR_FAILOVER_TARGET_OFFLINE,
  ERR_FAILOVER_TARGET_UNKNOWN,
  ERR_FAILOVER_TIMEOUT,
  ERR_FAILOVER_WITHOUT_REPLICAS,
  ERR_NOT_INTEGER,
  ERR_NO_FAILOVER,
  ERR_SYNTAX,
} from "../../errors";
import type { ClusterContext } from "./cluster-context";

interface Options {
  host?: string;
  port?: number;
  timeoutMs?: number;
  isForced: boolean;
}

/** FAILOVER [TO host port [FORCE]] [ABORT] [TIMEOUT milliseconds] */
export function failover({ args, connection, reply, server }: ClusterContext): void {
  const { settings, topology } = server;
  if (settings.clusterMode) return reply.error(ERR_FAILOVER_IN_CLUSTER_MODE);
  if (args.count === 2 && args.isWord(1, "ABORT")) {
    return server.failover.abort() ? reply.ok() : reply.error(ERR_NO_FAILOVER);
  }
  const options = optionsOf(args);
  if (typeof options === "string") return reply.error(options);
  if (server.failover.state !== "no-failover") return reply.error(ERR_FAILOVER_RUNS);
  if (!server.failover.leads) return reply.error(ERR_FAILOVER_ON_REPLICA);
  const replicas = topology.others(topology.view.self);
  if (!replicas.some(({ isConnected }) => isConnected)) return reply.error(ERR_FAILOVER_WITHOUT_REPLICAS);
  const { host, port, timeoutMs, isForced } = options;
  if (isForced && (timeoutMs === undefined || host === undefined)) return reply.error(ERR_FAILOVER_FORCE);
  const target = replicas.find((member) => {
    const endpoint = topology.endpointOf(member, connection.peer);
    return endpoint.host === host && endpoint.port === port;
  });
  if (host !== undefined) {
    if (target === undefined) return reply.error(ERR_FAILOVER_TARGET_UNKNOWN);
    // A learner is still getting its data.
    if (!target.isConnected || target.role === "learner") return reply.error(ERR_FAILOVER_TARGET_OFFLINE);
  }
  const begin = (): void => server.failover.begin({ to: target?.id, timeoutMs, isForced });
  reply.ok();
  if (!connection.transaction.isRunning) return begin();
  // A transaction may be evaluated several times, and a handover would drop it.
  connection.announce((awaited) =>
    awaited === undefined ? begin() : whenCommitted(awaited, server.scheduler, begin),
  );
}

/** Returns an error if the options are wrong. */
function optionsOf(args: Arguments): Options | string {
  const options: Options = { isForced: false };
  for (let at = 1; at < args.count; at++) {
    const following = args.count - at - 1;
    if (args.isWord(at, "TIMEOUT") && following >= 1 && options.timeoutMs === undefined) {
      const timeoutMs = args.bigInteger(++at);
      if (timeoutMs === undefined) return ERR_NOT_INTEGER;
      if (timeoutMs <= 0n) return ERR_FAILOVER_TIMEOUT;
      options.timeoutMs = Number(timeoutMs);
    } else if (args.isWord(at, "TO") && following >= 2 && options.host === undefined) {
      const port = args.bigInteger(at + 2);
      if (port === undefined) return ERR_NOT_INTEGER;
      options.host = args.string(at + 1);
      options.port = Number(port);
      at += 2;
    } else if (args.isWord(at, "FORCE") && !options.isForced) options.isForced = true;
    else return ERR_SYNTAX;
  }
  return options;
}
