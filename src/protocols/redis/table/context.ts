// The services that commands may ask for beyond data-context.ts, grouped by role. No command receives all of them: each family names
// its share with `ContextWith`, and joins it with the contexts of the shared functions that it calls.
//
//   type SlowLogContext = AllCoresContext & ContextWith<"name", "clock">;
//
// Commands import these types instead of the classes `RedisServer` and `Connection`, which avoids import cycles.
import type { ProcessSampler } from "../accounting/process-sampler";
import type { SearchLoader } from "../../../database/search/index";
import type * as generic from "./command";
import type { Database, Feeds } from "../../../database/facade/index";
import type {
  Announcement,
  AwaitedBatch,
  Evaluator,
  LongReadClient,
  Placement,
  Steps,
} from "../../../database/kv/index";
import type { ClientState, Peer } from "../path/client-state";
import type { Ports } from "../sockets/ports";
import type { Program } from "../program";
import type { Arguments, CommandParser } from "../../../formats/resp/index";
import type { User } from "../../../database/access/index";
import type { ByteString } from "../../../base/primitives/index";
import type { CoreQuestion, Cores } from "../cluster/cores";
import type { Checkpoints } from "../accounting/checkpoints";
import type { CommandAccounting } from "../accounting/command-accounting";
import type { TrafficRates } from "../accounting/rate-meter";
import type { ClientPause } from "../clients/client-pause";
import type { Monitors } from "../clients/monitors";
import type { MasterNames } from "../cluster/master-names";
import type { Failover } from "../cluster/failover";
import type { SlotMap } from "../cluster/slot-map";
import type { Topology } from "../cluster/topology";
import type { KeySampler } from "../commands/keyspace/key-sampler";
import type { GroupReads } from "../keyspace/group-reads";
import type { ReplyStream } from "../path/replies/reply-stream";
import type { TransactionState } from "../path/transaction-state";
import type { CommandForwarder } from "../path/forwarding/command-forwarder";
import type { Publisher } from "../pubsub/publisher";
import type { RemoteSubscriptions } from "../pubsub/remote-subscriptions";
import type { Subscriptions } from "../pubsub/subscriptions";
import type { RequestOutcome } from "../requests/request-outcome";
import type { ScriptEngine } from "../scripting/script-engine";
import type { RemoteChanges } from "../tracking/remote-changes";
import type { Tracking } from "../tracking/tracking";
import type { CommandTable } from "./command-table";
import type { DataClient, DataContext, DataServer } from "./data-context";
import type { DocumentedCommand } from "../documentation/documented-command";

export { useSteps } from "./command";
export type { KeySpecification, UseSteps } from "./command";
export type Command = generic.Command<CommandContext>;
export type CommandSpec = generic.CommandSpec<CommandContext>;
export type EvaluatedFunction = generic.EvaluatedFunction<CommandContext>;

export type ServerWith<Services extends keyof ServerServices> = DataServer & Pick<ServerServices, Services>;

/** A client with these services beyond those of `DataClient`. Its server has the others. */
export type ClientWith<
  Client extends keyof ClientServices,
  Server extends keyof ServerServices = never,
> = DataClient &
  Pick<ClientServices, Client> &
  Omit<DataContext, "connection" | "server"> & { readonly server: ServerWith<Server> };

export interface ContextWith<
  Client extends keyof ClientServices,
  Server extends keyof ServerServices = never,
> extends DataContext {
  readonly server: ServerWith<Server>;
  readonly connection: ClientWith<Client, Server>;
}

/** Satisfies every family. Only the command table and its callers use this type. */
export interface CommandContext extends DataContext {
  readonly server: ServerServices;
  readonly connection: ClientServices & CommandContext;
}

// ── The server ──────────────────────────────────────────────────────────────────────────────────────────────────────

export interface ServerServices extends DataServer, NodeServices, ClusterServices, MessageServices, Reports {
  readonly table: CommandTable<CommandContext>;
  /** The texts of COMMAND DOCS. */
  readonly documentation: ReadonlyMap<string, DocumentedCommand>;
  readonly scripts: ScriptEngine;
  readonly search: SearchLoader;
  readonly feeds: Feeds;
  readonly keySampler: KeySampler;
  readonly clients: ReadonlyMap<number, OtherClient>;
  /** The most clients that fit into the limits on open files of all cores. */
  readonly fittingClients: number;
  readonly pause: ClientPause;
  readonly preparations: Set<Preparation>;
  /** Runs a command, or several as a transaction, in database 0 and on a connection of their own. */
  runRequest(
    commands: readonly (readonly ByteString[])[],
    user: User,
    remoteAddress: string,
    done: (outcome: RequestOutcome) => void,
  ): void;
}

/** A write that is being prepared (path/execution/prepared-writes.ts), and the commands that wait for its end. */
export interface Preparation {
  readonly evaluator: Evaluator;
  readonly databases: readonly number[];
  readonly keys: ReadonlySet<ByteString>;
  /** All writes of its keys wait, because it would have to begin again. */
  readonly isContested: boolean;
  readonly waiters: (() => void)[];
}

type Shared = Database["options"];

/** Commands on keys do not use `evaluator`, which is that of group 1, or `random`. Their client has its own. */
interface NodeServices
  extends
    Pick<Shared, "clock" | "diskSpace" | "evaluator" | "nodeId" | "random" | "scheduler" | "storage">,
    Pick<Database, "access"> {
  readonly database: Pick<
    Database,
    "dataLimit" | "knownFeeds" | "parameters" | "sharedSettings" | "startedAtMs" | "userFetch"
  >;
  readonly program: Program;
  readonly ports: Pick<Ports, "api" | "port" | "tlsPort">;
  readonly checkpoints: Checkpoints;
  /** Shutdowns that wait for a checkpoint. Calling one aborts it. */
  readonly pendingShutdowns: Set<() => void>;
  /** Absent if the server has only one. */
  readonly cores: Cores | undefined;
  /** Runs this core's part of a command that concerns all cores. */
  answer(question: CoreQuestion): unknown;
}

interface ClusterServices
  extends Pick<Shared, "leaderWaits" | "placement">, Pick<Database, "broadcasts" | "coordinator"> {
  /** Reads the keys of all groups. */
  readonly groupReads: GroupReads;
  /** The cluster, as Redis clients see it. */
  readonly topology: Topology;
  /** Which member serves which slots. */
  readonly slotMap: SlotMap;
  readonly failover: Failover;
  /** Commands run again if their leader is lost before they take effect. */
  readonly repeatsCommands: boolean;
  /** Sends commands to other nodes. Undefined if there are none. */
  readonly forwarder: Pick<CommandForwarder, "callStandIn" | "targetOf"> | undefined;
  /** The names of the master in SENTINEL commands. */
  readonly masterNames: MasterNames;
  /** Tells Sentinel clients if there is a new leader since the last call. */
  leaderChanged(): void;
}

interface MessageServices {
  readonly subscriptions: Subscriptions<Subscriber>;
  /** The subscribers of the other nodes. There are none in cluster mode. */
  readonly remoteSubscriptions: RemoteSubscriptions;
  readonly publisher: Publisher<Subscriber>;
  readonly monitors: Monitors;
  readonly tracking: Tracking;
  /** Absent if there is no other node. */
  readonly remoteChanges: RemoteChanges | undefined;
}

interface Reports {
  readonly accounting: CommandAccounting;
  /** Per second, over the last 1.6 s. */
  readonly rates: TrafficRates;
  /** The highest memory use that was measured. */
  peakMemoryBytes: number;
  readonly sampler: ProcessSampler;
  resetStatistics(): void;
}

// ── Clients ─────────────────────────────────────────────────────────────────────────────────────────────────────────

export interface ClientServices
  extends DataClient, LongReadClient, Identity, Choices, Progress, Output, InnerCommands {
  /** Leads from the keys of a command to its group. A transaction over several groups has one of its own. */
  readonly placement: Placement;
  /** The evaluator of the command's group, if this node has one. */
  readonly evaluator: Evaluator;
  readonly reply: DataContext["reply"];
  /** The queue of MULTI and the keys of WATCH. */
  readonly transaction: TransactionState<CommandContext>;
}

/** Another client, which CLIENT LIST shows or CLIENT KILL ends. */
export type OtherClient = Pick<
  ClientServices,
  keyof Identity | "cutOff" | "isBlocked" | "isClosed" | "isSubscribed" | "replies" | "unblock"
>;

export type Subscriber = Pick<ClientServices, "protocol" | "push">;

interface Identity extends Pick<ClientState, "countedBytes" | "homeNode"> {
  readonly id: number;
  readonly peer: Peer;
  readonly createdAtMs: number;
  /** The client's line in CLIENT LIST. */
  readonly listing: string;
  /** Decides what the client may do. */
  user: User;
  authenticated: boolean;
  readonly mustAuthenticate: boolean;
  readonly parser: Pick<CommandParser, "pendingBytes" | "setAuthenticated">;
}

/** The state that a client sets by commands. */
type Choices = Pick<
  ClientState,
  | "acceptsStaleReads"
  | "author"
  | "dumpFileParts"
  | "isMonitor"
  | "isSubscribed"
  | "libraryName"
  | "libraryVersion"
  | "name"
  | "noEvict"
  | "noTouch"
  | "seesAllShards"
  | "tracking"
  | "wantsDumpFile"
>;

/** The course of the current command. */
type Progress = Pick<
  ClientState,
  "awaitsAllNodes" | "cancel" | "inputEnded" | "isBlocked" | "needsOtherGroups" | "replay" | "unblock"
>;

interface Output {
  readonly protocol: 2 | 3;
  readonly replies: ReplyStream;
  /** The client's next commands will not run. Replies may still be sent. */
  readonly isClosing: boolean;
  readonly isClosed: boolean;
  /** Sends a message between two replies, once the awaited batch is committed. */
  push(bytes: Buffer, awaited?: AwaitedBatch): void;
  /** Publishes an effect of the current command when the command has succeeded. */
  announce(announcement: Announcement): void;
  /** Reads no more commands, sends all replies, then ends the connection. */
  closeAfterReply(): void;
  /** Ends the connection immediately. */
  cutOff(): void;
}

/** For EXEC and scripts. */
interface InnerCommands {
  /** The words of the current command. During EXEC, those of the queued command that is running. */
  args: Arguments;
  /** Runs a command of any family (path/execution/inner-steps.ts). */
  runInner(command: Command, mayStage: boolean): Steps | undefined;
  /** The error if a script may not call this command (scripting/script-refusal.ts). */
  refusalInScript(
    command: Command | undefined,
    limits: ScriptLimits,
    hasWritten: boolean,
  ): string | undefined;
  /** Shows the current command to clients that use MONITOR. */
  tellMonitors(command: generic.Command, database?: number): void;
}

export interface ScriptLimits {
  readonly isReadOnly: boolean;
  /** The script's commands may add data even if the disk is short of space. */
  readonly ignoresSpace: boolean;
}
