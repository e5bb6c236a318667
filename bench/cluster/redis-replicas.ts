// A Redis primary with two replicas, which all sync every write. It is the nearest that Redis has to a Raft group, but has no safe failover.
import { BasaltError } from "../../src/base/primitives/index";
import type { Rig } from "../harness/index";
import { asking, withFlags } from "../servers/index";
import type { ServerProcess } from "../servers/index";

const REPLICAS = 2;
const ASK_EVERY_MS = 100;
const MAX_QUESTIONS = 300;
/** Replicas get their first copy at once, and are never dropped for lagging. Timeouts of 5 ms are kept. */
const SETTINGS = [
  "--repl-diskless-sync-delay",
  0,
  "--client-output-buffer-limit",
  "replica 0 0 0",
  "--hz",
  200,
];

/** Returns the primary first, when both replicas sync its writes. */
export async function startRedisReplicas(rig: Rig): Promise<ServerProcess[]> {
  const redis = withFlags(rig.kinds.redis, ...SETTINGS);
  const primary = await rig.server(redis);
  const members = [primary];
  while (members.length <= REPLICAS)
    members.push(await rig.server(withFlags(redis, "--replicaof", "127.0.0.1", primary.port)));
  return asking(primary.port, async (node) => {
    for (let asked = 0; asked < MAX_QUESTIONS; asked++) {
      await node.ask("SET", "ready", "1");
      const [, replicas] = (await node.ask("WAITAOF", "1", `${REPLICAS}`, `${ASK_EVERY_MS}`)) as number[];
      if (replicas === REPLICAS) return members;
    }
    throw new BasaltError("SERVER_FAILED", "The replicas of Redis do not sync.");
  });
}

/**
 * When all clients wait, as at the end of a run, Redis can stand still for up to a second, until its replicas report by themselves.
 * That would flatter Basalt. So one more client keeps asking for more replicas than there are, which makes the primary ask for reports.
 */
export function withoutStalls<T>(port: number, run: () => Promise<T>): Promise<T> {
  return asking(port, async (node) => {
    const ended = new AbortController();
    const keepAsking = async (): Promise<void> => {
      while (!ended.signal.aborted) await node.ask("WAITAOF", "0", `${REPLICAS + 1}`, "5");
    };
    const [result] = await Promise.all([run().finally(() => ended.abort()), keepAsking()]);
    return result;
  });
}
