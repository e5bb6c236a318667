// The entry point of a core's process. It runs one node, and takes its orders from the supervisor.
import { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { answerForCore } from "../../adapters/redis/index";
import { loadAddon } from "../../addon/index";
import { BasaltError, errorText } from "../../base/index";
import type { ServerConfig } from "../../config/index";
import { createLogger, flushLogger } from "../../observability/index";
import { ProcessRestart } from "../disks/process-restart";
import { startServer } from "../start-server";
import type { RunningNode } from "../start-server";
import { CoreExit } from "./calls";
import type { CoreCalls, StartedCore, SupervisorCalls } from "./calls";
import { Channel } from "./channel";
import { admitCores, isSettled } from "./growth";

const POLL_MS = 20;
const logger = createLogger("info");
let server: RunningNode | undefined;

const supervisor: Channel<SupervisorCalls> = new Channel(process, {
  start,
  async admitCores() {
    while (server === undefined || !(await admitCores(server.node))) await sleep(POLL_MS);
  },
  async settle({ hasShard }) {
    while (server === undefined || !isSettled(server.node, hasShard)) await sleep(POLL_MS);
  },
  adopt(name, handle) {
    // The process had no file descriptor left for it.
    if (handle === undefined) return;
    const { port, server: listener } = server!.listeners.get(name)!;
    if (listener === undefined) {
      loadAddon().system.handOver(port, handle.fd);
      return handle.close();
    }
    const isRedis = name.startsWith("redis");
    const options = { handle, allowHalfOpen: isRedis, pauseOnCreate: !isRedis };
    listener.emit("connection", new Socket(options));
  },
  answer(question) {
    const { node, metrics } = server!;
    if (question.kind === "redis") return [answerForCore(node.redis, question)];
    return question.kind === "metrics" ? metrics?.text() : (node.whyNotReady() ?? "");
  },
  drain: () => server!.drain(),
  stop: () => void server!.stop().then(() => exit(CoreExit.stopped), fail),
} satisfies CoreCalls);

async function start(config: ServerConfig): Promise<StartedCore> {
  logger.level = config.logLevel;
  try {
    server = await startServer(config, logger, undefined, (question) => supervisor.call("askAll", question));
  } catch (error) {
    return fail(error);
  }
  void server.failed.then(fail);
  void server.stopRequested.then(requestStop);
  const { ports, consoleUrl, node } = server;
  logger.info({ node: config.nodeId, pid: process.pid, redisPort: ports["redis"] }, "a core has started");
  const { start: how } = node.options.disk;
  return {
    ...{ ports, consoleUrl },
    isPrivate: node.options.config.peerHost !== undefined,
    isFounding: how.kind === "founding",
    isAlone: how.kind === "member" && how.isAlone,
  };
}

function requestStop(): void {
  void supervisor.call("requestStop");
}

async function fail(error: unknown): Promise<never> {
  if (!(error instanceof BasaltError)) logger.fatal({ err: error }, "unexpected error");
  await supervisor.call("failing", errorText(error));
  return exit(
    error instanceof BasaltError && error.code === "NODE_REMOVED" ? CoreExit.removed : CoreExit.failed,
  );
}

async function exit(code: number): Promise<never> {
  await flushLogger(logger);
  process.exit(code);
}

// If the supervisor has died before this line, the channel is closed, and nothing keeps the process alive.
loadAddon().system.dieWithParent();
// A new program image would have no channel.
ProcessRestart.replace = (): void => void (process.exitCode = CoreExit.startAgain);
// Terminals and service managers signal all processes. The supervisor decides about the order.
process.on("SIGTERM", requestStop).on("SIGINT", requestStop);
process.on("uncaughtException", (error) => {
  logger.fatal({ err: error }, "unexpected error");
  // A broken invariant allows no further turn, so this does not wait for the answer.
  supervisor.call("failing", errorText(error)).catch(() => undefined);
  process.exit(CoreExit.failed);
});
