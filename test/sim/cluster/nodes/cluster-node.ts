// One node of the cluster: a disk and clocks that stay, and one process after another on them.
import { BasaltError, HIGHEST_LEVEL, assert } from "../../../../src/base/primitives/index";
import type { SeededRandom } from "../../../../src/base/primitives/index";
import type { ServerConfig } from "../../../../src/base/config/index";
import { askForRelease } from "../../../../src/cluster/control/index";
import type { Introduce, MemberRecord } from "../../../../src/cluster/control/index";
import { clusterStart } from "../../../../src/cluster/control/start/cluster-start";
import { serverConfigWith } from "../../../support/server-config";
import { SILENT, configuredLimits } from "../../node-limits";
import { MemoryDisk } from "../../storage/memory-disk";
import type { Agenda } from "../agenda";
import { ClusterProcess } from "./cluster-process";
import type { ClusterSurroundings } from "./cluster-process";
import { NodeClock } from "./node-clock";
import { hostOfNode, introduce } from "./node-links";
import { ProcessBasis } from "./process-basis";
import { ProcessLife } from "./process-life";
import type { DiskPace } from "./storage-threads";

const ASK_AGAIN_MS = 250;

export class ClusterNode {
  disk = new MemoryDisk();
  readonly clock: NodeClock;
  readonly pace: DiskPace;
  /** How late timers may be. On a busy node a leader without followers is therefore slow to notice that it is alone. */
  readonly timersLateMs: number;
  /** The highest level that the next process can run. */
  release = HIGHEST_LEVEL;
  config = serverConfigWith();
  /** The present process, also while it waits until a cluster adds it. */
  private basis: ProcessBasis | undefined;
  process: ClusterProcess | undefined;
  /** A process is about to start with the directory of a member. */
  onMember: (() => void) | undefined;
  private starts = 0;
  /** The node and its clients cannot reach each other. */
  isCutFromClients = false;

  constructor(
    readonly nodeId: number,
    options: Partial<ServerConfig>,
    private readonly random: SeededRandom,
    private readonly agenda: Agenda,
    private readonly surroundings: ClusterSurroundings,
  ) {
    this.configure(options);
    this.clock = new NodeClock(agenda, random);
    this.timersLateMs = random.pick([2, 2, 60]);
    this.pace = {
      writeMs: random.pick([0.05, 0.3]),
      syncMs: random.pick([0.3, 1, 4]),
      applyMs: random.pick([0.05, 0.5, 3]),
      loadMs: random.pick([0.1, 1]),
      slowMs: 0,
      stuck: [],
    };
  }

  /** Changes the options with which the next process starts. */
  configure(options: Partial<ServerConfig>): void {
    const { nodeId } = this;
    this.config = serverConfigWith({
      ...configuredLimits(this.surroundings.limits),
      // Unless a world says otherwise, every node keeps every group.
      replicas: 1000,
      ...options,
      nodeId,
      advertiseHost: hostOfNode(nodeId),
    });
  }

  get isUp(): boolean {
    return this.basis !== undefined;
  }

  start(): void {
    assert(!this.isUp, "a node runs one process at a time");
    this.disk.failing.clear();
    const basis = new ProcessBasis(this, this.random.fork(), this.surroundings);
    this.basis = basis;
    this.agenda.begin(() => this.enter(basis));
  }

  /** Finds out to which cluster the directory belongs, as `startServer` does. */
  private async enter(basis: ProcessBasis): Promise<void> {
    const { nodeId, clock, config, surroundings } = this;
    const { storage, level, life } = basis;
    const loadIntroduce = () =>
      Promise.resolve<Introduce>((...call) => introduce({ nodeId, life }, ...call, surroundings.links));
    const parts = { storage, level, clock, scheduler: life, logger: SILENT, loadIntroduce };
    try {
      const start = await clusterStart(config, parts);
      if (start.kind === "member") this.onMember?.();
      const random = this.random.fork();
      this.process = new ClusterProcess(this, basis, start, ++this.starts, random, surroundings);
      this.process.threads.arrange();
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      surroundings.expelled(this, error);
    }
  }

  /**
   * The node's files are damaged and do not open. A process without storage asks the others for its release, as `Repair` does. Resolves
   * when it may empty its directory.
   */
  async awaitRelease(member: MemberRecord): Promise<void> {
    const { nodeId, agenda, clock, surroundings } = this;
    const life = new ProcessLife(agenda, clock, this.random.fork(), 0, this.timersLateMs, () => undefined);
    const damage = { stage: "found", reason: "A byte has changed.", stops: 1 } as const;
    let record: MemberRecord = { ...member, damage };
    for (;;) {
      const { kind } = await askForRelease({
        record,
        processNumber: 0,
        introduce: (...call) => introduce({ nodeId, life }, ...call, surroundings.links),
        willAsk: () => {
          record = { ...member, damage: { ...damage, stage: "asked" } };
        },
      });
      if (kind === "released") return life.die();
      await new Promise<void>((resolve) => void life.after(ASK_AGAIN_MS, resolve));
    }
  }

  /** The process, or the whole machine, stops between two events. */
  crash(kind: "kill" | "powerLoss"): void {
    const { basis } = this;
    assert(basis !== undefined, "only a running process crashes");
    basis.life.die();
    basis.storage.crash(this.random, { kind });
    this.gone();
  }

  /** A clean stop, as after SIGTERM. Submitted work is finished and flushed. */
  stop(): void {
    const { process } = this;
    assert(process !== undefined, "only a running process stops");
    process.assembled.shards.stop();
    process.life.die();
    // A real process would report a failing disk by its exit code, so that is no error here. Corruption always is.
    process.storage.close().catch(() => undefined);
    const untold = process.storage["untold"];
    if (untold instanceof BasaltError && untold.code === "CORRUPT_PAYLOAD") throw untold;
    this.gone();
  }

  private gone(): void {
    const { process } = this;
    this.basis = undefined;
    this.process = undefined;
    if (process === undefined) return;
    process.lastLossStep = this.agenda.step;
    for (const link of process.links) if (!link.isClosed) link.serverDied();
  }
}
