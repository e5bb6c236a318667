// The life of an assembled node. Its owner calls `start`, opens the ports for clients, calls `listen`, and at last `stop`.
import {
  ARCHIVE_CAUSES,
  BalancerSettings,
  STANDBY_CAUSES,
  holdWritesIfReplaced,
  TroubleKind,
  completeRestoring,
  foundShards,
  isFinished,
  readJobs,
  refuseIncompleteCheckpoint,
  warnOfHalfTransactions,
  watchedArchiveOf,
} from "../../cluster/control/index";
import type {
  NodeActivity,
  OpenPorts,
  RedisPorts,
  StandbyControl,
  TrafficHistory,
  Trouble,
} from "../../cluster/control/index";
import { hasRecentGap } from "../../database/facade/index";
import type { Database } from "../../database/facade/index";
import type { Operations } from "../../database/dispatch/index";
import type { Cluster } from "./cluster/cluster";
import { CrashCount } from "./crash-count";
import type { DiskHealth } from "./disk-health";
import type { DiskSpaceMonitor } from "./disk-space-monitor";
import type { NodeAccess } from "./node-access";
import type { NodeOptions } from "./node-options";
import type { NodeShards } from "./node-shards";
import { whyMostAreLeaderless, whyNotReady, whyOneIsLeaderless } from "./readiness";
import { loadRedisTable, tellOfStoredSettings } from "./configured-settings";

export class Node {
  /** The server takes these samples, and watches the clients. A simulated node has neither. */
  traffic: TrafficHistory = { traffic: [], trafficByMinute: [] };
  activity: (() => Promise<NodeActivity>) | undefined;
  /** The server notes the ports that it has opened for clients. */
  openPorts: OpenPorts = {};
  /** The owner of a standby sets this after `start`. */
  standby: StandbyControl | undefined;
  /** Resolves only if the node cannot continue: its disk has failed, or the cluster does not accept it. */
  readonly failed: Promise<Error>;
  /** Set at once when the storage fails. `failed` waits until the clients have their error replies. */
  storageFailure: Error | undefined;
  /** Resolves `failed`. */
  fail!: (error: Error) => void;
  private readonly crashes: CrashCount;
  private lone: Cluster | undefined;
  private ports: RedisPorts = { plain: undefined, tls: undefined };
  private isStopping = false;
  /** The node is the only member, so it leads without an election. */
  private readonly isAlone: boolean;

  constructor(
    readonly shards: NodeShards,
    readonly monitor: DiskSpaceMonitor | undefined,
    readonly diskHealth: DiskHealth | undefined,
    /** Undefined if the node has no network. */
    readonly cluster: Cluster | undefined,
    readonly database: Database,
    /** Runs the requests of all protocols other than Redis. Their adapters register their operations here. */
    readonly operations: Operations,
    readonly access: NodeAccess,
    /** Builds the control plane for a node without a network. */
    private readonly loneControl: () => Cluster,
    readonly options: NodeOptions,
  ) {
    this.crashes = new CrashCount(options.disk.storage, options.scheduler);
    this.failed = new Promise((resolve) => {
      this.fail = resolve;
    });
    const { start } = options.disk;
    // Group 1 may wait for another group's answer about a round. If that needs other nodes or `basalt recover`, the port must open first.
    const needsOthers =
      cluster !== undefined &&
      (shards.bans.isUnfinished ||
        shards.groups.all.some(({ raft }) => raft.configuration.voters.length > 1));
    this.isAlone =
      start.kind === "member" && shards.first.raft.isAlone && (start.isRestoring === true || !needsOthers);
  }

  /** Resolves when clients may connect. If it rejects, call `stop`. */
  async start(): Promise<void> {
    const { shards, monitor, database } = this;
    const { config, logger, disk, scheduler, openArchive } = this.options;
    this.crashes.start();
    if (this.isAlone) {
      const failure = await Promise.race([this.replay(), this.failed]);
      if (failure !== undefined) throw failure;
    } else {
      void shards.catalog.start();
    }
    shards.startUpkeep();
    this.access.audit.start();
    const { readOnly } = shards.placement;
    readOnly.refresh();
    if (openArchive !== undefined && disk.start.kind === "member") {
      const { clusterId } = disk.start.record;
      await holdWritesIfReplaced({
        storage: disk.storage,
        readOnly,
        scheduler,
        logger,
        clusterId,
        openArchive,
      });
    }
    if (monitor !== undefined) await monitor.begin();
    this.diskHealth?.start();
    loadRedisTable(config, database);
    database.start();
    if (!this.isAlone && this.options.standby === undefined) database.fetchUsers();
    tellOfStoredSettings(database, logger);
  }

  /** A node alone applies its whole log first, so that no client sees an older state. */
  private async replay(): Promise<undefined> {
    const { config, logger, disk } = this.options;
    const { storage, start } = disk;
    const { host, first, groups, catalog } = this.shards;
    if (start.kind === "member" && start.isRestoring === true) warnOfHalfTransactions(storage, logger);
    host.start();
    await first.leading;
    const { term, appliedIndex, persistedIndex } = first.raft.status;
    logger.info({ term, appliedIndex, replayedFrom: persistedIndex }, "leading");
    if (this.options.standby === undefined) await catalog.start();
    else catalog.readUnplaced();
    if (start.kind === "member" && start.isRestoring === true) {
      refuseIncompleteCheckpoint(catalog.routes.catalog, config);
      const { evaluator, group } = first;
      await completeRestoring({ storage, evaluator, group }, config.nodeId, start.record);
      logger.info(
        { cluster: start.record.clusterId },
        "this node has begun a new cluster with the data of a checkpoint",
      );
    }
    if (this.options.standby === undefined) await foundShards(config, catalog, storage, logger);
    await groups.leading();
    // The log may have changed users and passwords.
    this.database.access.refresh();
    return undefined;
  }

  /**
   * Opens the port for other nodes, and takes part in elections as soon as the cluster exists. Until it has a leader, clients
   * are told to try again. `ports` are those for Redis clients, which other nodes learn.
   */
  async listen(ports: RedisPorts): Promise<void> {
    const { cluster, database, shards } = this;
    this.ports = ports;
    if (cluster === undefined) return void (this.hasControlWork && this.control);
    await cluster.listen(database, ports);
    if (this.isAlone) return;
    void cluster
      .connected()
      .then((isMember) => isMember && shards.host.start())
      .catch(this.fail);
  }

  /** The control plane. A node without a network builds it on first use, so it costs nothing before. undefined if that is too late. */
  get control(): Cluster | undefined {
    if (this.cluster === undefined && this.lone === undefined && !this.isStopping) {
      this.lone = this.loneControl();
      this.lone.listen(this.database, this.ports).catch(this.fail);
    }
    return this.cluster ?? this.lone;
  }

  /** The same, if it has been built. */
  get builtControl(): Cluster | undefined {
    return this.cluster ?? this.lone;
  }

  /** Whether the manager has left jobs unfinished, or has turned the balancer on, or whether there is an archive. */
  private get hasControlWork(): boolean {
    const { disk, scheduler, standby } = this.options;
    if (standby !== undefined) return false;
    const settings = new BalancerSettings({ ...disk, scheduler, evaluator: this.shards.first.evaluator });
    if (watchedArchiveOf(disk.storage) !== undefined) return true;
    return settings.read().mode === "on" || !readJobs(disk.storage).jobs.every(isFinished);
  }

  /** Resolves when all connected nodes have applied this entry of group 1, and have taken its users and read-only shards. */
  spread(index: number): Promise<void> {
    return new Promise((released) =>
      this.database.confirmations.afterEntry(index).waitFor(1, { released, lost: () => released() }),
    );
  }

  /** For the report of this node. Only its control plane asks. cluster/control/health/problems.ts shows them to the operator. */
  get troubles(): readonly Trouble[] {
    const { host, times } = this.shards;
    const cluster = this.builtControl!;
    const damage = this.options.disk.damage?.();
    const { lagMs = 0, causes = [] } = cluster.archiving.keeper ?? {};
    const failures = causes
      .filter((cause) => cause !== "behind")
      .map((cause) => ARCHIVE_CAUSES.indexOf(cause));
    const feeds = this.database.feeds?.led ?? [];
    const each = (kind: TroubleKind, values: readonly number[]): Trouble[] =>
      values.map((value) => ({ kind, value }));
    const unless0 = (kind: TroubleKind, value: number): Trouble[] => each(kind, value === 0 ? [] : [value]);
    const standby = this.standby?.status;
    const certificates = this.options.certificates?.();
    const { readOnly } = this.shards.placement;
    return [
      ...unless0(TroubleKind.wrongClock, Math.ceil(Math.abs(host.clockErrorMs) / 1000)),
      ...each(TroubleKind.unconfirmedTime, host.time.isConfirmed ? [] : [0]),
      ...each(TroubleKind.timeAhead, times.groupsAhead),
      ...each(TroubleKind.relayed, cluster.links.relayedNodes),
      ...each(TroubleKind.largePacketsLost, cluster.links.nodesLosingLargePackets),
      ...each(TroubleKind.unreachable, cluster.unreachableNodes),
      ...each(TroubleKind.twoHistories, cluster.opponents),
      ...each(TroubleKind.archiveBehind, causes.includes("behind") ? [Math.ceil(lagMs / 1000)] : []),
      ...each(TroubleKind.archiveFails, failures),
      ...each(TroubleKind.standbyFails, standby?.cause ? [STANDBY_CAUSES.indexOf(standby.cause)] : []),
      ...unless0(
        TroubleKind.standbyBehind,
        standby?.isBehind ? Math.ceil((standby.lagMs - standby.delayMs) / 1000) : 0,
      ),
      ...each(TroubleKind.writesStopped, readOnly.isAll && !readOnly.isStandby ? [0] : []),
      ...unless0(TroubleKind.indexFails, this.database.countIndexes?.("failed") ?? 0),
      ...unless0(TroubleKind.indexPaused, this.database.countIndexes?.("paused") ?? 0),
      ...unless0(TroubleKind.feedBehind, feeds.filter(({ state }) => state !== "current").length),
      ...unless0(
        TroubleKind.feedGap,
        feeds.filter((feed) => hasRecentGap(feed, this.options.clock.wallMs())).length,
      ),
      ...(this.diskHealth?.troubles ?? []),
      ...each(TroubleKind.recovering, this.shards.bans.isUnfinished ? [0] : []),
      ...each(TroubleKind.certificateExpires, certificates === "expiring" ? [0] : []),
      ...each(TroubleKind.certificateExpired, certificates === "expired" ? [0] : []),
      ...unless0(TroubleKind.crashes, this.crashes.ofLoop),
      ...(damage === undefined ? [] : each(TroubleKind[damage], [0])),
    ];
  }

  /** Why clients should use another node; undefined if this one is ready. */
  whyNotReady(): string | undefined {
    const { first, placement, catalog } = this.shards;
    // Its groups pause for each step, but that only delays reads.
    if (placement.standby !== undefined) return this.storageFailure?.message;
    if (this.diskHealth?.isLeftBehind === true) return "this node's disk does not answer";
    const isPlaced = catalog.routes.catalog.groups.some(({ replicas }) => replicas !== undefined);
    const reason = isPlaced
      ? whyMostAreLeaderless(placement.all)
      : (whyNotReady(first.evaluator, this.cluster?.view) ?? whyOneIsLeaderless(placement.all));
    return reason ?? (this.database.lacksUsers ? "this node does not know the current users yet" : undefined);
  }

  get isDamaged(): boolean {
    return this.options.disk.damage?.() !== undefined;
  }

  /** The Raft host calls this. All groups have stopped by then. */
  storageFailed(error: Error): void {
    this.storageFailure = error;
    this.isStopping = true;
    this.builtControl?.halt();
    this.crashes.halt();
    this.monitor?.stop();
    this.diskHealth?.stop();
    this.access.audit.stop();
    for (const protocol of this.database.protocols) protocol.stop?.();
    this.shards.stop();
    // Every unanswered command has received its error reply by now. Closing the server lets the sockets send them.
    void this.database.close().finally(() => this.fail(error));
  }

  /** Hands over leadership, finishes the commands under way, and closes the storage. Rejects if the storage has failed. */
  async stop({ handsOver = true } = {}): Promise<void> {
    const { cluster, database } = this;
    const { scheduler, disk } = this.options;
    this.isStopping = true;
    for (const protocol of this.database.protocols) protocol.stop?.();
    const archiving = this.builtControl?.archiving;
    if (archiving !== undefined) archiving.lastWrites.isStopping = true;
    if (handsOver) await cluster?.leave(database);
    await database.close();
    if (archiving?.setting !== undefined) await archiving.lastWrites.save();
    this.access.audit.stop();
    this.monitor?.stop();
    this.diskHealth?.stop();
    this.shards.stop();
    await this.builtControl?.stop();
    // The end of this turn may still request rows. Storage must stay open until then; closing it drops the requests.
    await new Promise<void>((resolve) => scheduler.atTurnEnd("send", resolve));
    this.crashes.clear();
    await disk.storage.close();
    if (this.storageFailure !== undefined) throw this.storageFailure;
  }
}
