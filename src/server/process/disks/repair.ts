// Replaces damaged files by the copies on other nodes. cluster/control/repair/README.md explains the stages, and why no vote is forgotten.
import { asBasaltError, loadAddon } from "../../../storage/addon/index";
import { BasaltError, IDLE_POLL_MS, errorText, nextPoll } from "../../../base/primitives/index";
import type { Clock, Scheduler } from "../../../base/primitives/index";
import { askForRelease } from "../../../cluster/control/index";
import type {
  Damage,
  Introduce,
  MemberRecord,
  ReleaseAnswer,
  RepairStage,
  WhileWaiting,
} from "../../../cluster/control/index";
import type { ServerConfig } from "../../../base/config/index";
import type { DamageState, Node } from "../../assembly/index";
import type { Logger } from "../../../base/observability/index";
import { isDamage } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { MemberDirectory } from "./member-directory";
import { ProcessRestart } from "./process-restart";

export interface RepairOptions {
  readonly config: Pick<ServerConfig, "dataDir" | "nodeId" | "core">;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly loadIntroduce: () => Promise<Introduce>;
  readonly whileWaiting: WhileWaiting;
}

const POLL_MS = 1000;
/** A node that the cluster needs runs on its damaged files. Each time that they stop it, it waits twice as long before. */
const FIRST_WAIT_MS = 2000;
const LONGEST_WAIT_MS = 60_000;
const KEPT_FILES = "The node keeps its files as they are.";
const RELEASE_WAITS = "Files are damaged. This node waits until its cluster releases it for a repair.";
const RESTORE = "restore a backup (basalt restore) or a checkpoint";

export class Repair {
  private readonly directory: MemberDirectory;
  private readonly restart = new ProcessRestart();
  private record: MemberRecord | undefined;
  /** Damage that no other node can repair. */
  private lasting: string | undefined;
  /** Why the cluster has not released this node. */
  private refusal: string | undefined;
  private isOpening = true;
  private isFollowing = true;
  private hasStopped = false;
  /** As of the last poll. */
  private wasComplete = false;
  private isUnwritable = false;
  private cancel: (() => void) | undefined;

  constructor(private readonly options: RepairOptions) {
    this.directory = new MemberDirectory(options.config.dataDir);
  }

  /** undefined while the files are whole. */
  get state(): DamageState | undefined {
    if (this.lasting !== undefined || (this.mayAsk && this.refusal !== undefined)) return "unrepairable";
    return this.stage === undefined ? undefined : "repairing";
  }

  /** For the log. */
  private get whyDamaged(): string | undefined {
    const damage = this.record?.damage;
    if (damage === undefined || !this.mayAsk) return this.lasting;
    if (this.refusal === undefined)
      return `${damage.reason} This node is about to copy its data from the other nodes.`;
    return `${damage.reason} It cannot be repaired yet: ${this.refusal} Start all other nodes. If a shard has no other copy, ${RESTORE}.`;
  }

  /** For `clusterStart`, once the directory was emptied. */
  get returnsTo(): readonly string[] | undefined {
    return this.stage === "joining" ? this.record!.addresses : undefined;
  }

  watchSignals(): void {
    this.restart.watchSignals();
  }

  /** Whether a signal has come since `watchSignals`. */
  readonly isStopping = (): boolean => this.restart.isStopping;

  /** Opens the storage. If it is damaged, this waits until the cluster has released the node, and opens an empty one. */
  async open(openStorage: () => Storage): Promise<Storage> {
    const record = this.directory.read();
    this.record = record?.node === this.options.config.nodeId ? record : undefined;
    if (this.record?.damage !== undefined) this.restart.watchSignals();
    if (this.stage === "released") await this.emptyIf(() => Promise.resolve(true));
    const storage = await this.openOrReplace(openStorage);
    this.isOpening = false;
    return storage;
  }

  private get stage(): RepairStage | undefined {
    return this.record?.damage?.stage;
  }

  private get mayAsk(): boolean {
    return this.stage === "found" || this.stage === "asked";
  }

  private async openOrReplace(openStorage: () => Storage): Promise<Storage> {
    let storage: Storage | undefined;
    try {
      storage = openStorage();
    } catch (error) {
      if (!isDamage(error) || !this.note(error.message, 1)) throw error;
    }
    if (storage !== undefined) {
      // The operator has put other files here.
      if (this.stage !== "joining" && storage.incarnation !== this.record?.incarnation)
        this.record = undefined;
      if (!this.mayAsk || this.record?.damage?.stops === 0) return storage;
      await storage.close().catch((error: unknown) => {
        if (!isDamage(error)) throw error;
      });
    }
    await this.emptyIf(() =>
      this.options.whileWaiting(RELEASE_WAITS, () => this.awaitRelease(storage !== undefined)),
    );
    // A compaction may meet the damage at once.
    if (this.mayAsk) this.isOpening = false;
    return openStorage();
  }

  /** Returns false if the node should run on its damaged files, because the cluster needs it. */
  private async awaitRelease(canRun: boolean): Promise<boolean> {
    const { clock, scheduler, logger } = this.options;
    const { reason, stops } = this.record!.damage!;
    logger.error(
      { reason },
      "files are damaged: this node asks the others to release it, and then copies its data again",
    );
    this.restart.watchSignals();
    const waitMs = canRun ? Math.min(FIRST_WAIT_MS * 2 ** (stops - 1), LONGEST_WAIT_MS) : Infinity;
    let endMs = clock.monotonicMs() + waitMs;
    while (!this.restart.isStopping) {
      const { kind } = await this.ask(0);
      if (kind === "released") return true;
      if (kind === "leaving") endMs = clock.monotonicMs() + waitMs;
      else if (clock.monotonicMs() >= endMs) return false;
      await new Promise<void>((resolve) => void scheduler.after(POLL_MS / 4, resolve));
    }
    throw new BasaltError("START_STOPPED", `The node was stopped during a repair. ${KEPT_FILES}`);
  }

  private async ask(processNumber: number): Promise<ReleaseAnswer> {
    const introduce = await this.options.loadIntroduce();
    const willAsk = (): void => this.advance("asked");
    const answer = await askForRelease({ record: this.record!, processNumber, introduce, willAsk });
    const before = this.refusal;
    this.refusal = answer.kind === "refused" ? answer.reason : undefined;
    if (this.refusal !== undefined && this.refusal !== before)
      this.options.logger.error(`${this.whyDamaged} ${KEPT_FILES}`);
    return answer;
  }

  private empty(): void {
    const { directory } = this;
    if (this.stage !== "released") {
      directory.dropKeptLog();
      this.advance("released");
    }
    directory.empty();
    this.advance("joining");
    this.options.logger.warn(
      { keptLog: directory.keptLogPath },
      "no shard counts on the damaged files any more: this node joins again without them",
    );
  }

  // ── While the node runs ───────────────────────────────────────────────────────────────────────────────────────────

  /** Keeps the record current, and asks for the release when there is damage. */
  follow(node: Node): void {
    this.poll(node).then(
      () => {
        if (this.isFollowing)
          this.cancel = nextPoll(this.options.scheduler, () => this.follow(node), POLL_MS, IDLE_POLL_MS);
      },
      (error: Error) => node.fail(error),
    );
  }

  stopFollowing(): void {
    this.isFollowing = false;
    this.cancel?.();
  }

  /** The operator stops the node, so it must not start again. */
  stop(): void {
    this.restart.stop();
  }

  private async poll(node: Node): Promise<void> {
    const standing = node.cluster?.standing;
    if (standing === undefined || node.storageFailure !== undefined) return;
    // The main thread would wait for the disk.
    if (node.diskHealth?.isPrompt !== false) this.remember(standing.record);
    // Reports leave at the same moments as polls. Without this delay, health could miss a short repair.
    const { wasComplete } = this;
    this.wasComplete = this.stage === "joining" && standing.isComplete;
    if (wasComplete && this.wasComplete) {
      this.write({ ...this.record!, damage: undefined });
      this.options.logger.info("the repair is complete: this node has its data again");
    }
    if (!this.mayAsk) return;
    const { kind } = await this.ask(standing.processNumber);
    if (kind === "released") throw new BasaltError("NODE_REMOVED", "The cluster has released this node.");
  }

  private remember(current: MemberRecord | undefined): void {
    if (current === undefined) return;
    const record = { ...current, damage: this.record?.damage };
    if (JSON.stringify(record) === JSON.stringify({ ...this.record, damage: record.damage })) return;
    try {
      this.write(record);
      this.isUnwritable = false;
    } catch (error) {
      // The disk may be full. The next poll tries again.
      if (!this.isUnwritable) this.options.logger.warn({ err: error }, "the file `member` cannot be written");
      this.isUnwritable = true;
    }
  }

  /** The background check has found damage. The node goes on meanwhile. */
  found(reason: string): void {
    if (this.mayAsk || this.lasting !== undefined) return;
    this.options.scheduler.polls?.stir();
    if (!this.note(reason, 0))
      this.lasting = `${reason} No other node has a copy. Save what can be read (basalt export), or ${RESTORE}.`;
    this.options.logger.error(this.whyDamaged);
  }

  /** Damage has stopped the storage, or the start. The process is about to end. */
  stoppedBy({ message }: Error): void {
    if (this.isOpening || this.hasStopped) return;
    this.hasStopped = true;
    if (this.note(message, 1)) this.restart.afterFailure(this.options.config.core !== undefined);
  }

  /** Adds the next step to an error that ends the process. */
  explain<T>(error: T): T | BasaltError {
    if (!(error instanceof BasaltError)) return error;
    // Only a start can turn a first member into a node that joins.
    if (error.code === "CLUSTER_EXISTS") this.restart.afterFailure(this.options.config.core !== undefined);
    const isReleased = error.code === "NODE_REMOVED" && this.stage === "asked";
    if (!isReleased && !isDamage(error)) return error;
    this.stoppedBy(error);
    const cause = isReleased ? "The cluster has released this node, whose files are damaged." : error.message;
    const step = this.mayAsk
      ? "The node starts again, and copies its data from the other nodes."
      : `${KEPT_FILES} If it has no cluster, ${RESTORE}. Otherwise remove it (basalt raft remove ${this.options.config.nodeId}), and let it join again with an empty directory.`;
    return new BasaltError(error.code, `${cause} ${step}`, { cause: error });
  }

  /** Returns false if there is nobody to ask, or the damage cannot be written down. */
  private note(reason: string, newStops: number): boolean {
    const { record } = this;
    if (record === undefined || record.addresses.length === 0) return false;
    const earlier: Damage = this.mayAsk ? record.damage! : { stage: "found", reason, stops: 0 };
    try {
      this.write({ ...record, damage: { ...earlier, stops: earlier.stops + newStops } });
      return true;
    } catch (error) {
      this.options.logger.error(`the repair cannot begin: ${errorText(error)}`);
      return false;
    }
  }

  private advance(stage: RepairStage): void {
    this.write({ ...this.record!, damage: { ...this.record!.damage!, stage } });
  }

  private write(record: MemberRecord): void {
    this.directory.write(record);
    this.record = record;
  }

  /** Holds the lock of the directory meanwhile. */
  private async emptyIf(isReleased: () => Promise<boolean>): Promise<void> {
    const unlock = this.lock();
    try {
      if (await isReleased()) this.empty();
    } finally {
      unlock();
    }
  }

  /** Throws BasaltError DIR_IN_USE. */
  private lock(): () => void {
    try {
      return loadAddon().system.lockDirectory(this.options.config.dataDir);
    } catch (error) {
      throw asBasaltError(error);
    }
  }
}
