// Builds a node from a clock, a disk and a network. The server and all simulators call this function, so they run the same wiring.
//
//   protocols    given by the caller
//   database     transactions, users, settings
//   cluster      members, connections to other nodes        only with a network
//   shards       groups, transactions, catalog
//   Raft host
//
// Each part is built on those below it. A lower part reaches a higher one through `above`, once the node has started.
import type { TableCommand } from "../../database/access/index";
import { ROUND_SERVICE, archiveHoldOf, snapshotLog, timeLog } from "../../cluster/control/index";
import { Database, UNMEASURED_DISK } from "../../database/facade/index";
import type {
  DatabaseOptions,
  DiskSpace,
  GroupState,
  LiveSettings,
  Protocol,
} from "../../database/facade/index";
import { NodeHost } from "../../raft/host/index";
import { LeaderWaits, NodeReceipts, Operations, Receiver } from "../../database/dispatch/index";
import { BasaltError, Pacer, assert, isIdle } from "../../base/primitives/index";
import { AllKeysLock } from "../../database/transactions/index";
import { Cluster } from "./cluster/cluster";
import { NO_NETWORK } from "./cluster/links";
import { newAccess } from "./node-access";
import { DiskHealth } from "./disk-health";
import { DiskSpaceMonitor } from "./disk-space-monitor";
import { Node } from "./node";
import type { NodeOptions } from "./node-options";
import { NodeShards } from "./node-shards";
import { configRewriter, parametersOf, settingsOf } from "./configured-settings";
import { isReadableRow } from "./restored-rows";

/** Called when the first groups are open, and before the database exists. */
export type ProtocolMaker<P extends Protocol = Protocol> = () => {
  /** The commands that it adds to those which the rules of users can name. */
  readonly commands?: readonly TableCommand[];
  attach(node: Node): P;
};

type Makers = Readonly<Record<string, ProtocolMaker>>;

/** A node, and its protocols by name. */
export type NodeWith<M extends Makers> = Node & {
  readonly [Name in keyof M]: M[Name] extends ProtocolMaker<infer P> ? P : never;
};

/** With this much free space, the reserve on the disk changes only after writes. */
const AMPLE_BYTES = 4 * 2 ** 30;

interface Above {
  protocols: readonly Protocol[];
  cluster?: Cluster | undefined;
  /** The same, or the control plane of a node without a network, once it is needed. */
  control?: Cluster | undefined;
  node?: Node;
}

/** The parts of `dispatch/` that all adapters share. */
interface Dispatch {
  readonly leaderWaits: LeaderWaits;
  readonly receiver: Receiver;
}

/** The node does nothing until `start`. Throws a BasaltError if the options cannot work. The storage then stays open. */
export function assembleNode<M extends Makers>(machine: NodeOptions, makers: M): NodeWith<M> {
  const above: Above = { protocols: [] };
  const pacer = newPacer(machine, above);
  const host = newHost(machine, pacer, above);
  // Only the host reads the machine's wall clock, which may jump.
  const options = { ...machine, clock: host.time };
  const shards = newShards(host, pacer, options, above);
  try {
    const settings = settingsOf(options.config);
    const monitor = newDiskMonitor(settings, pacer, options, above);
    const diskSpace = monitor ?? UNMEASURED_DISK;
    const dispatch = newDispatch(shards, options);
    dispatch.receiver.offer(ROUND_SERVICE, shards.rounds.serve);
    const newControl = (given: NodeOptions): Cluster | undefined => {
      above.control = newCluster(shards, { diskSpace, pacer, ...dispatch }, given, above);
      return above.control;
    };
    const cluster = newControl(options);
    above.cluster = cluster;
    if (cluster !== undefined) shards.calls.links = cluster.peerLinks;
    // Nobody has asked a node that is alone to split its shards.
    const tuning = { balancer: { isOnAtFirst: false }, ...options.tuning };
    const loneControl = (): Cluster => newControl({ ...options, network: NO_NETWORK, tuning })!;
    const made = Object.entries(makers).map(([name, make]) => [name, make()] as const);
    const commands = made.flatMap(([, protocol]) => protocol.commands ?? []);
    const database = newDatabase(
      shards,
      cluster,
      { settings, diskSpace, pacer, commands, ...dispatch },
      options,
    );
    const operations = newOperations(database, dispatch.receiver);
    const access = newAccess(database, operations, shards.times, options);
    const diskHealth = newDiskHealth(shards, options, above);
    const node = new Node(
      shards,
      monitor,
      diskHealth,
      cluster,
      database,
      operations,
      access,
      loneControl,
      options,
    );
    above.node = node;
    const protocols = Object.fromEntries(made.map(([name, protocol]) => [name, protocol.attach(node)]));
    database.protocols.push(...Object.values(protocols));
    above.protocols = database.protocols;
    watchActivity(node, above);
    return Object.assign(node, protocols) as NodeWith<M>;
  } catch (error) {
    shards.stop();
    throw error;
  }
}

function requestsOf({ protocols, node }: Above): number {
  return protocols.reduce(
    (sum, each) => sum + (each.requestsTotal ?? 0),
    node?.operations.requestsTotal ?? 0,
  );
}

/** The Raft host and the links stir the node themselves. */
function watchActivity({ options, shards, diskHealth }: Node, above: Above): void {
  const { polls } = options.scheduler;
  if (polls === undefined) return;
  shards.reports.onNews = () => polls.stir();
  let requests = 0;
  polls.isBusy = () => {
    const before = requests;
    requests = requestsOf(above);
    const neverRests = options.standby !== undefined || !shards.host.time.isConfirmed;
    return requests !== before || diskHealth?.isProbeLate === true || neverRests;
  };
}

function newPacer({ config, clock, processor }: NodeOptions, above: Above): Pacer {
  return new Pacer(clock, {
    requests: () => requestsOf(above),
    requestsPerSecondElsewhere: () => above.node?.shards.reports.requestsPerSecondBeside(config.nodeId) ?? 0,
    busyMs: () => processor?.busyMs() ?? 0,
    idleMs: () => processor?.idleMs() ?? 0,
  });
}

function newHost(options: NodeOptions, pacer: Pacer, above: Above): NodeHost {
  const { config, logger, clock, scheduler, random, disk, tuning } = options;
  return new NodeHost({
    nodeId: config.nodeId,
    storage: disk.storage,
    scheduler,
    clock,
    random: random.fork(),
    transport: { send: (batch) => above.cluster?.links.send(batch) },
    beforeWaiting: () => above.protocols.forEach((each) => each.flushSockets?.()),
    pacer,
    snapshotEvent: snapshotLog(logger),
    timeEvent: timeLog(logger),
    diskRoom: {
      takesEntries: (group) => above.cluster?.space.takesEntries(group) ?? true,
      takesSnapshot: (node) => above.cluster?.space.takesSnapshot(node) ?? true,
    },
    diskJudge: {
      stateOf: (node) => above.node?.diskHealth?.stateOf(node) ?? "well",
      syncMs: () => above.node?.diskHealth?.delays.probeMs ?? 0,
    },
    // Clients need the room more than the archive does.
    holdOf: (group) =>
      above.node?.monitor?.isShort === true ? undefined : archiveHoldOf(disk.storage, group),
    failed: (error) => above.node?.storageFailed(error),
    ...tuning?.host,
  });
}

function newShards(host: NodeHost, pacer: Pacer, options: NodeOptions, above: Above): NodeShards {
  return new NodeShards(host, options, {
    groupState: groupStateOf(above),
    pacer,
    isHeld: () => above.node?.database.isHeld === true,
    elected: () => {
      above.control?.reporter.soon();
      above.control?.jobs.elected();
    },
    opened: (group) => {
      for (const protocol of above.protocols) protocol.serve?.(group.evaluator);
      options.tuning?.opened?.(group);
    },
  });
}

function newDiskMonitor(
  settings: LiveSettings,
  pacer: Pacer,
  { config, logger, scheduler, disk: { storage, readSpace, keepReserve } }: NodeOptions,
  above: Above,
): DiskSpaceMonitor | undefined {
  if (readSpace === undefined) return undefined;
  return new DiskSpaceMonitor({
    settings,
    minFreeBytes: config.minFreeDisk,
    read: readSpace,
    reclaim: () => storage.reclaimSpace(),
    unflushedBytes: () => storage.memory().memtableBytes,
    reclaimDeletions: (roomBytes) => storage.reclaimDeletions(roomBytes),
    measured: (reading) => {
      const isActive = !isIdle(scheduler);
      // The reserve is a file, and the JavaScript thread would wait for it.
      if ((isActive || reading.freeBytes < AMPLE_BYTES) && above.node?.diskHealth?.isPrompt !== false)
        keepReserve?.(reading);
      above.cluster?.space.measured(isActive ? "always" : "if changed");
      storage.setPace?.(isActive ? pacer.restPerWork : 0);
    },
    scheduler,
    logger,
  });
}

function newDiskHealth(
  { host, reports }: NodeShards,
  { config, logger, clock, scheduler, disk }: NodeOptions,
  above: Above,
): DiskHealth | undefined {
  const times = disk.storage.diskTimes;
  if (times === undefined) return undefined;
  return new DiskHealth({
    self: config.nodeId,
    times,
    reports: reports.nodes,
    isConnected: (node) => above.cluster?.links.isConnected(node) === true,
    reportSoon: () => above.control?.reporter.soon(),
    changed: () => host.diskStateChanged(),
    failed: (error) => above.node?.fail(error),
    clock,
    scheduler,
    logger,
  });
}

function newDispatch(
  { placement, calls: { changes } }: NodeShards,
  { config, clock, scheduler, disk, tracer }: NodeOptions,
): Dispatch {
  const { nodeId } = config;
  return {
    leaderWaits: new LeaderWaits({ nodeId, clock, changes, placement }),
    receiver: new Receiver(new NodeReceipts({ placement, storage: disk.storage, scheduler }), tracer),
  };
}

function newCluster(
  shards: NodeShards,
  shared: Dispatch & { readonly diskSpace: DiskSpace; readonly pacer: Pacer },
  {
    config,
    logger,
    clock,
    scheduler,
    processNumber,
    processor,
    disk,
    network,
    tuning,
    tracer,
    openArchive = noArchive,
  }: NodeOptions,
  above: Above,
): Cluster | undefined {
  if (network === undefined) return undefined;
  const { host, groups, placement, catalog, rowCopies, moves, calls, reports, times } = shards;
  return new Cluster({
    config,
    logger,
    clock,
    scheduler,
    processNumber,
    tracer,
    ...disk,
    ...network,
    host,
    catalog,
    rowCopies,
    moves,
    calls,
    reports,
    times,
    bans: shards.bans,
    replicas: groups.all,
    sites: placement.all,
    otherLogs: () => groups.otherLogs,
    shards: shards.foundedCount,
    moveBytes: tuning?.moves?.moveBytes,
    troubles: () => above.node!.troubles,
    diskDelays: () => above.node!.diskHealth?.delays,
    processor: processor ?? { busyMs: () => 0, spareCores: () => 0 },
    commandCounts: () => callsOf(above.protocols),
    newLock: () => new AllKeysLock(above.node!.database.coordinator!),
    isReadableRow: (key, value) => isReadableRow(above.node!.database, key, value),
    readOnly: placement.readOnly,
    arrivals: placement.arrivals,
    access: () => above.node!.database.access,
    audit: (event) => above.node!.access.audit.record(event),
    activity: () => above.node!.activity?.(),
    feeds: () => above.node!.database.feeds,
    openPorts: () => above.node!.openPorts,
    standby: () => above.node!.standby,
    traffic: () => above.node!.traffic,
    spread: (index) => above.node!.spread(index),
    balancerTuning: tuning?.balancer,
    openArchive,
    archiveLimits: tuning?.archive,
    transactions: shards.transactions.router,
    ...shared,
    failed: (error) => above.node?.fail(error),
  });
}

function noArchive(): Promise<never> {
  return Promise.reject(new BasaltError("ARCHIVE_STORE", "This node can reach no archive."));
}

function newDatabase(
  { first, placement, transactions }: NodeShards,
  cluster: Cluster | undefined,
  shared: Pick<DatabaseOptions, "settings" | "diskSpace" | "pacer" | "commands" | "leaderWaits">,
  { config, logger, clock, scheduler, random, processNumber, disk, users, tracer }: NodeOptions,
): Database {
  const { storage, level } = disk;
  return new Database({
    clock,
    scheduler,
    tracer,
    storage,
    level,
    placement,
    ...shared,
    ...users,
    nodeId: config.nodeId,
    random: random.fork(),
    evaluator: first.evaluator,
    transactions: { processNumber, transport: transactions.router },
    diskSpace: cluster?.space ?? shared.diskSpace,
    parameters: parametersOf(config.core?.server ?? config, logger),
    rewriteConfig: configRewriter(config),
    network: cluster && { forwarder: cluster.forwarder, view: cluster.view, links: cluster.links },
  });
}

function newOperations({ coordinator, options }: Database, receiver: Receiver): Operations {
  assert(coordinator !== undefined, "a node coordinates transactions");
  const forwarding = { receipts: receiver.receipts, forwarder: options.network?.forwarder };
  const operations = new Operations({
    ...options,
    ...forwarding,
    coordinator,
    disks: options.diskSpace,
  });
  receiver.operations = operations;
  return operations;
}

/** The messages of a move have room for the facts of one protocol. */
function groupStateOf(above: Above): GroupState {
  const states = (): Partial<GroupState>[] => above.protocols.flatMap((each) => each.groupState ?? []);
  const withFacts = (): Partial<GroupState> | undefined => {
    const found = states().filter((each) => "factsOf" in each);
    assert(found.length <= 1, "only one protocol hands facts to the new owner of keys");
    return found[0];
  };
  return {
    mayRelease: (session) =>
      states()
        .map((each) => each.mayRelease?.(session) ?? true)
        .find((answer) => answer !== true) ?? true,
    factsOf: (...given) => withFacts()?.factsOf?.(...given) ?? "",
    adopt: (...given) => withFacts()?.adopt?.(...given),
    get tableCopies() {
      return states().find((each) => each.tableCopies !== undefined)?.tableCopies;
    },
  };
}

function callsOf(protocols: readonly Protocol[]): { all: number; multiKey: number } {
  const calls = protocols.flatMap((each) => each.calls?.() ?? []);
  const total = (kind: "all" | "multiKey"): number => calls.reduce((sum, each) => sum + each[kind], 0);
  return { all: total("all"), multiKey: total("multiKey") };
}
