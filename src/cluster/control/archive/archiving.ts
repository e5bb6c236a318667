// Continuous backup on one node. It follows the setting, gives each group that it leads an archiver, and answers the other nodes.
import type { LogPoint } from "../../../storage/archive-files/index";
import { BasaltError, IDLE_POLL_MS, Periodic } from "../../../base/primitives/index";
import { jsonCodec } from "../../../database/dispatch/index";
import type { CallHandler } from "../../../database/dispatch/index";
import type { ClusterScope } from "../cluster-scope";
import { Tenure } from "../moves/tenure";
import type { Replica } from "../shards/shard-groups";
import { SETTING_ROW } from "./archive-rows";
import type { ArchiveSetting } from "./archive-rows";
import { ArchiveRun, ArchiveStatistics } from "./archive-run";
import type { ArchiveRunOptions } from "./archive-run";
import { LastWrites } from "./last-writes";
import type { StopQuestion, StopReply } from "./last-writes";
import { ShardArchiver } from "./shard-archiver";
import type { Upload } from "./shard-archiver";
import { StoppedArchive } from "./stopped-archive";
import { SwitchState } from "./switch-state";
import { WindowKeeper } from "./window-keeper";
import type { KeeperRequest, ShardReport, WindowKeeperOptions } from "./window-keeper";

export interface ArchivingOptions
  extends
    ClusterScope,
    Pick<ArchiveRunOptions, "openArchive" | "archiveLimits">,
    Pick<WindowKeeperOptions, "bans" | "failed"> {
  readonly clusterId: () => string;
  readonly diskSpace: { readonly isShort: boolean; readonly freeBytes: number | undefined };
}

/** The keeper asks a group's leader for its report. A leader asks any replica for an upload. A node that stops asks all nodes. */
type Subject = ({ readonly group: number } & (KeeperRequest | Upload)) | { readonly stop: StopQuestion };
type Question = Subject & { readonly startedMs: number };

interface Reply extends StopReply {
  readonly report?: ShardReport;
  /** The last entry of the segment, and its time. */
  readonly last?: number;
  readonly lastMs?: number;
  readonly problem?: string;
}

export const ARCHIVE_SERVICE = { name: "archive", codec: jsonCodec<Question, Reply>() };

const POLL_MS = 500;
const REPORT_TIMEOUT_MS = 2000;
const UPLOAD_TIMEOUT_MS = 60_000;

export class Archiving extends Periodic {
  readonly statistics = new ArchiveStatistics();
  readonly switchState: SwitchState;
  readonly lastWrites: LastWrites;
  readonly stopped: StoppedArchive;
  private run: ArchiveRun | undefined;
  private windowKeeper: WindowKeeper | undefined;
  private readonly archivers = new Map<number, ShardArchiver>();

  constructor(private readonly options: ArchivingOptions) {
    super(options.scheduler, POLL_MS);
    this.switchState = new SwitchState(options);
    this.stopped = new StoppedArchive(options, this.switchState);
    this.lastWrites = new LastWrites({
      ...options,
      keeper: () => {
        this.poll();
        return this.keeper;
      },
      ask: (node, stop, timeoutMs) => this.ask(node, { stop }, timeoutMs),
    });
  }

  /** As this node has applied it. undefined while the archive is off. */
  get setting(): ArchiveSetting | undefined {
    const setting = this.isStopped ? undefined : SETTING_ROW.read(this.options.storage);
    return setting?.cluster === this.options.clusterId() ? setting : undefined;
  }

  /** Only the leader of group 1 has one, and only while the archive is on. */
  get keeper(): WindowKeeper | undefined {
    return this.windowKeeper?.tenure.isOver === false ? this.windowKeeper : undefined;
  }

  override stop(): void {
    super.stop();
    this.stopped.end();
    this.endRun();
  }

  /** Starts and ends work as the setting and the leaderships demand. */
  poll(): void {
    const { options, setting } = this;
    this.idleMs = setting === undefined ? IDLE_POLL_MS : POLL_MS;
    if (setting?.startedMs !== this.run?.setting.startedMs) this.endRun();
    if (!this.isStopped) this.stopped.poll();
    if (setting === undefined) return this.dropForeignRows();
    this.run ??= new ArchiveRun(options, setting, this.statistics);
    const run = this.run;
    run.setting = setting;
    run.watchStore();
    for (const [group, { tenure }] of this.archivers) if (tenure.isOver) this.archivers.delete(group);
    const { uploadElsewhere, hasRoomForBase, reportOf } = this;
    const isHalted = (): boolean => this.isStopped;
    for (const replica of options.replicas) {
      if (!replica.evaluator.available || this.archivers.has(replica.group)) continue;
      const archiver = new ShardArchiver(
        { ...options, uploadElsewhere, hasRoomForBase, isHalted },
        run,
        replica,
      );
      this.archivers.set(replica.group, archiver);
    }
    if (options.evaluator.available && this.keeper === undefined)
      this.windowKeeper = new WindowKeeper({ ...options, reportOf, switchState: this.switchState }, run);
    this.keeper?.watch();
  }

  readonly serve: CallHandler<Question, Reply> = (question, done) => void this.answer(question).then(done);

  private endRun(): void {
    this.run?.end();
    for (const each of [this.windowKeeper, ...this.archivers.values()]) each?.tenure.end();
    this.run = undefined;
    this.archivers.clear();
  }

  /** They have come with a checkpoint. The setting would keep logs waiting for ever, and a switch the clients. */
  private dropForeignRows(): void {
    const { storage, evaluator, scheduler, clusterId } = this.options;
    if (this.isStopped || !evaluator.available || clusterId() === "") return;
    if (SETTING_ROW.read(storage) !== undefined) void SETTING_ROW.write(evaluator, undefined);
    if (!this.switchState.isForeign) return;
    const tenure = new Tenure(evaluator, scheduler);
    void tenure.settle(this.switchState.change(tenure, (before) => ({ ...before, isClosed: false })));
  }

  private readonly hasRoomForBase = (group: number): boolean => {
    const { diskSpace, reports } = this.options;
    return !diskSpace.isShort && (diskSpace.freeBytes ?? Infinity) > 2 * (reports.groupOf(group)?.bytes ?? 0);
  };

  private readonly reportOf = async (
    group: number,
    request: KeeperRequest,
  ): Promise<ShardReport | undefined> => {
    const leader = this.options.sites.find((site) => site.group === group)?.leader ?? 0;
    return (await this.ask(leader, { group, ...request }, REPORT_TIMEOUT_MS))?.report;
  };

  private readonly uploadElsewhere = async (
    { group, raft }: Replica,
    upload: Upload,
  ): Promise<LogPoint | undefined> => {
    const { voters, learners } = raft.configuration;
    for (const node of [...voters, ...learners]) {
      const reply =
        node === this.options.self
          ? undefined
          : await this.ask(node, { group, ...upload }, UPLOAD_TIMEOUT_MS);
      if (reply?.last !== undefined) return { index: reply.last, ms: reply.lastMs ?? 0 };
      // That node has the entries, so a later try may still avoid a gap.
      if (reply?.problem !== undefined) throw new BasaltError("ARCHIVE_STORE", reply.problem);
    }
    return undefined;
  };

  private async ask(node: number, about: Subject, timeoutMs: number): Promise<Reply | undefined> {
    const input = { ...about, startedMs: this.run?.setting.startedMs ?? 0 };
    const reached = await this.options.calls.ask(node, {
      service: ARCHIVE_SERVICE,
      input,
      timeoutMs,
      here: this.answer,
    });
    return typeof reached === "string" ? undefined : reached.output;
  }

  private readonly answer = async (question: Question): Promise<Reply> => {
    if ("stop" in question) return this.lastWrites.answer(question.stop);
    const { startedMs, group, keeperId } = question;
    const { run } = this;
    const replica = this.options.replicas.find((each) => each.group === group);
    if (run?.setting.startedMs !== startedMs || replica === undefined) return {};
    if (!("first" in question)) {
      run.keeperId = keeperId;
      const archiver = this.archivers.get(group);
      if (archiver?.tenure.isOver !== false) return {};
      archiver.lackingBaseMs = question.lackingBaseMs;
      archiver.hurryTo(question.wantedMs ?? 0);
      return { report: { ...archiver.state, clock: replica.evaluator.hlc.read() } };
    }
    if (replica.raft.log.firstIndex() > question.first) return {};
    const uploading = run.upload(replica, question, replica.raft.status.appliedIndex);
    const problem = await run.problemOf(uploading);
    if (problem !== "") return { problem };
    const segment = await uploading;
    return segment === undefined ? {} : { last: segment.last, lastMs: segment.lastMs };
  };
}
