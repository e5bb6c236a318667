// A node that a Node.js program has started (embedded/). It is `serve`, with the program's calls in
// place of a command line.
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { closePortsAtEnd, loadAddon } from "../storage/addon/index";
import { BasaltError, errorText } from "../base/primitives/index";
import { badOption, loadServerConfig, nearest, VERSION, serverOptions } from "../base/config/index";
import type { GivenValue, ServerConfig } from "../base/config/index";
import type { Answer, Call, NodeCalls, StartRequest, StartedNode } from "../tools/embedded/index";
import { createLogger, flushLogger } from "../base/observability/index";
import { apisUseTls, startCores } from "../server/process/index";
import type { NodeControls, RunningServer } from "../server/process/index";
import { keepFilesPrivate, protectData } from "./privacy";
import { ExitCode, REAL_PROCESS, serve } from "./serve";

const POLL_MS = 10;
const LEADS_MS = 50;
const READY_MS = 60_000;
const LOOPBACKS: Readonly<Record<string, string>> = { "0.0.0.0": "127.0.0.1", "::": "::1" };

class EmbeddedServer implements NodeCalls {
  private controls: NodeControls | undefined;

  async start({ options, defaults }: StartRequest): Promise<StartedNode> {
    loadAddon().system.dieWithParent();
    closePortsAtEnd();
    const config = loadServerConfig({
      flags: valuesOf(options),
      defaults: valuesOf(defaults),
      environment: {},
    });
    const { ports, controls } = await serveUntilExit(config);
    this.controls = controls;
    return {
      host: LOOPBACKS[config.host] ?? config.host,
      ports,
      password: config.requirepass,
      apisUseTls: apisUseTls(config),
      dataDir: resolve(config.dataDir),
    };
  }

  async untilReady(): Promise<void> {
    if (await holdsWithin(READY_MS, () => this.controls!.isReady())) return;
    throw new BasaltError("NO_LEADER", `A node has found no leader within ${READY_MS / 1000} seconds.`);
  }

  leads(key: string | undefined): Promise<boolean> {
    return holdsWithin(LEADS_MS, async () => (await this.controls?.leads(key)) === true);
  }

  reset(): Promise<void> {
    return this.controls!.reset();
  }
}

/** Resolves when the ports are open. The process ends when the server does. */
function serveUntilExit(config: ServerConfig): Promise<RunningServer> {
  const logger = createLogger(config.logLevel);
  protectData(config.dataDir, keepFilesPrivate(), logger);
  return new Promise((started, failed) => {
    const starting = startCores(config, logger);
    starting.then(started, failed);
    const options = { config, logger, version: VERSION, process: REAL_PROCESS };
    void serve({ ...options, startServer: () => starting }).then(async (code) => {
      await flushLogger(logger);
      // After a failed start, the program reads the answer, and then kills this process.
      if (code !== ExitCode.cannotStart) process.exit(code);
    });
  });
}

function valuesOf(texts: StartRequest["options"]): GivenValue[] {
  const keys = ["config", ...Object.keys(serverOptions)];
  return Object.entries(texts).map(([key, text]) => {
    if (keys.includes(key)) return { key, text, place: key };
    const guess = key === "port" ? "redisPort" : nearest(key, keys);
    throw badOption(`Unknown option ${key}${guess === undefined ? "." : `: did you mean ${guess}?`}`);
  });
}

async function holdsWithin(timeoutMs: number, condition: () => Promise<boolean>): Promise<boolean> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!(await condition())) {
    if (performance.now() >= deadlineMs) return false;
    await sleep(POLL_MS);
  }
  return true;
}

async function answerOf(server: NodeCalls, { id, name, argument }: Call): Promise<Answer> {
  try {
    return { id, result: await server[name](argument as never) };
  } catch (error) {
    return {
      id,
      error: { code: error instanceof BasaltError ? error.code : "FAILED", message: errorText(error) },
    };
  }
}

/** `started` is called when the call `start` has its answer. */
export function serveProgram(started?: () => void): void {
  // A member with damaged files replaces its process to repair them (ProcessRestart), which closes the channel.
  if (process.send === undefined) {
    REAL_PROCESS.complain("Its files are damaged. A restart repairs them.");
    process.exit(ExitCode.failed);
  }
  const server = new EmbeddedServer();
  // `dieWithParent` misses a program that has ended before that call.
  process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));
  process.on("message", (call: Call) => {
    void answerOf(server, call).then((answer) => {
      process.send!(answer);
      if (call.name === "start") started?.();
    });
  });
}
