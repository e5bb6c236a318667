// The entry point of a core's process. It runs one node, and takes its orders from the supervisor.
import { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { closePortsAtEnd, loadAddon } from "../../../storage/addon/index";
import { BasaltError, errorText } from "../../../base/primitives/index";
import type { ServerConfig } from "../../../base/config/index";
import { createLogger, flushLogger } from "../../../base/observability/index";
import { startServer } from "../start-server";
import type { RunningNode } from "../start-server";
import { CoreExit } from "./calls";
import type { CoreCalls, StartedCore, SupervisorCalls } from "./calls";
import { Channel } from "./channel";
import { admitCores, isSettled } from "./growth";

const POLL_MS = 20;

class Core {
  private readonly logger = createLogger("info");
  private server: RunningNode | undefined;
  private readonly supervisor: Channel<SupervisorCalls> = new Channel(process, {
    start: (config) => this.start(config),
    admitCores: async () => {
      while (this.server === undefined || !(await admitCores(this.server.node))) await sleep(POLL_MS);
    },
    settle: async ({ hasShard }) => {
      while (this.server === undefined || !isSettled(this.server.node, hasShard)) await sleep(POLL_MS);
    },
    adopt: (name, handle) => {
      // The process had no file descriptor left for it.
      if (handle === undefined) return;
      const { port, server: listener } = this.server!.listeners.get(name)!;
      if (listener === undefined) {
        loadAddon().system.handOver(port, handle.fd);
        return handle.close();
      }
      const isRedis = name.startsWith("redis");
      const options: object = { handle, allowHalfOpen: isRedis, pauseOnCreate: !isRedis };
      listener.emit("connection", new Socket(options));
    },
    answer: (question) => {
      const { node, metrics } = this.server!;
      if (question.kind === "redis") return [node.redis.answer(question)];
      return question.kind === "metrics" ? metrics?.text() : (node.whyNotReady() ?? "");
    },
    isReady: async () => (await this.server?.controls.isReady()) === true,
    leads: async (key) => (await this.server?.controls.leads(key)) === true,
    reset: () => this.server!.controls.reset(),
    drain: () => this.server!.drain(),
    stop: () => void this.server!.stop().then(() => this.exit(CoreExit.stopped), this.fail),
  } satisfies CoreCalls);

  watchProcess(): void {
    // If the supervisor has died before this line, the channel is closed, and nothing keeps the process alive.
    loadAddon().system.dieWithParent();
    closePortsAtEnd();
    // A supervisor that has closed its sockets may be unable to end, because its disk is frozen.
    process.on("disconnect", () => process.kill(process.pid, "SIGALRM"));
    // Terminals and service managers signal all processes. The supervisor decides about the order.
    process.on("SIGTERM", this.requestStop).on("SIGINT", this.requestStop);
    process.on("uncaughtException", (error) => {
      this.logger.fatal({ err: error }, "unexpected error");
      // A broken invariant allows no further turn, so this does not wait for the answer.
      this.supervisor.call("failing", errorText(error)).catch(() => undefined);
      process.exit(CoreExit.failed);
    });
  }

  private async start(config: ServerConfig): Promise<StartedCore> {
    this.logger.level = config.logLevel;
    try {
      this.server = await startServer(config, this.logger, undefined, (question) =>
        this.supervisor.call("askAll", question),
      );
    } catch (error) {
      return this.fail(error);
    }
    void this.server.failed.then(this.fail);
    void this.server.stopRequested.then(this.requestStop);
    const { ports, consoleUrl, node } = this.server;
    this.logger.info(
      { node: config.nodeId, pid: process.pid, redisPort: ports["redis"] },
      "a core has started",
    );
    const { start: how } = node.options.disk;
    return {
      ports,
      consoleUrl,
      isPrivate: node.options.config.peerHost !== undefined,
      isFounding: how.kind === "founding",
      isAlone: how.kind === "member" && how.isAlone,
    };
  }

  private readonly requestStop = (): void => {
    void this.supervisor.call("requestStop");
  };

  private readonly fail = async (error: unknown): Promise<never> => {
    if (!(error instanceof BasaltError)) this.logger.fatal({ err: error }, "unexpected error");
    await this.supervisor.call("failing", errorText(error));
    const code = error instanceof BasaltError ? error.code : undefined;
    if (code === "START_STOPPED") return this.exit(CoreExit.stopped);
    return this.exit(code === "NODE_REMOVED" ? CoreExit.removed : CoreExit.failed);
  };

  private async exit(code: number): Promise<never> {
    await flushLogger(this.logger);
    process.exit(code);
  }
}

new Core().watchProcess();
