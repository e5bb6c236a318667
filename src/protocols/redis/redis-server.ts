// The Redis server of a node. It puts its parts together, and opens and closes its ports. Commands find everything here that
// they need besides their data: settings, statistics, subscriptions, monitors.
import { randomBytes } from "node:crypto";
import type {
  AccessControl,
  Broadcasts,
  BusMessage,
  Confirmations,
  Database,
  DiskSpace,
  LiveSettings,
  Protocol,
} from "../../database/facade/index";
import type { LeaderWaits, Receiver } from "../../database/dispatch/index";
import type { Clock, ClusterLevel, Scheduler, SeededRandom, Tracer } from "../../base/primitives/index";
import type { Coordinator } from "../../database/transactions/index";
import { SinglePlacement } from "../../database/kv/index";
import type { Evaluator, Placement } from "../../database/kv/index";
import type { ParserLimits } from "../../formats/resp/index";
import type { Storage } from "../../storage/engine/index";
import { memoryFigures } from "./accounting/memory-figures";
import { ProcessSampler } from "./accounting/process-sampler";
import { ClientList } from "./client-list";
import { LongReadQueue } from "./clients/long-read-queue";
import { ReplyBacklog } from "./clients/reply-backlog";
import { ClientMemory } from "./clients/client-memory";
import { ClientPause } from "./clients/client-pause";
import { ClientWatch } from "./clients/client-watch";
import { UserConnections } from "./clients/user-connections";
import { drain } from "./clients/draining";
import { PushedOutput } from "./clients/pushed-output";
import type { Strangers } from "./clients/strangers";
import { Monitors } from "./clients/monitors";
import { Failover } from "./cluster/failover";
import { LoneNode } from "./cluster/lone-node";
import { MasterNames } from "./cluster/master-names";
import { deliver } from "./cluster/received-messages";
import { SlotMap } from "./cluster/slot-map";
import { SwitchMessages } from "./cluster/switch-messages";
import { Topology } from "./cluster/topology";
import { NodeFeeds } from "./feeds/node-feeds";
import { VALUE_TEXTS } from "./feeds/value-texts";
import { SharedTransactions } from "./path/spanning/shared-transactions";
import { CarriedParts } from "./path/stand-ins/carried-parts";
import { StandIns } from "./path/stand-ins/stand-ins";
import { isReadableRow } from "./readable-rows";
import type { User } from "../../database/access/index";
import { SEARCH_SERVICE } from "../../database/search/index";
import type { SearchLoader } from "../../database/search/index";
import { searchOf } from "./commands/search/search-host";
import type { CommandTable } from "./table/command-table";
import type { ClientLoop } from "./path/client-loop";
import type { PathServer, Runner } from "./path/client";
import type { CommandContext, Subscriber, Preparation } from "./table/context";
import { Checkpoints } from "./accounting/checkpoints";
import { CommandAccounting } from "./accounting/command-accounting";
import { newStatistics, placeholderCommand, resetStatistics } from "./accounting/server-statistics";
import { CommandForwarder } from "./path/forwarding/command-forwarder";
import { SHARED_SERVICE } from "./path/forwarding/shared-messages";
import { SharedService } from "./path/stand-ins/shared-service";
import type { StandIn } from "./path/stand-ins/stand-in";
import { GroupReads } from "./keyspace/group-reads";
import { VIEW_SERVICE } from "./keyspace/view-messages";
import { ViewService } from "./keyspace/view-service";
import { Polls } from "./commands/streams/groups/polls";
import { RandomPools } from "./commands/collections/random-pools";
import { ChunkCache } from "./commands/time-series/chunk-cache";
import { KeySampler } from "./commands/keyspace/key-sampler";
import { Notifications } from "./pubsub/notifications";
import { Publisher } from "./pubsub/publisher";
import { RemoteSubscriptions } from "./pubsub/remote-subscriptions";
import { SubscriptionFeed } from "./pubsub/subscription-feed";
import { Subscriptions } from "./pubsub/subscriptions";
import { ScriptEngine } from "./scripting/script-engine";
import { CHANGE_SERVICE, ChangeFeeds } from "./tracking/change-feeds";
import { RemoteChanges } from "./tracking/remote-changes";
import { Tracking } from "./tracking/tracking";
import { CommandRequests } from "./requests/command-requests";
import { ParsedCommand } from "./requests/parsed-command";
import type { Words } from "./requests/parsed-command";
import type { RequestOutcome } from "./requests/request-outcome";
import type { RedisServerOptions } from "./redis-server-options";
import { Ports } from "./sockets/ports";
import type { ClientSocket, SocketHandler } from "./sockets/socket-layer";
import { TrafficRates } from "./accounting/rate-meter";
import type { CoreQuestion } from "./cluster/cores";
import { answerForCore } from "./commands/server/all-cores";
import type { DocumentedCommand } from "./documentation/documented-command";
import { documentation } from "./documentation/index";

/** How long a clean stop waits for commands under way and for clients. */
const CLOSING_MS = 2000;
/** Measuring memory takes a tenth of a millisecond, so it is done less often. */
const TICKS_PER_MEMORY_SAMPLE = 20;
/** The part of `--memory` for the keys that CLIENT TRACKING remembers. */
const TRACKING_SHARE = 1 / 8;
const MULTI_KEY =
  /^(mget|mset|msetnx|exec|eval.*|fcall.*|rename.*|copy|b?lmove|b?rpoplpush|smove|[sz](inter|union|diff).*)$/;

export class RedisServer implements PathServer, Protocol {
  readonly evaluator: Evaluator;
  readonly placement: Placement;
  readonly groupReads: GroupReads;
  private readonly viewService: ViewService;
  private readonly changeFeeds: ChangeFeeds;
  readonly remoteChanges: RemoteChanges | undefined;
  readonly storage: Storage;
  readonly level: ClusterLevel;
  readonly topology: Topology;
  readonly slotMap: SlotMap;
  readonly failover: Failover;
  readonly masterNames: MasterNames;
  private readonly switchMessages: SwitchMessages;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly table: CommandTable<CommandContext>;
  readonly subscriptions = new Subscriptions<Subscriber>();
  readonly subscriptionFeed: SubscriptionFeed;
  readonly remoteSubscriptions: RemoteSubscriptions;
  readonly broadcasts: Broadcasts;
  readonly confirmations: Confirmations;
  readonly publisher: Publisher<Subscriber>;
  readonly notifications: Notifications;
  readonly monitors: Monitors;
  readonly pause: ClientPause;
  readonly preparations = new Set<Preparation>();
  readonly access: AccessControl;
  readonly tracking: Tracking;
  readonly settings: LiveSettings;
  readonly userListener = new UserConnections(this);
  readonly isReadableRow = isReadableRow;
  readonly accounting: CommandAccounting;
  readonly scripts: ScriptEngine;
  readonly search: SearchLoader;
  readonly feeds: NodeFeeds;
  readonly checkpoints: Checkpoints;
  readonly diskSpace: DiskSpace;
  /** For COMMAND DOCS. Created at the first request. */
  private documented: ReadonlyMap<string, DocumentedCommand> | undefined;
  readonly cores: RedisServerOptions["cores"];
  readonly nodeId: number;
  readonly forwarder: CommandForwarder | undefined;
  readonly coordinator: Coordinator | undefined;
  readonly leaderWaits: LeaderWaits;
  private standIns: StandIns | undefined;
  readonly sharedTransactions: SharedTransactions;
  private readonly carriedParts: CarriedParts;
  readonly clientMemory: ClientMemory;
  readonly longReadQueue: LongReadQueue;
  readonly replyBacklog: ReplyBacklog;
  readonly tracer: Tracer | undefined;
  readonly keySampler: KeySampler;
  readonly randomPools = new RandomPools();
  readonly chunkCache = new ChunkCache();
  readonly polls = new Polls();
  readonly random: SeededRandom;
  readonly statistics = newStatistics();
  readonly rates: TrafficRates;
  /** Shutdowns that wait for a checkpoint. Each function aborts one. */
  readonly pendingShutdowns = new Set<() => void>();
  /** These commands are also timed on the node of their client. */
  standInRepliesTotal = 0;
  /** The highest memory use that was measured. */
  peakMemoryBytes = 0;
  readonly sampler: ProcessSampler = new ProcessSampler(this);
  resultBytes = 0;
  /** Count unknown commands, rejected commands and protocol errors. */
  readonly unknownCommands = placeholderCommand("unknown");
  readonly rejectedCommands = placeholderCommand("rejected");
  readonly protocolErrors = placeholderCommand("protocol-error");
  /** Stands for AWAIT, which only nodes send. */
  readonly awaits = placeholderCommand("await");
  readonly ports: Ports;
  readonly clientList: ClientList;
  readonly clients: ReadonlyMap<number, ClientLoop>;
  readonly fittingClients: number;
  readonly strangers: Strangers;
  /** Grows when CONFIG SET changes the limits. Connections that are no clients at that moment keep the old ones. */
  parserLimitsVersion = 0;
  private ticks = 0;
  private requests: CommandRequests | undefined;
  private readonly clientWatch: ClientWatch;
  private readonly pushedOutput: PushedOutput;

  constructor(
    readonly database: Database,
    readonly program: RedisServerOptions,
  ) {
    const options = { ...database.options, ...program };
    this.evaluator = options.evaluator;
    this.storage = options.storage;
    this.level = options.level;
    this.clock = options.clock;
    this.scheduler = options.scheduler;
    this.table = options.table;
    this.clientList = new ClientList(this, options.pool, options.fittingClients);
    this.clients = this.clientList.all;
    this.strangers = this.clientList.strangers;
    const { settings, clock } = options;
    this.settings = settings;
    const { memoryBytes = Infinity, log } = options;
    const { clients, statistics } = this;
    const cores = options.cores?.count ?? 1;
    this.fittingClients = cores * (options.fittingClients ?? Infinity);
    this.clientMemory = new ClientMemory({
      settings,
      clients: this.clientList.connected,
      statistics,
      memoryBytes,
      cores,
      log,
    });
    this.longReadQueue = new LongReadQueue(this.clientMemory, clock, options.scheduler);
    this.replyBacklog = new ReplyBacklog(this.clientMemory, options.scheduler, options.network?.links);
    this.accounting = new CommandAccounting(settings, clock, statistics);
    this.scripts = new ScriptEngine(clock, settings, options.scriptLog ?? (() => undefined));
    this.rates = new TrafficRates(clock.monotonicMs());
    const broadcasts = database.broadcasts;
    this.broadcasts = broadcasts;
    const { nodeId, scheduler } = options;
    this.confirmations = database.confirmations;
    this.subscriptionFeed = new SubscriptionFeed(
      nodeId,
      clock.wallMs(),
      this.subscriptions,
      broadcasts,
      scheduler,
    );
    this.remoteSubscriptions = new RemoteSubscriptions(nodeId, broadcasts);
    if (broadcasts.areWanted && !settings.clusterMode)
      this.subscriptions.onChange = (kind, name) => this.subscriptionFeed.changed(kind, name);
    this.publisher = new Publisher(this.subscriptions, this.broadcasts);
    this.notifications = new Notifications(settings, this.publisher, VALUE_TEXTS);
    database.keyEvents = this.notifications;
    this.monitors = new Monitors(clock, this.broadcasts);
    this.pause = new ClientPause(clock, options.scheduler);
    this.clientWatch = new ClientWatch(this, this.clientList);
    this.pushedOutput = new PushedOutput(options.scheduler);
    this.tracking = new Tracking({
      settings,
      clients,
      maxBytes: memoryBytes * TRACKING_SHARE,
      cores: options.cores,
      listen: (isWanted) => {
        for (const { evaluator } of this.placement.all)
          if (evaluator !== undefined) this.changeFeeds.listen(evaluator, this.tracking, isWanted);
        if (isWanted) this.remoteChanges?.start();
      },
      leader: () => this.leaders,
      newAuthor: () => randomBytes(12).toString("latin1"),
    });
    this.access = database.access;
    this.cores = options.cores;
    this.nodeId = options.nodeId;
    this.placement = options.placement;
    const forwarder = options.network && new CommandForwarder(options.network.forwarder, this.placement);
    this.forwarder = forwarder;
    this.tracer = options.tracer;
    this.leaderWaits = options.leaderWaits;
    this.coordinator = database.coordinator;
    this.sharedTransactions = new SharedTransactions(clock, scheduler, database.options.pacer);
    this.carriedParts = new CarriedParts(() =>
      this.clientList.sharedStandIn({ node: nodeId, process: 0, connection: 0 }),
    );
    this.changeFeeds = new ChangeFeeds(this.placement, scheduler);
    this.remoteChanges =
      forwarder &&
      new RemoteChanges({
        placement: this.placement,
        forwarder: forwarder.nodes,
        scheduler,
        follower: this.tracking,
      });
    this.viewService = new ViewService(this.placement, scheduler);
    this.groupReads = new GroupReads({
      ...options,
      forwarder,
      coordinator: this.coordinator,
      isStopped: () => database.isStopped,
    });
    this.feeds = new NodeFeeds(database, program, this);
    this.search = searchOf(database, program, forwarder?.nodes.calls);
    for (const { evaluator } of this.placement.all) if (evaluator !== undefined) this.serve(evaluator);
    const clusterId = options.storage.incarnation.toString(16);
    const alone = new LoneNode(options.nodeId, clusterId, options.evaluator, () => ({
      redisPort: this.ports.port,
      redisTlsPort: this.ports.tlsPort,
    }));
    this.topology = new Topology(options.network?.view ?? alone);
    this.slotMap = new SlotMap(this.topology, () => this.placement);
    this.failover = new Failover({ ...options, topology: this.topology, placement: this.placement });
    this.masterNames = new MasterNames(settings);
    this.switchMessages = new SwitchMessages(this.topology, this.masterNames, this.publisher);
    options.leaderWaits.changes.watch(() => this.leaderChanged());
    this.ports = new Ports({
      pool: options.pool,
      scheduler: options.scheduler,
      layer: options.socketLayer ?? "native",
      threads: settings.ioThreads,
      accept: (socket) => this.accept(socket),
      freePlaces: () => this.clientList.freePlaces,
    });
    this.diskSpace = options.diskSpace;
    this.random = options.random;
    this.keySampler = new KeySampler();
    this.checkpoints = new Checkpoints({
      storage: options.storage,
      clock,
      settings,
      operations: () => options.evaluator.statistics.operationsTotal,
      ended: (ms) => this.accounting.noteLatency("checkpoint", ms),
    });
  }

  /** Clients can use this group of the node. Groups that are added while the server runs have to be announced, too. */
  serve(evaluator: Evaluator): void {
    evaluator.events = this.notifications;
    evaluator.decodeCommands = (encoded) => this.carriedParts.decode(evaluator, encoded);
    this.feeds.serve(evaluator);
    evaluator.onCommit = (ms) => this.accounting.noteLatency("aof-fsync-always", ms);
    if (this.tracking.clientCount > 0) this.changeFeeds.listen(evaluator, this.tracking, true);
  }

  /** Lets other nodes forward commands, read a group here, and follow its changes. */
  offerServices(receiver: Receiver): void {
    const { receipts, services } = receiver;
    this.standIns = new StandIns(this.clientList, receipts, this.program.maxStandIns);
    receiver.commands = this.standIns;
    receiver.offer(VIEW_SERVICE, this.viewService.serve);
    receiver.offer(CHANGE_SERVICE, this.changeFeeds.serve);
    receiver.offer(SEARCH_SERVICE, this.search.serve);
    services.set(SHARED_SERVICE, new SharedService(this.clientList, receipts, this.placement));
  }

  get documentation(): ReadonlyMap<string, DocumentedCommand> {
    this.documented ??= documentation();
    return this.documented;
  }

  get parserLimits(): Partial<ParserLimits> {
    const { maxBulkBytes, maxQueryBytes } = this.settings;
    return { maxBulkBytes, maxQueryBytes };
  }

  /** Sends everything that was written to clients in this turn. */
  flushSockets(): void {
    this.ports.flush();
  }

  start(): void {
    this.clientWatch.start();
  }

  tick(): void {
    this.switchMessages.checkAddress();
    this.standIns?.sweep(this.clock.monotonicMs());
    this.tracking.catchUp();
    this.monitors.refresh();
    if (this.broadcasts.areWanted && !this.settings.clusterMode) {
      this.subscriptionFeed.refresh();
      this.remoteSubscriptions.refresh();
    }
    this.rates.sample(this.statistics, this.clock.monotonicMs());
    if (this.ticks++ % TICKS_PER_MEMORY_SAMPLE === 0) memoryFigures(this);
    this.strangers.expire();
    this.search.tick();
    this.feeds.tick();
  }

  get isHeld(): boolean {
    return this.pause.isActive;
  }

  get requestsTotal(): number {
    return this.statistics.commandsTotal;
  }

  calls(): { all: number; multiKey: number } {
    const calls = { all: 0, multiKey: 0 };
    for (const { name, callsTotal } of this.table.all) {
      calls.all += callsTotal;
      if (callsTotal > 0 && MULTI_KEY.test(name)) calls.multiKey += callsTotal;
    }
    return calls;
  }

  requireLogins(user: User, hadPassword: boolean): void {
    this.userListener.endLogins(user, hadPassword);
  }

  usersFetched(): void {
    this.clientList.repeatEarlyLogins();
  }

  /** Accepts a new connection. The simulation calls this with its own sockets. */
  accept(socket: ClientSocket): SocketHandler {
    return this.clientList.accept(socket);
  }

  /** Creates a stand-in for a client whose command runs on this evaluator, whatever its keys. */
  standInOn(evaluator: Evaluator, connection: number): StandIn {
    const { nodeId: node } = this;
    const client = { node, process: 0, connection };
    return this.clientList.unlistedStandIn(
      client,
      new SinglePlacement({ group: 0, leader: node, term: 0, evaluator }),
    );
  }

  get repeatsCommands(): boolean {
    return this.forwarder !== undefined && !this.database.isStopped;
  }

  newRepetition(...given: Parameters<ClientList["newRepetition"]>): Runner {
    return this.clientList.newRepetition(...given);
  }

  /** Tells Sentinel clients, and those that cache keys, if the cluster's view shows another leader. */
  leaderChanged(): void {
    this.switchMessages.leaderChanged();
    if (this.tracking.clientCount > 0) this.tracking.leaderIs(this.leaders);
  }

  /** The leaders of all groups. */
  private get leaders(): string {
    const { all, only } = this.placement;
    return only === undefined ? all.map(({ leader }) => leader).join() : String(this.topology.view.leader);
  }

  receive(message: BusMessage): void {
    deliver(message, this);
  }

  answer(question: CoreQuestion): unknown {
    return answerForCore(this, question);
  }

  /** Resets the counters, for CONFIG RESETSTAT. */
  resetStatistics(): void {
    resetStatistics(this, [this.unknownCommands, this.rejectedCommands, this.protocolErrors]);
  }

  runRequest(
    words: readonly Words[],
    user: User,
    remoteAddress: string,
    done: (outcome: RequestOutcome) => void,
  ): void {
    const commands = words.map((each) => new ParsedCommand(this.table, each));
    this.requests ??= new CommandRequests(this);
    this.requests.run(
      { commands, isTransaction: words.length > 1, user, remoteAddress, database: 0, timeoutMs: Infinity },
      done,
    );
  }

  limitsChanged(): void {
    this.accounting.slowLog.setMaxEntries(this.settings.slowlogMaxEntries);
    this.parserLimitsVersion++;
    this.clientMemory.review();
    for (const connection of this.clients.values()) connection.parser.setLimits(this.parserLimits);
  }

  forget(connection: ClientLoop): void {
    this.clientList.remove(connection);
    this.forwarder?.release(connection.id);
    this.subscriptions.removeAll(connection);
    this.monitors.remove(connection);
    this.strangers.forget(connection);
    this.tracking.disable(connection);
  }

  /** Sends a connection's new messages at the end of the turn, in one write. */
  flushAtTurnEnd(connection: ClientLoop): void {
    this.pushedOutput.flushAtTurnEnd(connection);
  }

  drain(): Promise<void> {
    void this.ports.close();
    return drain(this.clientList.own, this.clock, this.scheduler);
  }

  /**
   * Stops accepting, and ends all connections. No further command begins. Commands under way still get their replies,
   * unless they or their clients take longer than `CLOSING_MS`.
   */
  async close(): Promise<void> {
    this.viewService.stop();
    this.changeFeeds.feeds.closeAll();
    this.remoteChanges?.stop();
    this.clientWatch.stop();
    const closed = this.ports.close();
    for (const connection of this.clients.values()) connection.finishAndClose();
    this.pause.unpause();
    this.scheduler.after(CLOSING_MS, () => this.clientList.disconnect());
    await Promise.all([closed, this.search.close()]);
  }
}
