// Drives all Raft groups of a node. It owns their common ticker, the only path to the log thread, and the messages to
// other nodes.
//
// The work of all groups in one turn becomes one log batch, which is synced once. Only groups with work are visited. Time,
// turns and randomness are passed in, so simulations run this code unchanged. It runs on the JavaScript thread and blocks
// only to sync a small log batch that nearly all clients are waiting for.
import { assert, nodeOfReplica, replicaIdOf, timeInEra } from "../../base/primitives/index";
import type { Clock, Pacer, Scheduler } from "../../base/primitives/index";
import type { Storage, StorageListener } from "../../storage/engine/index";
import type { NodeId, RandomSource } from "../core/index";
import { DEFAULT_COMPACTION } from "./log/compaction";
import type { CompactionLimits, LogHold } from "./log/compaction";
import { encodeConfiguration } from "./configuration-record";
import type { StoredConfiguration } from "./configuration-record";
import { RaftGroup } from "./group";
import type { DiskRoom, GroupSurroundings, GroupTiming, WorkingGroup } from "./group-interfaces";
import { GroupWork } from "./group-work";
import { SilentLeaders } from "./leadership/silent-leaders";
import { SlowDisks } from "./leadership/slow-disks";
import type { DiskJudge } from "./leadership/slow-disks";
import { LogBatches } from "./log/log-batches";
import { Outbox } from "./messages/outbox";
import { NodePulses } from "./pulses/node-pulses";
import { ReadyGroups } from "./ready-groups";
import { IncomingSnapshots } from "./snapshots/incoming-snapshots";
import { SnapshotObserver } from "./snapshots/snapshot-events";
import type { SnapshotEvent, SnapshotStatistics } from "./snapshots/snapshot-events";
import { DEFAULT_SNAPSHOT_LIMITS, SendBudget } from "./snapshots/snapshot-limits";
import type { SnapshotLimits } from "./snapshots/snapshot-limits";
import type { SnapshotMessage } from "./snapshots/snapshot-message";
import { Newcomer } from "./leadership/newcomer";
import type { NewcomerRecord } from "./leadership/newcomer";
import { TICK_MS, Ticker } from "./ticker";
import { NodeTime } from "./time/node-time";
import { PeerClocks } from "./time/peer-clocks";
import { Timekeeper } from "./time/timekeeper";
import type { TimeEvent } from "./time/timekeeper";
import type { PeerBatch, PeerTransport } from "./messages/transport";

export interface NodeHostOptions {
  readonly nodeId: number;
  readonly storage: Storage;
  readonly scheduler: Scheduler;
  /** The machine's clocks. The rest of the node must use `NodeHost.time` instead. */
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly transport: PeerTransport;
  readonly compaction?: Partial<CompactionLimits>;
  /** Asked before each compaction of a group's log. */
  readonly holdOf?: (group: number) => LogHold | undefined;
  /** Snapshots are sent more slowly while it has background work rest. */
  readonly pacer?: Pacer;
  readonly snapshotLimits?: Partial<SnapshotLimits>;
  /** Hears how transfers of snapshots begin and end. */
  readonly snapshotEvent?: (event: SnapshotEvent) => void;
  /** Hears when the machine's wall clock becomes wrong or right, and when the node's time takes a large step. */
  readonly timeEvent?: (event: TimeEvent) => void;
  /** Default: every disk has room. */
  readonly diskRoom?: DiskRoom;
  /** Default: every disk is well. Call `diskStateChanged` when the state of this node changes. */
  readonly diskJudge?: DiskJudge;
  /** Payload bytes written to the log before the host requests a flush of the data, which allows compaction. */
  readonly maxLogBytes?: number;
  /**
   * Called before this thread blocks on a sync, so that collected replies can be sent first. Must not call the host.
   */
  readonly beforeWaiting?: () => void;
  /** Called once if storage fails. All groups have stopped by then. */
  readonly failed: (error: Error) => void;
}

/**
 * In ticks: the election timeout, the time between heartbeats, and how much shorter the leader's lease is than the
 * election timeout. lease.ts shows why that margin is needed. All nodes of a cluster must use the same values, because
 * a leader relies on the promises of the voters.
 */
const DEFAULT_TIMING: GroupTiming = { electionTicks: 10, heartbeatTicks: 2, leaseMarginTicks: 2 };
const DEFAULT_MAX_LOG_BYTES = 256 * 1024 * 1024;

export class NodeHost implements StorageListener {
  private readonly storage: Storage;
  private readonly groups = new Map<number, GroupWork>();
  /** Groups that are being removed. */
  private readonly leaving = new Set<number>();
  private readonly log: LogBatches;
  private readonly ready: ReadyGroups;
  /** The groups that need ticks. All others rest (`pulses/`). */
  private readonly ticking = new Set<WorkingGroup>();
  private readonly pulses: NodePulses;
  private readonly clocks: PeerClocks;
  readonly time: NodeTime;
  /** Is called when a group has another leader or term. */
  onLeaderChange: (() => void) | undefined;
  private readonly timekeeper: Timekeeper;
  private readonly outbox: Outbox;
  private readonly surroundings: GroupSurroundings;
  private readonly budget: SendBudget;
  private readonly incoming: IncomingSnapshots;
  readonly snapshotStatistics: SnapshotStatistics;
  private scheduled = false;
  private isStarted = false;
  /** True until `process` has ended. Work that arises meanwhile need not be scheduled. */
  private isProcessing = false;
  private stopped = false;
  private hasFailed = false;
  /** Whether this node is the only voter of all its groups. undefined if that has to be found out again. */
  private isAlone: boolean | undefined;
  private readonly ticker: Ticker;

  constructor(private readonly options: NodeHostOptions) {
    this.storage = options.storage;
    const { nodeId, storage, clock, scheduler, random, transport } = options;
    this.log = new LogBatches(storage, clock);
    this.ready = new ReadyGroups(this.log);
    this.clocks = new PeerClocks(nodeId, clock);
    this.time = new NodeTime(clock);
    this.outbox = new Outbox(nodeId, transport, clock, scheduler, this.clocks, this.time, options.pacer);
    const probe = (to: NodeId): void => {
      this.outbox.probe(to);
      this.wake();
    };
    const tell = (event: TimeEvent): void => options.timeEvent?.(event);
    const loggedTimes = (): number[] =>
      [...this.groups.keys()].map((id) => timeInEra(storage.readApplied(id).hlcMs));
    this.timekeeper = new Timekeeper({
      nodeId,
      time: this.time,
      peers: this.clocks,
      probe,
      loggedTimes,
      tell,
    });
    const { log } = this;
    const limits = { ...DEFAULT_SNAPSHOT_LIMITS, ...options.snapshotLimits };
    this.budget = new SendBudget((limits.bytesPerSecond * TICK_MS) / 1000, options.pacer);
    const observer = new SnapshotObserver(clock, options.snapshotEvent);
    this.snapshotStatistics = observer.statistics;
    const sendSnapshot = (to: NodeId, snapshot: SnapshotMessage): void =>
      this.outbox.sendNow(to, { snapshot });
    const groupOf = (id: number): GroupWork | undefined => this.groups.get(id);
    this.incoming = new IncomingSnapshots({ storage, clock, observer, groupOf, send: sendSnapshot });
    this.pulses = new NodePulses({
      clock,
      random,
      timing: DEFAULT_TIMING,
      groupOf: (id) => groupOf(id)?.rest,
      sender: { sendNow: (to, part) => this.outbox.sendNow(to, part), probe },
    });
    this.ticker = new Ticker({
      clock,
      scheduler,
      random,
      pulses: this.pulses,
      tick: () => this.tick(),
      skips: (ticks) => this.incoming.ageParts(ticks),
      needsTicks: () => !this.timekeeper.followDrift() || this.ticking.size > 0 || this.incoming.needsTicks,
    });
    this.surroundings = {
      nodeId,
      storage,
      clock,
      clocks: this.clocks,
      time: this.time,
      pulses: this.pulses,
      silentLeaders: new SilentLeaders(),
      slowDisks: new SlowDisks(options.diskJudge),
      random,
      timing: DEFAULT_TIMING,
      tickMs: TICK_MS,
      compaction: { ...DEFAULT_COMPACTION, ...options.compaction },
      holdOf: options.holdOf,
      snapshots: {
        limits,
        budget: this.budget,
        observer,
        takesSnapshot: (node) => options.diskRoom?.takesSnapshot(node) ?? true,
        send: sendSnapshot,
        restore: (group, snapshot, state, done) => this.incoming.restore(group, snapshot, state, done),
      },
      send: (group, message, mayWait) => this.outbox.appends.add(group, message, mayWait),
      releaseHeld: (group) => this.outbox.appends.release(group),
      probeClock: (node: NodeId) => this.outbox.probe(node),
      wake: (group) => this.wakeGroup(group),
      get logIsBusy() {
        return log.isBusy;
      },
      collects: (group) => this.ready.collects(group),
      reconfigured: () => {
        this.isAlone = undefined;
      },
      leaderChanged: () => this.onLeaderChange?.(),
      proposed: (isAwaited) => log.proposed(isAwaited),
    };
    this.storage.listen(this);
  }

  /**
   * Opens a group of this node, before or after `start`. `initialVoters` are the voters with which the group was created, even if this node
   * joins later: it learns of all changes since then from the log. They are ignored if the group is already stored.
   *
   * `isRestoring`: they take the place of the stored members. The others must never see this group.
   *
   * `generation` is that of this node's replica. It must be the same for as long as the group is stored.
   *
   * With `newcomer`, the replica is a `Newcomer`.
   */
  openGroup(
    id: number,
    initialVoters: readonly number[],
    isRestoring = false,
    generation = 0,
    newcomer?: NewcomerRecord,
  ): RaftGroup {
    const { storage } = this;
    assert(!this.groups.has(id) && !this.leaving.has(id), "a group is opened only once");
    let initial: StoredConfiguration | undefined;
    const { configuration, lastIndex } = storage.readLogState(id);
    if (configuration === undefined || isRestoring) {
      const voters = [...initialVoters].sort((one, other) => one - other);
      initial = {
        state: { voters, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
        // This skips all changes of the members in the log.
        index: isRestoring ? lastIndex : 0,
      };
      // The first log batch holds the configuration, so it is durable no later than the group's first vote or entry.
      this.log.batch.configuration(id, encodeConfiguration(initial));
    }
    const work = new GroupWork(
      id,
      replicaIdOf(this.options.nodeId, generation),
      this.surroundings,
      initial,
      newcomer && new Newcomer(newcomer),
    );
    this.groups.set(id, work);
    this.isAlone = undefined;
    this.incoming.opened(id);
    if (this.isStarted) {
      this.confirmTime();
      work.start();
      this.wakeGroup(work);
    }
    return new RaftGroup(work);
  }

  /**
   * Closes a group and deletes its log, state and rows. Its clients get errors. `done` is called when everything is gone.
   * Until then, the group cannot be opened again. If the process ends before, the next start completes the removal.
   *
   * The caller must have stopped everything else that uses the group, such as its sweeper.
   */
  removeGroup(id: number, done: () => void): void {
    assert(!this.isProcessing, "a group is not removed during its own work");
    assert(!this.leaving.has(id), "a group is removed only once");
    this.leaving.add(id);
    const remove = (): void => {
      // Storage waits only for writes that were submitted.
      this.log.submit();
      this.storage.removeGroup(id, () => {
        this.leaving.delete(id);
        done();
      });
    };
    const group = this.groups.get(id);
    if (group === undefined) return remove();
    group.close();
    this.groups.delete(id);
    this.ready.remove(group);
    this.ticking.delete(group);
    this.incoming.closed(id);
    this.isAlone = undefined;
    group.restoreWork.whenIdle(remove);
  }

  /** Starts the ticker. A node that is a group's only voter becomes its leader at once. */
  start(): void {
    this.isStarted = true;
    this.confirmTime();
    for (const group of this.groups.values()) {
      group.start();
      this.wakeGroup(group);
    }
    this.ticker.start();
  }

  /** The machine's wall clock minus the node's time. 0 while they agree. */
  get clockErrorMs(): number {
    return this.timekeeper.clockErrorMs;
  }

  /** This node's disk has become slow or well. Resting groups would not notice. */
  diskStateChanged(): void {
    for (const group of this.groups.values()) this.ticking.add(group);
  }

  stop(): void {
    this.stopped = true;
    this.ticker.stop();
    this.outbox.appends.end();
    this.incoming.end();
  }

  // ── Called for other nodes ─────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Handles a message batch from another node and takes ownership of its messages. Messages for other nodes are
   * dropped.
   */
  receive(batch: PeerBatch): void {
    const { nodeId } = this.options;
    if (this.stopped || batch.to !== nodeId || batch.from === nodeId) return;
    this.clocks.received(batch);
    this.pulses.heard(batch.from);
    if (batch.snapshot !== undefined) return this.receiveSnapshot(batch.from, batch.snapshot);
    // An echo of the time 0 would look like a probe, and would be answered in turn.
    if (batch.messages.length === 0 && batch.echoMs === 0 && batch.sentMs !== 0) {
      this.outbox.answerProbe(batch.from);
      this.wake();
    }
    for (const { group, message } of batch.messages) {
      if (nodeOfReplica(message.from) !== batch.from) continue;
      if (message.entries.length === 0 || this.options.diskRoom?.takesEntries(group) !== false)
        this.groups.get(group)?.step(message);
    }
    if (batch.pulseAnswer !== undefined) this.pulses.answered(batch.from, batch.pulseAnswer);
    if (batch.pulse !== undefined) {
      this.pulses.received(batch.from, batch.pulse, batch.sentMs);
      this.wake();
    }
  }

  private receiveSnapshot(from: NodeId, message: SnapshotMessage): void {
    if (message.kind === "position") this.groups.get(message.group)?.snapshotAnswered(from, message);
    else if (message.kind === "cancel" || this.surroundings.snapshots.takesSnapshot(this.options.nodeId))
      this.incoming.receive(from, message);
  }

  /** Bytes that running transfers of snapshots still have to send and to receive. */
  get snapshotProgress(): { unsentBytes: number; missingBytes: number } {
    let unsentBytes = 0;
    for (const group of this.groups.values()) unsentBytes += group.outgoing.unsentBytes;
    return { unsentBytes, missingBytes: this.incoming.missingBytes };
  }

  /**
   * This node lives, but cannot answer at the moment. Its followers wait another election timeout, and its leaders stay in office.
   * No lease gets longer.
   */
  reportBusy(node: NodeId): void {
    if (this.stopped) return;
    this.pulses.reportBusy(node);
    for (const group of this.groups.values()) group.reportBusy(node);
  }

  /** The last message batches to this node were lost. */
  reportUnreachable(node: NodeId): void {
    if (this.stopped) return;
    for (const group of this.groups.values()) group.reportUnreachable(node);
  }

  // ── Called by storage ──────────────────────────────────────────────────────────────────────────────────────────────

  logSynced(ticket: number): void {
    this.isProcessing = true;
    this.log.syncedTicket = ticket;
    this.ready.synced();
    this.process();
  }

  applied(group: number, index: number): void {
    this.isProcessing = true;
    this.options.scheduler.polls?.stir();
    this.groups.get(group)?.applied(index);
    this.process();
  }

  persisted(group: number, index: number): void {
    this.log.bytesSinceFlush = 0;
    const known = this.groups.get(group);
    if (known === undefined || this.stopped) return;
    known.persisted(index);
    known.compact(this.log.batch);
    this.wake();
  }

  /**
   * Reported even if the host was stopped before: a node whose disk fails during shutdown must not exit with status 0.
   */
  failed(error: Error): void {
    if (this.hasFailed) return;
    this.hasFailed = true;
    this.stop();
    for (const group of this.groups.values()) group.failing();
    for (const group of this.groups.values()) group.close();
    this.options.failed(error);
  }

  // ──────────────────────────────────────────────────────────────────────────────────────────────────────────────────

  private tick(): void {
    const { ticking, clocks, groups } = this;
    this.budget.tick();
    this.pulses.tick();
    // A leader whose clock is wrong hands leadership over.
    if (clocks.hasChanged()) for (const group of groups.values()) ticking.add(group);
    this.confirmTime();
    const [first] = groups.values();
    if (first !== undefined) this.timekeeper.tick(first.configuration);
    this.surroundings.silentLeaders.tick();
    for (const group of ticking) if (group.tick()) ticking.delete(group);
    this.incoming.tick();
  }

  /** The first group speaks for the cluster. But while it has no majority, another group with several voters must be able to work. */
  private confirmTime(): void {
    if (this.time.isConfirmed) return;
    [...this.groups.values()].forEach(({ configuration }, index) => {
      if (index === 0 || configuration.voters.length > 1) this.timekeeper.confirmBy(configuration);
    });
  }

  private wakeGroup(group: WorkingGroup): void {
    this.ticking.add(group);
    this.ready.add(group);
    this.options.scheduler.polls?.stir();
    this.wake();
  }

  /** Schedules the work of all groups for the end of this turn. */
  private wake(): void {
    if (this.scheduled || this.isProcessing || this.stopped) return;
    this.scheduled = true;
    this.options.scheduler.atTurnEnd("log", this.processTurn);
  }

  private readonly processTurn = (): void => {
    this.scheduled = false;
    this.process();
  };

  private process(): void {
    this.isProcessing = !this.stopped;
    if (this.stopped) return;
    do this.ready.process();
    while (this.submit() && !this.stopped);
    this.isProcessing = false;
    this.pulses.sendAnswers();
    this.outbox.flush();
    this.incoming.settle();
    if (this.log.bytesSinceFlush > (this.options.maxLogBytes ?? DEFAULT_MAX_LOG_BYTES)) {
      this.log.bytesSinceFlush = 0;
      this.storage.flush();
    }
  }

  /** Submits the log batch. Returns true if it was synced here, because groups may then have new work. */
  private submit(): boolean {
    const { log } = this;
    if (!log.mayWait(this.isOnlyVoter)) {
      log.submit();
      return false;
    }
    this.outbox.flush();
    this.options.beforeWaiting?.();
    if (!log.submitInPlace()) return false;
    this.ready.synced();
    return true;
  }

  private readonly isOnlyVoter = (): boolean => {
    this.isAlone ??= [...this.groups.values()].every((group) => group.isAlone);
    return this.isAlone;
  };
}
