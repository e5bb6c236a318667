// Runs `basalt standby`. The process outlives its node, which starts again after a promotion, and when a new directory is complete.
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { archiveOpener, existingWindow, latestOf } from "../../../storage/archive-files/index";
import type { ArchiveFiles, ArchivePlace, ArchiveWindow } from "../../../storage/archive-files/index";
import { BasaltError } from "../../../base/primitives/index";
import { DEFAULT_ADMIN_PORT, badOption } from "../../../base/config/index";
import type { ServerConfig } from "../../../base/config/index";
import type { Logger } from "../../../base/observability/index";
import { standbyOf } from "../../standby/index";
import type { Standby } from "../../standby/index";
import { startServer } from "../start-server";
import type { RunningNode, RunningServer } from "../start-server";
import { StandbyFolder } from "./standby-folder";

export interface StandbySource {
  readonly place: ArchivePlace;
  readonly delayMs: number;
}

const WINDOW_POLL_MS = 500;
/** The caller of a promotion gets its answer first. */
const ANSWER_MS = 50;

/** `interrupted` ends the first build, which may take hours. */
export async function startStandby(
  config: ServerConfig,
  source: StandbySource,
  logger: Logger,
  interrupted: AbortSignal,
): Promise<RunningServer> {
  if (config.cluster !== undefined || config.join !== undefined || config.cores !== 1)
    throw badOption(
      "A standby is one node on one core. Start it without --cluster, --join and --cores. It can grow after its promotion.",
    );
  const files = await archiveOpener(resolve(config.dataDir))(source.place);
  const server = new StandbyServer(
    { ...config, adminPort: config.adminPort ?? DEFAULT_ADMIN_PORT },
    files,
    source.delayMs,
    logger,
  );
  try {
    await server.start(interrupted);
    return server;
  } catch (error) {
    files.close();
    throw error;
  }
}

class StandbyServer implements RunningServer {
  private fail!: (error: Error) => void;
  private requestStop!: () => void;
  readonly failed = new Promise<Error>((done) => {
    this.fail = done;
  });
  readonly stopRequested = new Promise<void>((done) => {
    this.requestStop = done;
  });
  private readonly folder: StandbyFolder;
  private running!: RunningNode;
  private standby: Standby | undefined;
  private building: Promise<unknown> = Promise.resolve();
  /** Ends with the latest start of the node. */
  private starting: Promise<void> = Promise.resolve();
  private isStopping = false;

  constructor(
    private config: ServerConfig,
    private readonly files: ArchiveFiles,
    private readonly delayMs: number,
    private readonly logger: Logger,
  ) {
    this.folder = new StandbyFolder(config, logger);
  }

  get ports(): RunningServer["ports"] {
    return this.running.ports;
  }

  get consoleUrl(): string | undefined {
    return this.running.consoleUrl;
  }

  async start(interrupted: AbortSignal): Promise<void> {
    const { files, folder, delayMs } = this;
    if (!folder.hasData) {
      const window = await this.firstWindow(interrupted);
      const limitMs = delayMs === 0 ? Infinity : Date.now() - delayMs;
      await folder.build({ files, window, limitMs, isWanted: () => !interrupted.aborted });
    }
    this.starting = this.startNode();
    await this.starting;
    // Ports that the system has chosen stay the same.
    const chosen = Object.entries(this.ports).map(([name, port]) => [`${name}Port`, port] as const);
    this.config = { ...this.config, ...Object.fromEntries(chosen) };
  }

  async stop(): Promise<void> {
    this.isStopping = true;
    await this.starting;
    this.files.close();
    await this.running.stop();
    await this.building;
  }

  /** A new archive has no moment until its bases are written. */
  private async firstWindow(interrupted: AbortSignal): Promise<ArchiveWindow> {
    for (let isFirst = true; !interrupted.aborted; isFirst = false) {
      const { window } = await existingWindow(this.files);
      if (latestOf(window) !== undefined) return window;
      if (isFirst) this.logger.info("the standby waits until the archive has its first moment");
      await sleep(WINDOW_POLL_MS);
    }
    throw new BasaltError("START_STOPPED", "The standby was stopped before it had its data.");
  }

  private async startNode(): Promise<void> {
    const { config, files, delayMs, folder, logger } = this;
    folder.install();
    this.standby = undefined;
    this.running = await startServer(config, logger, undefined, undefined, undefined, (node) => {
      this.standby = standbyOf(node, {
        files,
        delayMs,
        rebuild: (window, limitMs, isWanted) => {
          const built = folder.build({ files, window, limitMs, isWanted });
          // The standby reports a failure.
          this.building = built.catch(() => undefined);
          return built;
        },
        restart: (finish) => {
          this.starting = this.starting.then(() => this.restart(finish)).catch(this.fail);
        },
      });
      return this.standby;
    });
    void this.running.failed.then(this.fail);
    void this.running.stopRequested.then(this.requestStop);
    if (this.standby !== undefined && config.adminPort === "off")
      logger.warn(
        "without --admin-port, this standby cannot be promoted. Its gRPC port opens only afterwards",
      );
    if (this.standby !== undefined) return;
    files.close();
    logger.info("this node was a standby, and runs as a primary. You can also start it with: basalt serve");
  }

  private async restart(finish: (() => Promise<void>) | undefined): Promise<void> {
    await sleep(ANSWER_MS);
    if (this.isStopping) return;
    await this.running.drain();
    await finish?.();
    await this.running.stop();
    await this.startNode();
  }
}
