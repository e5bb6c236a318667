// One process of a cluster node: the production node (src/server/assembly) over the in-memory twin of storage. It does nothing by itself: the
// world provides time, network, disk and clients. Hooks report to the checkers from outside.
import { BasaltError, assert } from "../../../../src/base/primitives/index";
import type { SeededRandom } from "../../../../src/base/primitives/index";
import type { ClientLoop } from "../../../../src/protocols/redis/path/client-loop";
import { StandIn } from "../../../../src/protocols/redis/path/stand-ins/stand-in";
import type { CommandSpec, RedisServer } from "../../../../src/protocols/redis/index";
import type { StandIns } from "../../../../src/protocols/redis/path/stand-ins/stand-ins";
import type { OpenArchive } from "../../../../src/storage/archive-files/index";
import type {
  ArchiveLimits,
  ClusterStart,
  OpenGroup,
  RoutePlacement,
  ShardCatalog,
  SharedRowCopies,
  TransactionGroups,
} from "../../../../src/cluster/control/index";
import type { Evaluator } from "../../../../src/database/kv/index";
import type { Cluster } from "../../../../src/server/assembly/cluster/cluster";
import { assembleNode } from "../../../../src/server/assembly/index";
import type { NodeTuning } from "../../../../src/server/assembly/index";
import type { FullNode } from "../../../../src/server/protocol-wiring/index";
import { allProtocols } from "../../../../src/server/protocol-wiring/index";
import type { NodeHost, RaftGroup, SnapshotEvent } from "../../../../src/raft/host/index";
import { OutputBlockPool } from "../../../../src/formats/resp/index";
import { unrecordedOperation } from "../../checks/history";
import type { Operation } from "../../checks/history";
import { around } from "../../hooks";
import { SILENT, SIMULATED_PROCESS, evaluatorLimits } from "../../node-limits";
import type { NodeLimits } from "../../node-limits";
import { noteLosses } from "../../checks/process-notes";
import type { MemoryStorage } from "../../storage/memory-storage";
import { STAGED_HASH } from "../../workload/staged-hash";
import type { Agenda } from "../agenda";
import { ClusterLink } from "../clients/cluster-link";
import type { ClusterNode } from "./cluster-node";
import type { Origin } from "../clients/forwarded-operations";
import { ForwardingPath } from "../clients/forwarding-path";
import type { PathSurroundings } from "../clients/forwarding-path";
import { encourageSharing } from "../clients/shared-operations";
import { NodeLinks } from "./node-links";
import type { LinksSurroundings } from "./node-links";
import type { ProcessBasis } from "./process-basis";
import type { ProcessLife } from "./process-life";
import type { RunRecords } from "../checks/run-records";
import { Replica, observedBy } from "./replica";
import type { ReplicationLimits } from "./replication-limits";
import type { StorageThreads } from "./storage-threads";
import { WiredLinks } from "./wired-links";
import { WorkClock } from "./work-clock";

export const GROUP = 1;
const REDIS_PORT = 6379;
const NODE_PORT = 7379;

/** A bug put in on purpose. It changes a process before that process does anything. */
export type ClusterSabotage = (process: ClusterProcess) => void;

/** Everything that the processes of a run share, and the events that they report. */
export interface ClusterSurroundings {
  readonly agenda: Agenda;
  readonly limits: NodeLimits;
  readonly replication: ReplicationLimits;
  readonly records: RunRecords;
  readonly sabotage: ClusterSabotage | undefined;
  readonly turnMs: number;
  readonly path: PathSurroundings;
  /** At most this many clients of other nodes have stand-ins on one node. */
  readonly maxStandIns: number;
  readonly links: LinksSurroundings;
  readonly transactionLifeMs?: number | undefined;
  readonly moves?: NodeTuning["moves"];
  readonly archive?: { readonly limits: ArchiveLimits; openFor(life: ProcessLife): OpenArchive } | undefined;
  /** Without it, the balancer is off. */
  readonly balancer?: NodeTuning["balancer"];
  /** A node cannot be a member of the cluster, and its process ends. */
  expelled(node: ClusterNode, error: BasaltError): void;
  /** Called after everything that the process does. */
  ran(process: ClusterProcess): void;
  snapshotEvent(process: ClusterProcess, event: SnapshotEvent): void;
}

export class ClusterProcess {
  readonly life: ProcessLife;
  readonly storage: MemoryStorage;
  readonly threads: StorageThreads;
  readonly assembled: FullNode;
  readonly host: NodeHost;
  readonly transactions: TransactionGroups;
  readonly shards: ShardCatalog;
  readonly placement: RoutePlacement;
  readonly rowCopies: SharedRowCopies;
  readonly server: RedisServer;
  readonly cluster: Cluster;
  /** The connections to the other nodes. */
  readonly peers: NodeLinks;
  /** Group 1 comes first. */
  readonly replicas: Replica[] = [];
  readonly pool = new OutputBlockPool();
  readonly links: ClusterLink[] = [];
  readonly startedMs: number;
  private hasStarted = false;
  /** The failure was noticed, and the process will end soon. */
  isExiting = false;
  /** The last step at which the process lost leadership. */
  lastLossStep = -1;
  private gaveUpStep = -1;
  /** Called for each group that is opened while the process runs. */
  private readonly groupListeners: ((replica: Replica) => void)[] = [];

  constructor(
    readonly node: ClusterNode,
    basis: ProcessBasis,
    start: ClusterStart,
    number: number,
    random: SeededRandom,
    private readonly surroundings: ClusterSurroundings,
  ) {
    const { agenda, limits } = surroundings;
    const { life, storage, level, threads } = basis;
    this.startedMs = agenda.nowMs;
    this.life = life;
    this.storage = storage;
    this.threads = threads;
    basis.ran = (): void => surroundings.ran(this);
    const path = new ForwardingPath(() => this, surroundings.path);
    const protocols = allProtocols({
      ...SIMULATED_PROCESS,
      pool: this.pool,
      commands: (all) => [...all, STAGED_HASH].map((spec) => this.observed(spec)),
    });
    this.assembled = assembleNode(
      {
        config: node.config,
        logger: SILENT,
        clock: node.clock,
        scheduler: life,
        random: random.fork(),
        processNumber: number,
        // The pacer lengthens waits and rests on a full machine, which every second process has.
        processor: {
          busyMs: () => 0,
          spareCores: () => 0,
          idleMs: () => (number % 2) * node.clock.monotonicMs(),
        },
        disk: { storage, level, start },
        network: {
          port: NODE_PORT,
          createLinks: (options, administered) =>
            new (surroundings.links.usesTrunks ? WiredLinks : NodeLinks)(
              options,
              administered,
              life,
              path,
              surroundings.links,
            ),
        },
        hotRowsBytes: limits.hotRowsBytes,
        maxInFlightBytes: limits.maxInFlightBytes,
        ...(surroundings.archive && { openArchive: surroundings.archive.openFor(life) }),
        tuning: this.tuning(random),
      },
      protocols,
    );
    const { shards, cluster, redis } = this.assembled;
    assert(cluster?.links instanceof NodeLinks, "the process uses the simulated network");
    this.cluster = cluster;
    this.peers = cluster.links;
    this.server = redis;
    this.host = shards.host;
    this.transactions = shards.transactions;
    this.shards = shards.catalog;
    this.placement = shards.placement;
    this.rowCopies = shards.rowCopies;
    surroundings.path.forwarded.watch(this);
    this.noteGivingUp();
    surroundings.sabotage?.(this);
    agenda.begin(() => this.run());
  }

  private tuning(random: SeededRandom): NodeTuning {
    const { surroundings } = this;
    const { limits, replication, maxStandIns, transactionLifeMs } = surroundings;
    return {
      balancer: surroundings.balancer ?? { isOnAtFirst: false },
      host: {
        compaction: replication.compaction,
        snapshotLimits: replication.snapshots,
        snapshotEvent: (event) => surroundings.snapshotEvent(this, event),
        maxLogBytes: limits.maxLogBytes,
      },
      evaluator: (clock) => ({
        ...evaluatorLimits(limits),
        clock: new WorkClock(clock, random.fork(), limits.slowSteps),
      }),
      maxStandIns,
      transactionLifeMs,
      moves: surroundings.moves,
      ...(surroundings.archive && { archive: surroundings.archive.limits }),
      opened: (group) => this.watch(group, random.fork()),
    };
  }

  /** Starts the node, and tells the world if the cluster does not accept it. */
  private async run(): Promise<void> {
    const { assembled } = this;
    await assembled.start();
    this.hasStarted = true;
    await assembled.listen({ plain: REDIS_PORT, tls: undefined });
    const error = await assembled.failed;
    if (error === this.failure) return;
    if (!(error instanceof BasaltError)) throw error;
    this.surroundings.expelled(this.node, error);
  }

  private watch(opened: OpenGroup, random: SeededRandom): void {
    const { records, limits } = this.surroundings;
    const replica = new Replica(this, opened, records, limits.longExecs, random);
    this.replicas.push(replica);
    around(opened.evaluator, "close", (close) => {
      close();
      if (opened.group !== GROUP) this.replicas.splice(this.replicas.indexOf(replica), 1);
    });
    for (const listener of this.groupListeners) listener(replica);
  }

  /** The same command, wrapped so that its evaluation is noted. */
  private observed(spec: CommandSpec): CommandSpec {
    const { transactions } = this.surroundings.records;
    const subcommands = spec.subcommands?.map((each) => this.observed(each));
    if (subcommands !== undefined) return { ...spec, subcommands };
    const spanning = transactions.observed(spec, (connection) => this.operationOf(connection));
    return observedBy(this.replicas, spec, spanning);
  }

  /** Calls `visit` for each group, also for those that are added later. */
  eachReplica(visit: (replica: Replica) => void): void {
    for (const replica of this.replicas) visit(replica);
    this.groupListeners.push(visit);
  }

  // ── For checkers and clients ───────────────────────────────────────────────────────────────────────────────────────

  /** Set when the storage has failed. */
  get failure(): Error | undefined {
    return this.assembled.storageFailure;
  }

  /** Whether the node judges requests for data by the users that it has. */
  get trustsUsers(): boolean {
    return this.hasStarted && !this.server.database.lacksUsers;
  }

  get standIns(): StandIns {
    return this.cluster["options"].receiver.commands as StandIns;
  }

  /** This and the next two belong to group 1. */
  get group(): RaftGroup {
    return this.replicas[0]!.group;
  }

  get evaluator(): Evaluator {
    return this.replicas[0]!.evaluator;
  }

  get core(): RaftGroup["node"] {
    return this.replicas[0]!.core;
  }

  operationOf({ caller, id, peer: socket }: ClientLoop): Operation {
    if (socket instanceof ClusterLink) return socket.running;
    const { forwarded } = this.surroundings.path;
    if (caller instanceof StandIn) return forwarded.runningOn(caller);
    return this.originOf(id)?.running ?? unrecordedOperation();
  }

  originOf(connection: number): Origin | undefined {
    return this.surroundings.path.forwarded.originOf(this, connection);
  }

  findOrigin(isWanted: (origin: Origin) => boolean): Origin | undefined {
    return this.surroundings.path.forwarded.findOrigin(this, isWanted);
  }

  /** A reply to a client is about to count. */
  replyingTo(link: ClusterLink): void {
    this.surroundings.path.forwarded.replying(link);
    this.replying(link.running);
    encourageSharing(link.connection);
  }

  /** Whether this process may have lost track of a command that was sent at this step. */
  mayNotKnow(step: number): boolean {
    return this.gaveUpStep >= step || this.failure !== undefined || this.server.database.isStopped;
  }

  /** A node gives up on an outcome only if it finds no leader for ten seconds, or if a snapshot replaces its log. */
  private noteGivingUp(): void {
    const gaveUp = (): void => {
      this.gaveUpStep = this.surroundings.agenda.step;
    };
    const { leaderWaits } = this.server;
    around(leaderWaits, "of", (of, site) => {
      const wait = of(site);
      if (wait === undefined) gaveUp();
      return wait;
    });
    this.eachReplica(({ evaluator }) =>
      noteLosses(evaluator, () =>
        this.life.atTurnEnd("evaluate", () =>
          evaluator.doubt?.whenDecided(0, () =>
            evaluator.doubt?.["phase"] === "unknown" ? gaveUp() : undefined,
          ),
        ),
      ),
    );
  }

  replying(operation: Operation): void {
    this.surroundings.records.transactions.replying(operation);
  }

  /** Everything that began here has ended. */
  get isIdle(): boolean {
    return this.failure === undefined && !this.storage.pending && this.replicas.every(({ isIdle }) => isIdle);
  }
}
