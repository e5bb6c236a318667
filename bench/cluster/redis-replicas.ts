// A Redis primary with two replicas, which all sync every write. It is the nearest that Redis has to a Raft group, but has no safe failover.
import { BasaltError } from "../../src/base/index";
import type { Children } from "../children";
import { Questions } from "../questions";
import { ServerProcess } from "../servers/index";
import type { ServerKind } from "../servers/index";
import { MEMBERS } from "./members";
import type { MeasuredServer } from "./running-cluster";

const ASK_EVERY_MS = 100;
const MAX_QUESTIONS = 300;
/** Replicas get their first copy at once, and are never dropped for lagging. Timeouts of 5 ms are kept. */
const SETTINGS = [
  "--repl-diskless-sync-delay",
  "0",
  "--client-output-buffer-limit",
  "replica 0 0 0",
  "--hz",
  "200",
];

/** The installed version, if it has WAITAOF. */
export function versionWithWaitAof(redis: ServerKind): string | undefined {
  const version = redis.version();
  return Number.parseFloat(version ?? "") >= 7.2 ? version : undefined;
}

/** Returns the primary first, when both replicas sync its writes. */
export async function startRedisReplicas(
  redis: ServerKind,
  dataDir: string,
  children: Children,
): Promise<MeasuredServer[]> {
  const start = (...flags: readonly string[]): Promise<MeasuredServer> => {
    const args = (port: number, dir: string): string[] => [...redis.args(port, dir), ...SETTINGS, ...flags];
    return children.started(ServerProcess.start({ ...redis, args }, dataDir, children.environment));
  };
  const primary = await start();
  const members = [primary];
  while (members.length < MEMBERS)
    members.push(await start("--replicaof", "127.0.0.1", String(primary.port)));
  const questions = await Questions.connect(primary.port);
  try {
    for (let asked = 0; asked < MAX_QUESTIONS; asked++) {
      await questions.ask("SET", "ready", "1");
      const [, replicas] = (await questions.ask(
        "WAITAOF",
        "1",
        String(MEMBERS - 1),
        String(ASK_EVERY_MS),
      )) as number[];
      if (replicas === MEMBERS - 1) return members;
    }
  } finally {
    questions.close();
  }
  throw new BasaltError("SERVER_FAILED", "The replicas of Redis do not sync.");
}

/**
 * When all clients wait, as at the end of a run, Redis can stand still for up to a second, until its replicas report by themselves.
 * That would flatter Basalt. So one more client keeps asking for more replicas than there are, which makes the primary ask for reports.
 */
export async function withoutStalls<T>(port: number, run: () => Promise<T>): Promise<T> {
  const questions = await Questions.connect(port);
  let hasEnded = false;
  const keepAsking = async (): Promise<void> => {
    while (!hasEnded) await questions.ask("WAITAOF", "0", String(MEMBERS), "5");
  };
  try {
    const [result] = await Promise.all([run().finally(() => (hasEnded = true)), keepAsking()]);
    return result;
  } finally {
    questions.close();
  }
}
