// The database of a node, as every protocol gets it: its groups, transactions over them, users and settings. It knows no protocol.
import { nextPoll } from "../../base/primitives/index";
import type { TableCommand, UserFile, UserSource } from "../access/index";
import type {
  Clock,
  ClusterLevel,
  Pacer,
  Scheduler,
  SeededRandom,
  Tracer,
} from "../../base/primitives/index";
import type { Forwarder, LeaderWaits, Receiver } from "../dispatch/index";
import type { Evaluator, KeyEvents, Placement } from "../kv/index";
import { DataLimit } from "../kv/index";
import type { Storage } from "../../storage/engine/index";
import { Coordinator } from "../transactions/index";
import type { CoordinatorOptions } from "../transactions/index";
import { Broadcasts } from "./bus/broadcasts";
import { decodeBusMessage } from "./bus/bus-message";
import { CatchUp } from "./bus/catch-up";
import { Confirmations } from "./bus/confirmations";
import type { ClusterView } from "./cluster-view";
import type { DiskSpace } from "./disk-space";
import type { Feeds } from "./feeds";
import { KnownFeeds } from "./known-feeds";
import type { Protocol } from "./protocol";
import type { LiveSettings } from "./settings/live-settings";
import type { Parameter } from "./settings/parameter";
import type { ConfigRewriter } from "./settings/parameter-registry";
import { ParameterRegistry } from "./settings/parameter-registry";
import { redisParameters } from "./settings/redis-parameters";
import { SharedSettings } from "./settings/shared-settings";
import { AccessControl } from "./users/access-control";
import { MissedChanges } from "./users/missed-changes";
import { USERS_SERVICE, UserFetch } from "./users/user-fetch";

export interface DatabaseOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly random: SeededRandom;
  /** For the background work of protocols. */
  readonly pacer?: Pacer | undefined;
  readonly tracer?: Tracer | undefined;
  readonly storage: Storage;
  /** Decides which rows and messages are allowed. */
  readonly level: ClusterLevel;
  readonly diskSpace: DiskSpace;
  /** The evaluator of group 1. */
  readonly evaluator: Evaluator;
  readonly placement: Placement;
  readonly leaderWaits: LeaderWaits;
  /** Leads to the groups in which transactions take part. Absent if there is only one group. */
  readonly transactions?: Pick<CoordinatorOptions, "processNumber" | "transport">;
  /** Absent if there is no other node. */
  readonly network?:
    | {
        readonly forwarder: Forwarder;
        readonly view: ClusterView;
        readonly links?: { unsentReplyBytes(node: number): number };
      }
    | undefined;
  /** They may change at any time. Read them when they are used. */
  readonly settings: LiveSettings;
  /** Further parameters, which need more than the settings. */
  readonly parameters?: readonly Parameter[];
  /** Absent when the node was started without a configuration file. */
  readonly rewriteConfig?: ConfigRewriter | undefined;
  /** The commands that the rules of users can name. */
  readonly commands: readonly TableCommand[];
  /** The file of ACL LOAD and SAVE. */
  readonly userFile?: UserFile | undefined;
  /** Users that count while the database has none, if there is no such file. */
  readonly configuredUsers?: UserSource | undefined;
}

const [TICK_MS, IDLE_TICK_MS] = [100, 1000];

/** These are no broadcasts, so the statistics leave them out. */
const ONLY_FOR_THIS_NODE = new Set<string | undefined>([
  "catchUp",
  "confirm",
  "confirmed",
  "subscriptions",
  "resubscribe",
  "ownSettings",
  "groupSizes",
]);

export class Database {
  readonly protocols: Protocol[] = [];
  readonly parameters: ParameterRegistry;
  readonly sharedSettings: SharedSettings;
  readonly access: AccessControl;
  readonly broadcasts: Broadcasts;
  readonly confirmations: Confirmations;
  /** All protocols share it, so that all attempts of this process have different numbers. */
  readonly coordinator: Coordinator | undefined;
  readonly dataLimit: DataLimit;
  readonly knownFeeds: KnownFeeds;
  readonly startedAtMs: number;
  /** Set by a protocol that publishes events about keys. */
  keyEvents: KeyEvents | undefined;
  /** Set by a protocol that has search. Counts the replicas of indexes on this node that are in a state. */
  countIndexes: ((state: "failed" | "paused") => number) | undefined;
  /** Set by a protocol that has feeds. */
  feeds: Feeds | undefined;
  /** The storage may have failed, so nothing may use it unasked. */
  isStopped = false;
  /** Set while a member that has started may not know the current users. Every protocol lets it hold requests back. */
  userFetch: UserFetch | undefined;
  /** The nodes that were connected at the last tick. */
  private greeted: readonly number[] = [];
  private cancelTick: (() => void) | undefined;

  constructor(readonly options: DatabaseOptions) {
    const { nodeId, clock, scheduler, settings, evaluator, transactions } = options;
    const { protocols } = this;
    this.knownFeeds = new KnownFeeds(options, this);
    const shared = redisParameters(settings, {
      limitsChanged: () => protocols.forEach((each) => each.limitsChanged?.()),
      dataLimitChanged: () => this.dataLimit.changed(),
      hasOwnPassword: () => !this.access.users.defaultUser.rules.usesServerPassword,
    });
    this.parameters = new ParameterRegistry(
      settings,
      [...shared, ...(options.parameters ?? [])],
      options.rewriteConfig,
    );
    const broadcasts = new Broadcasts(options.network?.forwarder.calls, scheduler);
    this.broadcasts = broadcasts;
    this.confirmations = new Confirmations(
      nodeId,
      broadcasts,
      scheduler,
      options.random,
      new CatchUp(options, this),
    );
    const missedChanges = new MissedChanges(clock, this);
    this.sharedSettings = new SharedSettings({
      ...options,
      parameters: this.parameters,
      broadcasts,
      missedChanges,
    });
    this.access = new AccessControl({
      ...options,
      broadcasts,
      missedChanges,
      file: options.userFile,
      configured: options.configuredUsers,
      listener: {
        deleted: (user) => protocols.forEach((each) => each.userListener?.deleted(user)),
        changed: (user, before) => protocols.forEach((each) => each.userListener?.changed(user, before)),
      },
    });
    const coordinating = {
      ...options,
      node: nodeId,
      statistics: evaluator.statistics,
      events: () => this.keyEvents,
      knownFeeds: () => this.knownFeeds.list,
      feedBytes: evaluator.options.memory.feeds.maxBytes,
    };
    this.coordinator = transactions && new Coordinator({ ...coordinating, ...transactions });
    this.dataLimit = new DataLimit({
      ...options,
      usage: evaluator.usage,
      isHeld: () => this.isHeld,
      tellRanks: (ranks) =>
        broadcasts.peers.forEach((node) => broadcasts.tell(node, { kind: "groupRanks", ranks })),
      tell: (sizes) =>
        broadcasts.peers.forEach((node) => broadcasts.tell(node, { kind: "groupSizes", sizes })),
    });
    this.startedAtMs = clock.wallMs();
  }

  get isHeld(): boolean {
    return this.options.placement.standby !== undefined || this.protocols.some(({ isHeld }) => isHeld);
  }

  /** Takes the stored settings, and starts the protocols. */
  start(): void {
    this.sharedSettings.start();
    this.dataLimit.start();
    for (const protocol of this.protocols) protocol.start();
    this.scheduleTick();
  }

  get lacksUsers(): boolean {
    return this.userFetch !== undefined;
  }

  /** For a member that has not led since its start. Call this before clients can connect. */
  fetchUsers(): void {
    const { options } = this;
    this.userFetch = new UserFetch(options, options.network!.forwarder.calls, (fetched) => {
      this.refresh();
      if (fetched !== undefined) {
        this.access.fetched(fetched.version, new Map(fetched.users));
        this.sharedSettings.take(fetched.settings);
      }
      this.userFetch = undefined;
      for (const protocol of this.protocols) protocol.usersFetched?.();
    });
    this.userFetch.start();
  }

  /** Other nodes are about to connect. */
  offerServices(receiver: Receiver): void {
    receiver.offer(USERS_SERVICE, (_, answer) => {
      const { evaluator } = this.options;
      const confirmed = (isLeader: boolean): void => {
        if (!isLeader || this.isStopped || !evaluator.available) return answer(undefined);
        this.refresh();
        const { version, rows } = this.access.committedUsers;
        answer({ version, users: [...rows], settings: this.sharedSettings.all });
      };
      // A leader that has been replaced would not know the latest users.
      if (evaluator.available && !evaluator.isCurrent) evaluator.confirm(confirmed);
      else confirmed(true);
    });
    for (const protocol of this.protocols) protocol.offerServices?.(receiver);
  }

  /** Resolves when the protocols have ended their connections. */
  async close(): Promise<void> {
    this.isStopped = true;
    this.dataLimit.stop();
    this.userFetch?.stop();
    this.cancelTick?.();
    const closed = this.protocols.map(async (protocol) => protocol.close?.());
    for (const { evaluator } of this.options.placement.all) evaluator?.doubt?.giveUp();
    await Promise.all(closed);
  }

  /** Takes users, settings and read-only shards from this node's copy of group 1. */
  refresh(): void {
    this.access.refresh();
    this.sharedSettings.refresh();
    this.options.placement.readOnly?.refresh();
  }

  /** Takes a message of another node. Messages of later versions are ignored. */
  receive(bytes: Buffer): void {
    const message = decodeBusMessage(bytes);
    if (!ONLY_FOR_THIS_NODE.has(message?.kind)) this.broadcasts.statistics.receivedTotal++;
    if (message === undefined) return;
    // These write to the storage, which may have failed. The node finds them in the log when it is back.
    if (this.isStopped && (message.kind === "users" || message.kind === "sharedSettings")) return;
    switch (message.kind) {
      case "users":
        return this.access.told(message.changes);
      case "catchUp":
        return this.confirmations.catchUp.to(message.number);
      case "confirm":
        return this.confirmations.asked(message.node, message.number);
      case "confirmed":
        return this.confirmations.answered(message.node, message.number);
      case "sharedSettings":
        return this.sharedSettings.take(message.settings);
      case "ownSettings":
        return void this.parameters.set(message.pairs);
      case "groupSizes":
        return this.dataLimit.told(message.sizes);
      case "groupRanks":
        return this.dataLimit.toldRanks(message.ranks);
      default:
        for (const protocol of this.protocols) protocol.receive?.(message);
    }
  }

  private scheduleTick(): void {
    this.cancelTick = nextPoll(this.options.scheduler, this.tick, TICK_MS, IDLE_TICK_MS);
  }

  private readonly tick = (): void => {
    this.scheduleTick();
    if (this.broadcasts.areWanted) this.replaceLostMessages();
    for (const protocol of this.protocols) protocol.tick?.();
  };

  /** A node also misses messages while it is not connected. */
  private replaceLostMessages(): void {
    this.refresh();
    const { peers } = this.broadcasts;
    for (const node of peers.filter((each) => !this.greeted.includes(each))) {
      this.access.greet(node);
      this.sharedSettings.greet(node);
    }
    this.greeted = peers;
  }
}
