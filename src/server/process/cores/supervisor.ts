// Runs a server with several cores: starts a process for each, replaces those that crash, and stops them together.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError, MAX_NODE_WITH_CORES } from "../../../base/primitives/index";
import type { ServerConfig } from "../../../base/config/index";
import type { Logger } from "../../../base/observability/index";
import type { NodeControls } from "../node-controls";
import { startServer } from "../start-server";
import type { RunningServer } from "../start-server";
import { CoreExit } from "./calls";
import type { Question, StartedCore } from "./calls";
import { PORTS_PER_CORE, configOfCore, coreCountOf, directoryOf } from "./core-config";
import { CoreProcess, within } from "./core-process";
import { SharedPorts } from "./shared-ports";

/** Connections stay on their core, so the first ones wait for all cores. But not longer than this. */
const START_MS = 60_000;
const DRAIN_MS = 10_000;
const STOP_MS = 60_000;
/** With this many crashes of one core within this time, the server gives up. */
const MAX_CRASHES = 5;
const CRASHES_MS = 60_000;

/** Starts a server with the cores that the configuration asks for. A single one runs in this process. */
export async function startCores(config: ServerConfig, logger: Logger): Promise<RunningServer> {
  const cores = coreCountOf(config);
  if (cores === 1) return startServer(config, logger);
  if (config.nodeId > MAX_NODE_WITH_CORES)
    throw new BasaltError("BAD_OPTION", `--cores needs a --node-id of at most ${MAX_NODE_WITH_CORES}.`);
  if (config.corePorts + PORTS_PER_CORE * cores > 2 ** 16)
    throw new BasaltError("BAD_OPTION", `--core-ports is too high for ${PORTS_PER_CORE * cores} ports.`);
  const supervisor = new Supervisor({ ...config, cores }, logger);
  // Core 1 may wait for its cluster without a limit: with --rejoin, or for a migration. Any other start gets the time to end cleanly.
  const signalled = ["SIGTERM", "SIGINT"].map(async (signal) => {
    await once(process, signal);
    if (config.rejoin !== "yes") await sleep(DRAIN_MS, undefined, { ref: false });
    return new BasaltError("START_STOPPED", "The node was stopped before it had joined.");
  });
  const started = await Promise.race([
    supervisor.start().catch((error: Error) => error),
    supervisor.failed,
    ...signalled,
  ]);
  if (!(started instanceof Error)) return started;
  await supervisor.stop();
  throw started;
}

class Supervisor {
  private reportFailure!: (error: Error) => void;
  private requestStop!: () => void;
  readonly failed = new Promise<Error>((resolve) => {
    this.reportFailure = resolve;
  });
  private readonly stopRequested = new Promise<void>((resolve) => {
    this.requestStop = resolve;
  });
  private readonly secret = randomBytes(32).toString("hex");
  private readonly ports: SharedPorts;
  /** The latest process of each core. */
  private readonly processes: CoreProcess[] = [];
  private crashes: { readonly core: number; readonly atMs: number }[] = [];
  private first: StartedCore | undefined;
  private isOpen = false;
  private failure: Error | undefined;
  private stopping: Promise<void> | undefined;

  constructor(
    private config: ServerConfig & { readonly cores: number },
    private readonly logger: Logger,
  ) {
    const takers = (): CoreProcess[] => this.processes.filter((each) => this.isOpen && each.isAnswering);
    this.ports = new SharedPorts(takers, logger);
  }

  async start(): Promise<RunningServer> {
    const { cores, dataDir } = this.config;
    const isNew = !existsSync(join(dataDir, "log"));
    this.config = { ...(await this.ports.listen(this.config)), cores };
    // The processes load their code side by side.
    for (let core = 1; core <= cores; core++) this.spawn(core);
    const first = await this.startCore(1);
    this.first = first;
    const others = this.startOthers(isNew).catch((error: Error) => this.fail(error));
    const opened = within(START_MS, others).then(() => {
      this.isOpen = true;
    });
    if (!first.isFounding) await opened;
    if (this.failure !== undefined) throw this.failure;
    const { grpc, ...withoutGrpc } = first.ports;
    return {
      ports: { ...withoutGrpc, ...(!first.isPrivate && { grpc: grpc! }), ...this.ports.numbers },
      consoleUrl: first.consoleUrl,
      controls: this.controls,
      failed: this.failed,
      stopRequested: this.stopRequested,
      stop: async () => {
        await this.stop();
        if (this.failure !== undefined) throw this.failure;
      },
    };
  }

  private get controls(): NodeControls {
    const ask = (name: "isReady" | "leads", key?: string): Promise<boolean[]> =>
      Promise.all(this.processes.map(({ channel }) => channel.call(name, key)));
    return {
      isReady: async () => this.isOpen && !(await ask("isReady")).includes(false),
      leads: async (key) => (await ask("leads", key)).includes(true),
      reset: async () => {
        const cores = this.config.clusterMode === "yes" ? this.processes : this.processes.slice(0, 1);
        for (const { channel } of cores) await channel.call("reset");
      },
    };
  }

  private async startOthers(isNew: boolean): Promise<void> {
    const { cores, dataDir } = this.config;
    const all = this.processes.map(({ core }) => core);
    if (!existsSync(directoryOf(dataDir, cores)))
      await this.onCore(1, ({ channel }) => channel.call("admitCores"));
    await Promise.all(all.slice(1).map((core) => this.startCore(core)));
    // In a cluster, the ports open without a leader, as they do with one core.
    if (!this.first!.isAlone) return;
    await Promise.allSettled(
      this.processes.map(({ channel }) => channel.call("settle", { hasShard: isNew })),
    );
  }

  /** Repeats the work with the core's next process if this one crashes. */
  private async onCore<T>(core: number, work: (process: CoreProcess) => Promise<T>): Promise<T> {
    const process = this.processes[core - 1]!;
    try {
      return await work(process);
    } catch (error) {
      if (process.channel.isOpen) throw error;
      await process.ended;
      if (this.processes[core - 1] === process) throw this.failure ?? error;
      return this.onCore(core, work);
    }
  }

  private startCore(core: number): Promise<StartedCore> {
    return this.onCore(core, (process) =>
      process.start(configOfCore(this.config, core, this.secret, this.first, process.restarts)),
    );
  }

  private spawn(core: number): void {
    const askAll = (question: Question): Promise<unknown[]> =>
      Promise.all(this.processes.map((each) => each.ask(question)));
    const restarts = (this.processes[core - 1]?.restarts ?? -1) + 1;
    const process = new CoreProcess(core, restarts, { askAll, requestStop: this.requestStop }, this.logger);
    this.processes[core - 1] = process;
    void process.ended.then((end) => this.ended(process, end));
  }

  private ended({ core, failure, hasStarted }: CoreProcess, end: number | NodeJS.Signals): void {
    const reason = failure ?? `Its process has ended (${typeof end === "number" ? "code " : ""}${end}).`;
    const error = new BasaltError("CORE_FAILED", `Core ${core}: ${reason}`);
    if (this.stopping !== undefined) {
      if (hasStarted && end !== CoreExit.stopped) this.failure ??= error;
    } else if (end === CoreExit.stopped && failure !== undefined) {
      // The signal has reached all processes, and this core was waiting for its cluster.
      this.fail(new BasaltError("START_STOPPED", failure));
    } else if (end === CoreExit.removed && core > 1) {
      const directory = directoryOf(this.config.dataDir, core);
      this.logger.warn({ core, directory }, "a core was removed from the cluster: delete its directory");
    } else if (end === CoreExit.startAgain || (typeof end === "string" && this.mayRestart(core))) {
      this.logger.error({ core, reason }, "a core has ended, and starts again");
      this.spawn(core);
      // Otherwise its first start is still to come, or repeats itself.
      if (hasStarted) this.startCore(core).catch((cause: Error) => this.fail(cause));
    } else {
      this.fail(error);
    }
  }

  private mayRestart(core: number): boolean {
    const atMs = performance.now();
    this.crashes = [...this.crashes.filter((crash) => atMs - crash.atMs < CRASHES_MS), { core, atMs }];
    return this.crashes.filter((crash) => crash.core === core).length < MAX_CRASHES;
  }

  private fail(error: Error): void {
    if (this.stopping !== undefined) return;
    this.failure = error;
    void this.stop().then(() => this.reportFailure(error));
  }

  stop(): Promise<void> {
    this.stopping ??= this.stopCores();
    return this.stopping;
  }

  /** No core stops while another one has clients, whose commands may need its shards. */
  private async stopCores(): Promise<void> {
    const { processes } = this;
    this.ports.close();
    await within(DRAIN_MS, Promise.all(processes.map((each) => each.wind("drain"))));
    for (const each of processes) void each.wind("stop");
    const ended = Promise.all(processes.map((each) => each.ended));
    await within(STOP_MS, ended);
    for (const each of processes) each.kill();
    await ended;
  }
}
