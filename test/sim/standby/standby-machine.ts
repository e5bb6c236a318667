// A machine that runs `basalt standby`, as src/server/process/standby does: it builds a directory, starts a node on it, builds another one beside it, and
// starts again. A supervisor starts it after a crash.
import { existingWindow, latestOf } from "../../../src/storage/archive-files/index";
import type { ArchiveFiles, ArchiveWindow } from "../../../src/storage/archive-files/index";
import { BasaltError } from "../../../src/base/primitives/index";
import type { Scheduler, SeededRandom } from "../../../src/base/primitives/index";
import { readStandbyRole } from "../../../src/cluster/control/index";
import { StandbyState } from "../../../src/database/kv/index";
import type { FullNode } from "../../../src/server/protocol-wiring/index";
import { buildStandby, standbyOf } from "../../../src/server/standby/index";
import type { Standby } from "../../../src/server/standby/index";
import type { StandbyLimits } from "../../../src/server/standby/standby-limits";
import { LoneMachine } from "../archives/lone-machine";
import type { Agenda } from "../cluster/agenda";
import type { ProcessLife } from "../cluster/nodes/process-life";
import type { MemoryDisk } from "../storage/memory-disk";

export interface StandbySurroundings {
  readonly agenda: Agenda;
  readonly limits: StandbyLimits;
  readonly filesFor: (life: Scheduler) => ArchiveFiles;
  /** The standby of a new process has not started yet. */
  readonly assembled: (standby: Standby, node: FullNode) => void;
  readonly note: (event: "build" | "rebuild" | "new directory" | "promotion") => void;
}

const RETRY_MS = 100;

export class StandbyMachine {
  readonly lone: LoneMachine;
  /** For the next start. */
  delayMs = 0;
  /** Set while clients can connect. A node without a standby is promoted. */
  running: { readonly node: FullNode; readonly life: ProcessLife; readonly standby?: Standby } | undefined;
  /** The machine has no power. */
  isDown = true;
  /** No promotion has been decided. */
  isFollower = true;
  private hasData: boolean;
  private builder: LoneMachine | undefined;
  private complete: MemoryDisk | undefined;
  private readonly hotRowsBytes: number;

  constructor(
    private readonly surroundings: StandbySurroundings,
    private readonly random: SeededRandom,
    disk?: MemoryDisk,
  ) {
    this.lone = new LoneMachine(surroundings.agenda, random.fork(), disk);
    this.lone.inMemory = random.pick([1, 0.9, 0.3]);
    this.hotRowsBytes = random.pick([0, 1 << 20]);
    this.hasData = disk !== undefined;
  }

  /** A start would use this directory. */
  get disk(): MemoryDisk | undefined {
    return this.complete ?? (this.hasData ? this.lone.disk : undefined);
  }

  start(): void {
    this.isDown = false;
    this.surroundings.agenda.begin(async () => {
      if (this.disk === undefined) await this.buildFirst();
      await this.startNode();
    });
  }

  crash(): void {
    this.isDown = true;
    this.builder?.losePower();
    this.running = undefined;
    this.builder = undefined;
    this.lone.end(this.random.pick(["kill", "powerLoss"]));
  }

  /** Runs `work` in the process. Resolves with undefined if there is none, or if it ends first. */
  ask<T>(work: (running: NonNullable<StandbyMachine["running"]>) => Promise<T>): Promise<T | undefined> {
    const { running } = this;
    return new Promise((resolve) => {
      if (running === undefined) return resolve(undefined);
      running.life.whenDead(() => resolve(undefined));
      const serve = async (): Promise<void> =>
        resolve(this.running === running ? await work(running) : undefined);
      running.life.post(0, () => this.surroundings.agenda.begin(serve), "clients");
    });
  }

  private async buildFirst(): Promise<void> {
    const { life } = this.lone.open();
    while (this.complete === undefined) {
      await new Promise<void>((resolve) => life.after(RETRY_MS, resolve));
      try {
        const files = this.surroundings.filesFor(life);
        const { window } = await existingWindow(files);
        if (latestOf(window) === undefined) continue;
        this.surroundings.note("build");
        const limitMs = this.delayMs === 0 ? Infinity : this.lone.clock.wallMs() - this.delayMs;
        await this.build(files, window, limitMs, () => true);
      } catch (error) {
        // The real process exits, and is started again.
        if (!(error instanceof BasaltError)) throw error;
      }
    }
    this.lone.end("kill");
  }

  private async build(
    files: ArchiveFiles,
    window: ArchiveWindow,
    limitMs: number,
    isWanted: () => boolean,
  ): Promise<void> {
    const builder = new LoneMachine(this.surroundings.agenda, this.random.fork());
    this.builder = builder;
    const { storage } = builder.open();
    const read = (): void => {
      if (!isWanted()) throw new BasaltError("STANDBY_STOPPED", "The build is not wanted any more.");
    };
    try {
      await buildStandby({ files, window, limitMs, storage, read }).finally(() => storage.close());
      read();
      this.complete = builder.disk;
    } finally {
      builder.end("kill");
    }
  }

  private async startNode(): Promise<void> {
    const { lone, surroundings, hotRowsBytes, delayMs } = this;
    if (this.complete !== undefined) surroundings.note("new directory");
    [lone.disk, this.complete, this.hasData] = [this.disk!, undefined, true];
    const basis = lone.open();
    const { life } = basis;
    const state = readStandbyRole(basis.storage)!.phase === "promoted" ? undefined : new StandbyState();
    const node = await lone.start({ standby: state, hotRowsBytes }, basis);
    surroundings.agenda.begin(async () => Promise.reject(await node.failed));
    if (state === undefined) {
      this.running = { node, life };
      return;
    }
    const files = surroundings.filesFor(life);
    const restart = async (finish?: () => Promise<void>): Promise<void> => {
      this.isFollower &&= finish === undefined;
      if (finish !== undefined) surroundings.note("promotion");
      await new Promise<void>((resolve) => life.after(1, resolve));
      this.running = undefined;
      await node.redis.drain();
      await finish?.();
      await standby.stop();
      await node.stop();
      this.builder?.losePower();
      lone.end("kill");
      await this.startNode();
    };
    const standby: Standby = standbyOf(
      node,
      {
        files,
        delayMs,
        rebuild: (...build) => {
          surroundings.note("rebuild");
          return this.build(files, ...build);
        },
        restart: (finish) => surroundings.agenda.begin(() => restart(finish)),
      },
      surroundings.limits,
    );
    surroundings.assembled(standby, node);
    await standby.start();
    this.running = { node, life, standby };
  }
}
