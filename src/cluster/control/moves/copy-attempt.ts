// One attempt of the source's leader to hand keys over: from an empty target up to Release. README.md has the steps and their reasons.
import { assert, rarely, reached } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { notReady } from "../../../database/kv/index";
import type { Outgoing, PinnedView, GroupSession } from "../../../database/kv/index";
import type { ScanPage } from "../../../storage/engine/index";
import { Brake } from "./brake";
import { ChangeFeed } from "./change-feed";
import { ChunkSender } from "./chunk-sender";
import { Freeze } from "./freeze";
import { pagesOf } from "./key-rows";
import type { RowSource } from "./key-rows";
import { PENDING } from "./move-messages";
import type { MovePhase, Wish } from "./move-messages";
import { digestOf, pageLimits } from "./move-scope";
import type { MoveScope } from "./move-scope";
import { Interrupted } from "./tenure";

const POLL_MS = 10;
const CATCH_UP_ROUNDS = 8;
/** Writers are slowed down beyond a backlog of this many chunks: 32 MiB. */
const LARGE_BACKLOG_CHUNKS = 128;
/** A freeze that takes longer is given up. The next one may take twice as long, so that a move also ends on slow disks. */
const FIRST_FREEZE_MS = 80;
const LONGEST_FREEZE_MS = 2560;
/** Writes get this many times as long as a failed freeze has taken. */
const REST_AFTER_THAW = 4;

/** The job's latest word. */
export interface Steering {
  wish: Wish;
  bytesPerSecond: number;
}

export class CopyAttempt {
  phase: MovePhase = "precopy";
  /** What the target has to know of the group, from Release on. A long write could delay a later look. */
  facts: ByteString | undefined;
  private readonly feed: ChangeFeed;
  private readonly sender: ChunkSender;
  private readonly brake: Brake;
  private readonly name: { readonly move: number; readonly attempt: number };
  /** When the last freeze began; monotonic. */
  frozenMs = 0;
  /** The chunks before the validation. */
  private bulkChunks = Number.POSITIVE_INFINITY;
  private isClosed = false;
  /** The amount that the copy has read since its last pause. */
  private step = { beganMs: 0, bytes: 0 };

  /** Create it in the evaluation that logs the attempt, so that it sees every later change. */
  constructor(
    private readonly scope: MoveScope,
    move: number,
    private readonly outgoing: Outgoing,
    private readonly steering: Steering,
  ) {
    const { evaluator } = scope.tenure;
    const name = { move, attempt: outgoing.attempt };
    this.name = name;
    this.feed = new ChangeFeed(outgoing.keys, evaluator.databases.all());
    evaluator.leadership.onEntries = this.feed.add;
    this.brake = new Brake(scope.tenure);
    this.sender = new ChunkSender({
      get chunkBytes() {
        return pageLimits(scope, steering.bytesPerSecond).maxBytes;
      },
      beforeRetry: () => this.beforeRetry(),
      transmit: (number, { operations, count, checksum }) => {
        scope.statistics.sentBytesTotal += operations.length;
        return scope.ask(
          outgoing.target,
          "chunk",
          { ...name, number, count, checksum, isBulk: number < this.bulkChunks },
          operations,
        );
      },
      check: this.check,
    });
  }

  get bytes(): number {
    return this.sender.bytes;
  }

  /** Call it when the attempt is committed. Resolves with true when Release is committed, or with false if the rows differ. */
  async run(): Promise<boolean> {
    const { target, keys, targetKeys } = this.outgoing;
    const { ask, untilAnswered } = this.scope;
    await untilAnswered(target, () => ask(target, "begin", { ...this.name, keys, targetKeys }), this.check);
    await this.copy();
    this.phase = "deltasync";
    // The last pages count against the rate, too.
    await this.pace();
    await this.catchUp();
    if (rarely("a move begins its copy again")) throw new Interrupted();
    this.phase = "validation";
    this.bulkChunks = this.sender.chunks;
    if (!(await this.validate())) return this.confirmMismatch();
    this.phase = "cutover";
    for (
      let freezeMs = FIRST_FREEZE_MS;
      !(await this.cutOver(freezeMs));
      freezeMs = Math.min(2 * freezeMs, LONGEST_FREEZE_MS)
    ) {
      reached("a freeze ends before its cutover");
      this.scope.statistics.thawsTotal++;
      await this.idle(REST_AFTER_THAW * freezeMs);
    }
    return true;
  }

  close(): void {
    const { evaluator } = this.scope.tenure;
    this.isClosed = true;
    this.brake.release();
    if (evaluator.leadership.onEntries === this.feed.add) evaluator.leadership.onEntries = undefined;
  }

  /** The attempt ends with a cancellation, with a missed change, and when FLUSHDB or SWAPDB give the rows another meaning. */
  private get isValid(): boolean {
    const { feed, scope } = this;
    const { ownership, databases } = scope.tenure.evaluator;
    const isCurrent = !this.isClosed && !scope.tenure.isOver && ownership.row?.move === this.outgoing;
    return isCurrent && !feed.isBroken && databases.all() === feed.databases;
  }

  private readonly check = (): void => {
    if (!this.isValid) throw new Interrupted();
  };

  private async sleep(ms: number): Promise<void> {
    await this.scope.tenure.sleep(ms);
    this.check();
  }

  private async beforeRetry(): Promise<void> {
    await this.scope.beforeRetry(this.outgoing.target);
    this.check();
  }

  /** Waits, but keeps the changes flowing. */
  private async idle(ms: number): Promise<void> {
    for (let leftMs = ms; leftMs > 0; leftMs -= 10 * POLL_MS) {
      await this.sleep(Math.min(leftMs, 10 * POLL_MS));
      await this.addChanges();
    }
  }

  private async whilePaused(): Promise<void> {
    while (this.steering.wish === "pause") await this.idle(10 * POLL_MS);
  }

  private async addChanges({
    lastIndex = this.scope.tenure.evaluator.committedIndex,
    brakeAboveBytes = LARGE_BACKLOG_CHUNKS * this.scope.chunkBytes,
  } = {}): Promise<void> {
    const { feed } = this;
    for (let changes = feed.take(lastIndex); changes !== undefined; changes = feed.take(lastIndex)) {
      if (feed.backlogBytes > brakeAboveBytes) this.brake.apply();
      else this.brake.release();
      await this.sender.add(changes);
    }
  }

  /** Storage then shows every change that has been added. An older page would undo such a change. */
  private async applied(index = this.feed.takenIndex): Promise<void> {
    const { tenure } = this.scope;
    await tenure.wait((resume) => void tenure.evaluator.views.whenApplied(index, resume));
    this.check();
  }

  private async copy(): Promise<void> {
    const { scope, sender } = this;
    const { tenure, storage, group } = scope;
    // The feed lacks the entries that were committed before the attempt.
    await this.applied(tenure.evaluator.committedIndex);
    this.step.beganMs = tenure.evaluator.clock.monotonicMs();
    const source: RowSource = {
      databases: this.feed.databases,
      scan: async (lower, upper, limits) => {
        if (this.step.bytes >= scope.chunkBytes / 2) await this.pace();
        await this.whilePaused();
        await this.addChanges();
        await this.applied();
        const page = await tenure.wait<ScanPage>((resume) =>
          storage.loadScan(group, { lower, upper, ...limits }, resume),
        );
        this.step.bytes += page.keys.reduce((sum, key, at) => sum + key.length + page.values[at]!.length, 0);
        return page;
      },
    };
    for await (const page of pagesOf(
      this.outgoing.keys,
      source,
      pageLimits(scope, this.steering.bytesPerSecond),
    ))
      await sender.addPage(page);
  }

  /** Ends a step of the copy with the pause that the throttle asks for. */
  private async pace(): Promise<void> {
    const { throttle, tenure } = this.scope;
    const { bytesPerSecond } = this.steering;
    // The step includes the target's work.
    if (throttle.yields(bytesPerSecond)) await this.sender.flush();
    const slowdown = tenure.evaluator.congested ? 2 : 1;
    await this.idle(throttle.waitMs(this.step.bytes * slowdown, this.step.beganMs, bytesPerSecond));
    this.step = { beganMs: tenure.evaluator.clock.monotonicMs(), bytes: 0 };
  }

  /** Resolves when the target answers, and is at most a chunk behind. Writers may keep it further behind: then only a freeze helps. */
  private async catchUp(): Promise<void> {
    for (
      let round = 0;
      round === 0 || (this.feed.backlogBytes > this.scope.chunkBytes && round < CATCH_UP_ROUNDS);
      round++
    ) {
      await this.whilePaused();
      // The first rounds are enough unless writers keep up with the move.
      await this.addChanges(round < CATCH_UP_ROUNDS / 2 ? {} : { brakeAboveBytes: this.scope.chunkBytes });
      await this.sender.probe();
    }
  }

  /** Both sides hash their rows as of one entry of the source's log. */
  private async validate(): Promise<boolean> {
    for (;;) {
      await this.applied();
      const view = this.scope.tenure.evaluator.views.pinApplied();
      try {
        const areEqual = await this.compare(view);
        if (areEqual !== undefined) return areEqual;
      } finally {
        view.release();
      }
      await this.idle(POLL_MS);
    }
  }

  /** The target may have finished a FLUSHALL or SWAPDB that is still prepared here. That ends the attempt, and is no fault. */
  private async confirmMismatch(): Promise<false> {
    reached("the digests of a move differ");
    await this.scope.tenure.evaluateRows(() => undefined);
    this.check();
    return false;
  }

  /** undefined if the target has lost its view, or could not pin one. */
  private async compare(view: PinnedView): Promise<boolean | undefined> {
    const { scope, sender, outgoing } = this;
    const { bytesPerSecond } = this.steering;
    await this.addChanges({ lastIndex: view.index });
    await sender.flush();
    const request = { ...this.name, chunks: sender.chunks, bytesPerSecond };
    // No later chunk leaves before the target has pinned its view.
    let theirs = await scope.ask(outgoing.target, "validate", request);
    this.check();
    if (theirs === null) return undefined;
    const ours: { digest?: string | undefined; isWanted: boolean } = { isWanted: true };
    const check = (): void => {
      if (!ours.isWanted) throw new Interrupted();
    };
    const hashing = scope.tenure.settle(digestOf(scope, view, outgoing.keys, { bytesPerSecond, check }));
    void hashing.then((digest) => {
      ours.digest = digest;
    });
    try {
      while (theirs === PENDING || ours.digest === undefined) {
        await this.idle(POLL_MS);
        if (theirs === PENDING) theirs = await scope.ask(outgoing.target, "validate", request);
        if (theirs === null) return undefined;
      }
      return theirs === ours.digest;
    } finally {
      ours.isWanted = false;
      // The view must outlive its last read.
      await hashing;
    }
  }

  /** Resolves with false if the freeze has ended too early. */
  private async cutOver(freezeMs: number): Promise<boolean> {
    const { tenure, state } = this.scope;
    while (!(await tenure.evaluate((session) => state.mayRelease(session)))) await this.idle(10 * POLL_MS);
    await this.catchUp();
    this.brake.release();
    const freeze = await Freeze.begin(tenure, freezeMs);
    if (freeze === undefined) return false;
    this.frozenMs = tenure.evaluator.clock.monotonicMs();
    try {
      // Writes that were evaluated before the freeze may not be committed yet.
      if (!(await tenure.evaluate((session) => state.mayRelease(session)))) return false;
      await this.sendAllCommitted();
      return await tenure.evaluate((session) => this.release(session, freeze));
    } finally {
      freeze.thaw();
    }
  }

  /** The other members can commit an entry before this node has synced it. The feed gets it only after that. */
  private async sendAllCommitted(): Promise<void> {
    await this.applied(this.scope.tenure.evaluator.committedIndex);
    await this.addChanges({ brakeAboveBytes: Number.POSITIVE_INFINITY });
    await this.sender.flush();
  }

  private release(session: GroupSession, freeze: Freeze): boolean {
    const { evaluator, scheduler } = this.scope.tenure;
    const { ownership, keyWaits } = evaluator;
    if (
      !freeze.holds ||
      !this.isValid ||
      this.steering.wish !== "run" ||
      rarely("a cutover fails at its last step")
    )
      return false;
    assert(this.feed.backlogBytes === 0, "frozen keys do not change");
    const facts = this.scope.state.factsOf(session, this.scope.group, this.outgoing.keys);
    assert(facts !== notReady, "nothing else is locked during a freeze");
    this.facts = facts;
    const row = ownership.row!;
    const move = { ...this.outgoing, phase: "released" } as const;
    ownership.write(session, { ...row, owned: row.owned.without(move.keys), move });
    this.scope.statistics.releasesTotal++;
    // The writes that have waited find that these keys are gone. All others need not wait for the commit.
    freeze.thaw();
    scheduler.atTurnEnd("evaluate", () => keyWaits.serve());
    return true;
  }
}
