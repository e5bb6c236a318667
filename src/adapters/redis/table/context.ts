// The parts of the server and of a client that command functions may use. Commands import these interfaces instead of
// the classes `RedisServer` and `Connection`, which avoids import cycles.
import type * as generic from "./command";
import type {
  AccessControl,
  Broadcasts,
  DiskSpace,
  ParameterRegistry,
  SharedSettings,
} from "../../../database/index";
import type { Allocator } from "../../../addon/index";
import type { ByteString, Clock, Scheduler, SeededRandom, Span } from "../../../base/index";
import type {
  Announcement,
  AwaitedBatch,
  DataLimit,
  Evaluator,
  LongReadClient,
  Placement,
  Site,
} from "../../../kv/index";
import type { LeaderWaits } from "../../../dispatch/index";
import type { Coordinator } from "../../../transactions/index";
import type { Arguments, CommandParser } from "../../../resp/index";
import type { Storage } from "../../../storage/index";
import type { User } from "../../../access/index";
import type { Cores } from "../cluster/cores";
import type { Checkpoints } from "../accounting/checkpoints";
import type { CommandAccounting } from "../accounting/command-accounting";
import type { CommandRuns } from "../accounting/command-runs";
import type { RateMeter } from "../accounting/rate-meter";
import type { ClientPause } from "../clients/client-pause";
import type { Monitors } from "../clients/monitors";
import type { MasterNames } from "../cluster/master-names";
import type { Failover } from "../cluster/failover";
import type { SlotMap } from "../cluster/slot-map";
import type { Topology } from "../cluster/topology";
import type { KeySampler } from "../commands/keyspace/key-sampler";
import type { GroupReads } from "../keyspace/group-reads";
import type { ReplyStream } from "../connection/replies/reply-stream";
import type { TransactionState } from "../connection/transaction-state";
import type { DocumentedCommand } from "../documentation/documented-command";
import type { CommandForwarder } from "../forwarding/command-forwarder";
import type { Notifications } from "../pubsub/notifications";
import type { Publisher } from "../pubsub/publisher";
import type { RemoteSubscriptions } from "../pubsub/remote-subscriptions";
import type { Subscriptions } from "../pubsub/subscriptions";
import type { ScriptEngine } from "../scripting/script-engine";
import type { TrackedClient } from "../tracking/tracked-client";
import type { RemoteChanges } from "../tracking/remote-changes";
import type { Tracking } from "../tracking/tracking";
import type { CommandTable } from "./command-table";
import type { DataClient, DataContext, DataServer } from "./data-context";

export { useSteps } from "./command";
export type { KeySpecification, UseSteps } from "./command";
export type Command = generic.Command<CommandContext>;
export type CommandSpec = generic.CommandSpec<CommandContext>;
export type EvaluatedFunction = generic.EvaluatedFunction<CommandContext>;
export type LocalFunction = generic.LocalFunction<CommandContext>;

/** The argument of commands that need more than data-context.ts offers. */
export interface CommandContext extends DataContext {
  readonly server: ServerContext;
  readonly connection: ClientContext;
}

/** The context of a family that needs only these members beyond those of `DataContext`. */
export interface ContextWith<
  Client extends keyof ClientContext,
  Server extends keyof ServerContext,
> extends DataContext {
  readonly server: DataServer & Pick<ServerContext, Server>;
  readonly connection: DataClient & Pick<ClientContext, Client>;
}

/** The server, as commands see it. */
export interface ServerContext extends DataServer {
  readonly notifications: Notifications;
  /** The evaluator of group 1. Commands on keys use that of their own group: `connection.site`. */
  readonly evaluator: Evaluator;
  readonly placement: Placement;
  /** Runs commands whose keys lie in several groups. Absent if there is only one group. */
  readonly coordinator: Coordinator | undefined;
  /** Reads the keys of all groups. */
  readonly groupReads: GroupReads;
  /** Absent if there is no other node. */
  readonly remoteChanges: RemoteChanges | undefined;
  readonly storage: Storage;
  /** The cluster, as Redis clients see it. */
  readonly topology: Topology;
  /** Absent if the server has only one. */
  readonly cores: Cores | undefined;
  /** Which member serves which slots. */
  readonly slotMap: SlotMap;
  readonly leaderWaits: LeaderWaits;
  readonly failover: Failover;

  /** Commands run again if their leader is lost before they take effect. */
  readonly repeatsCommands: boolean;
  /** Sends commands to other nodes. Undefined if there are none. */
  readonly forwarder: Pick<CommandForwarder, "ask" | "targetOf"> | undefined;
  /** The names of the master in SENTINEL commands. */
  readonly masterNames: MasterNames;
  /** Messages to the servers of the other members. */
  readonly broadcasts: Broadcasts;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly table: CommandTable<CommandContext>;
  readonly clients: ReadonlyMap<number, ClientContext>;
  readonly subscriptions: Subscriptions<ClientContext>;
  /** The subscribers of the other nodes. There are none in cluster mode. */
  readonly remoteSubscriptions: RemoteSubscriptions;
  readonly publisher: Publisher<ClientContext>;
  readonly monitors: Monitors;
  readonly tracking: Tracking;
  readonly pause: ClientPause;
  /** Users, their rights, and what they were denied. */
  readonly access: AccessControl;
  readonly parameters: ParameterRegistry;
  readonly sharedSettings: SharedSettings;
  readonly accounting: CommandAccounting;
  readonly scripts: ScriptEngine;
  readonly checkpoints: Checkpoints;
  readonly dataLimit: DataLimit;
  readonly diskSpace: DiskSpace;
  readonly keySampler: KeySampler;
  /** Seeds the random choices of commands. Commands use `random` of their client. */
  readonly random: SeededRandom;
  /** The texts of COMMAND DOCS. */
  readonly documentation: ReadonlyMap<string, DocumentedCommand>;
  /** Per second, over the last 1.6 s. */
  readonly rates: { readonly commands: RateMeter; readonly input: RateMeter; readonly output: RateMeter };
  /** The highest memory use that was measured. */
  peakMemoryBytes: number;
  readonly maxClients: number;
  readonly version: string;
  readonly nodeId: number;
  readonly startedAtMs: number;
  readonly configFile: string | undefined;
  readonly dataDirectory: string;
  readonly allocator: Allocator | undefined;
  /** The port of the Redis protocol; 0 if it is closed. */
  readonly port: number;
  readonly tlsPort: number;
  /** The system interface that serves the sockets: io_uring or epoll. */
  readonly multiplexingApi: string;
  readonly setActiveExpiry: (active: boolean) => void;
  /** Asks for a clean stop of the process. */
  readonly shutdown: (request: ShutdownRequest) => void;
  /** Shutdowns that wait for a checkpoint. Calling one aborts it. */
  readonly pendingShutdowns: Set<() => void>;
  /** Tells Sentinel clients if there is a new leader since the last call. */
  leaderChanged(): void;
  /** Returns false if no shutdown was waiting. */
  abortShutdown(): boolean;
  resetStatistics(): void;
}

export interface ShutdownRequest {
  /** Stops even if the checkpoint has failed. */
  readonly force: boolean;
}

/** A client, as commands see it: their own, or another one that CLIENT LIST shows or CLIENT KILL ends. */
export interface ClientContext extends CommandContext, DataClient, LongReadClient {
  readonly id: number;
  /** Present while a command is traced. */
  readonly trace: { readonly span: Span } | undefined;
  readonly socket: ClientAddress;
  readonly createdAtMs: number;
  /** When bytes last came or went, on the monotonic clock. */
  readonly lastInteractionMs: number;
  /** Leads from the keys of a command to its group. A transaction over several groups has one of its own. */
  readonly placement: Placement;
  /** The group that runs the present command. */
  readonly site: Site;
  /** That group's evaluator, if this node has one. */
  readonly evaluator: Evaluator;
  /** The words of the present command. During EXEC, those of the queued command that is running. */
  args: Arguments;
  readonly replies: ReplyStream;
  readonly parser: CommandParser;
  /** Short commands that were answered but not timed yet. They share the time that all of them took. */
  readonly timedTogether: CommandRuns;
  /** When the present command began to run, on the monotonic clock. */
  commandStartedMs: number;
  /** The queue of MULTI and the keys of WATCH. */
  readonly transaction: TransactionState<CommandContext>;
  name: ByteString;
  libraryName: ByteString;
  libraryVersion: ByteString;
  /** Full name of the present command, or of the last one. */
  readonly lastCommand: string | undefined;
  readonly protocol: 2 | 3;
  /** Decides what the client may do. */
  user: User;
  authenticated: boolean;
  readonly mustAuthenticate: boolean;
  /** Runs commands for a client of another node. */
  readonly isStandIn: boolean;
  /** Runs requests from HTTP. They see one database, also in cluster mode. */
  readonly isRequest: boolean;
  /** No command waits for data beyond this time, on the monotonic clock. */
  readonly waitsUntilMs: number;
  /** For a stand-in: the node to which its client is connected. */
  readonly homeNode: number | undefined;
  /** Set by a command that has told the other nodes of a change. Its reply then waits until they know it. */
  awaitsAllNodes: boolean;
  isSubscribed: boolean;
  /** Set while CLIENT TRACKING is on. */
  tracking: TrackedClient | undefined;
  /** Marks the client's writes in the log, so that it does not hear of them (CLIENT TRACKING … NOLOOP). */
  author: ByteString | undefined;
  isMonitor: boolean;
  /** READONLY: a node that does not lead answers reads from its own data, which may be old. */
  acceptsStaleReads: boolean;
  /** CLIENT NO-EVICT and NO-TOUCH, which only change the output of CLIENT LIST. */
  noEvict: boolean;
  noTouch: boolean;
  /** REPLCONF rdb-only: SYNC sends a dump file. */
  wantsDumpFile: boolean;
  /** REPLCONF rdb-filter-only: the parts of that file. Undefined: all. */
  dumpFileParts: ReadonlySet<string> | undefined;
  /** Set while a command waits for an event. Ends the wait: with an error, or with the reply of a timeout. */
  unblock: ((withError: boolean) => void) | undefined;
  runsAgain: boolean;
  /** The present command has reached for keys of other groups. It will be taken back, and a transaction will run it again. */
  reachesFar: boolean;
  /** Set during a long read. Called when the client leaves, so that a long count of rows ends early. */
  callOff: (() => void) | undefined;
  /** A command waits for an event, or for the end of CLIENT PAUSE. */
  readonly isBlocked: boolean;
  /** A command is running or waits for its commit. */
  readonly isBusy: boolean;
  /** The server reads from the socket. False while the client or the evaluator has to catch up. */
  readonly isReading: boolean;
  /** The client's next commands will not run. Replies may still be sent. */
  readonly isClosing: boolean;
  readonly isClosed: boolean;
  /** The client has closed its side of the connection. It still reads replies, but a command must not wait for ever. */
  readonly inputEnded: boolean;
  /** Sends a message between two replies, once the awaited batch is committed. */
  push(bytes: Buffer, awaited?: AwaitedBatch): void;
  /** Publishes an effect of the present command when the command has succeeded. */
  announce(announcement: Announcement): void;
  /** Shows the present command to clients that use MONITOR. */
  tellMonitors(command: generic.Command, database?: number): void;
  /** Disconnects the client if it takes too little of its output. */
  checkOutput(): void;
  /** Reads no more commands, sends all replies, then ends the connection. */
  closeAfterReply(): void;
  /** `closeAfterReply` for another client. A command under way still gets its reply. */
  finishAndClose(): void;
  /** Ends the connection immediately. */
  cutOff(): void;
}

interface ClientAddress {
  readonly remoteAddress: string;
  readonly localAddress: string;
  readonly isEncrypted?: boolean;
  readonly fileDescriptor: number;
  readonly bufferedBytes: number;
}
