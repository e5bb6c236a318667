// The parts of the server and of a client that command functions may use. Commands import these interfaces instead of
// the classes `RedisServer` and `Connection`, which avoids import cycles.
import type {
  AccessControl,
  Broadcasts,
  DiskSpace,
  LiveSettings,
  ParameterRegistry,
  SharedSettings,
} from "../../../database/index";
import type { Cores } from "../cluster/cores";
import type { Allocator } from "../../../addon/index";
import type { KeyWait } from "../blocking/key-wait";
import type { ByteString, Clock, ClusterLevel, Scheduler, SeededRandom, Span } from "../../../base/index";
import type {
  DataLimit,
  Announcement,
  AwaitedBatch,
  Evaluator,
  LongReadClient,
  Placement,
  Reader,
  Session,
  Site,
} from "../../../kv/index";
import type { LeaderWaits } from "../../../dispatch/index";
import type { Coordinator } from "../../../transactions/index";
import type { Arguments, CommandParser, ReplyWriter } from "../../../resp/index";
import type { Storage } from "../../../storage/index";
import type { Checkpoints } from "../accounting/checkpoints";
import type { CommandAccounting } from "../accounting/command-accounting";
import type { CommandRuns } from "../accounting/command-runs";
import type { RateMeter } from "../accounting/rate-meter";
import type { User } from "../../../access/index";
import type { ClientPause } from "../clients/client-pause";
import type { Monitors } from "../clients/monitors";
import type { MasterNames } from "../cluster/master-names";
import type { Failover } from "../cluster/failover";
import type { SlotMap } from "../cluster/slot-map";
import type { Topology } from "../cluster/topology";
import type { RandomPools } from "../commands/collections/random-pools";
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
import type * as generic from "./command";
import type { CommandTable } from "./command-table";

export { useSteps } from "./command";
export type { KeySpecification, UseSteps } from "./command";
export type Command = generic.Command<CommandContext>;
export type CommandSpec = generic.CommandSpec<CommandContext>;
export type CommandFunction = generic.CommandFunction<CommandContext>;
export type EvaluatedFunction = generic.EvaluatedFunction<CommandContext>;
export type LocalFunction = generic.LocalFunction<CommandContext>;

/**
 * The argument of every command function. The connection object itself is passed, and its fields change with the next
 * command. So do not keep it after the command.
 */
export interface CommandContext {
  readonly server: ServerContext;
  readonly connection: ClientContext;
  /** The words of the command; word 0 is its name. */
  readonly args: Arguments;
  readonly reply: ReplyWriter;
  /** Reads and writes data. Only for evaluated commands. */
  readonly session: Session;
  /** Only reads data. The same as `session`, except in a long read. */
  readonly reader: Reader;
}

/** The server, as commands see it. */
export interface ServerContext {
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
  /** Which rows and messages all nodes of the cluster can handle. */
  readonly level: ClusterLevel;
  /** The cluster, as Redis clients see it. */
  readonly topology: Topology;
  /** Absent if the server has only one. */
  readonly cores: Cores | undefined;
  /** Which member serves which slots. */
  readonly slotMap: SlotMap;
  readonly leaderWaits: LeaderWaits;
  readonly failover: Failover;
  /** Sends commands to other nodes. Undefined if there are none. */
  /** Commands run again if their leader is lost before they take effect. */
  readonly repeatsCommands: boolean;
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
  readonly notifications: Notifications;
  readonly monitors: Monitors;
  readonly tracking: Tracking;
  readonly pause: ClientPause;
  /** Users, their rights, and what they were denied. */
  readonly access: AccessControl;
  /** Limits and switches that CONFIG SET changes. Read them at the moment of use. */
  readonly settings: LiveSettings;
  readonly parameters: ParameterRegistry;
  readonly sharedSettings: SharedSettings;
  readonly accounting: CommandAccounting;
  readonly scripts: ScriptEngine;
  readonly checkpoints: Checkpoints;
  readonly dataLimit: DataLimit;
  readonly diskSpace: DiskSpace;
  readonly keySampler: KeySampler;
  /** The memory of all results that commands are sorting. */
  resultBytes: number;
  readonly randomPools: RandomPools;
  /** Seeds the random choices of commands. Commands use `random` of their client. */
  readonly random: SeededRandom;
  /** The texts of COMMAND DOCS. */
  readonly documentation: ReadonlyMap<string, DocumentedCommand>;
  readonly statistics: ServerStatistics;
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

/** Counters since the start, or since CONFIG RESETSTAT. */
export interface ServerStatistics {
  commandsTotal: number;
  connectionsTotal: number;
  rejectedConnectionsTotal: number;
  netInputBytesTotal: number;
  netOutputBytesTotal: number;
  readsTotal: number;
  writesTotal: number;
  keyspaceHitsTotal: number;
  keyspaceMissesTotal: number;
}

/** A client, as commands see it: their own, or another one that CLIENT LIST shows or CLIENT KILL ends. */
export interface ClientContext extends CommandContext, LongReadClient {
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
  /** The source of the present command's random choices. They are the same each time that the command has to restart. */
  readonly random: SeededRandom;
  /** The queue of MULTI and the keys of WATCH. */
  readonly transaction: TransactionState<CommandContext>;
  /** The logical database that SELECT chose. */
  database: number;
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
  /** Set by a blocking command that has found nothing. The command will run again when one of the keys has data. */
  awaited: KeyWait | undefined;
  /** The key that has ended the present command's wait. The command takes its data from there (commands/blocking.ts). */
  readyKey: ByteString | undefined;
  /** The present command has waited for data. Without a `readyKey`, any of its keys may have changed. */
  hasWaited: boolean;
  runsAgain: boolean;
  /** The present command has reached for keys of other groups. It will be taken back, and a transaction will run it again. */
  reachesFar: boolean;
  /** The reply of the present command will exceed its limit. A long write is taken back at its next pause. */
  outgrowsReply: boolean;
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
