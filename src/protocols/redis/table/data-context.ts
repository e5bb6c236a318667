// The client and the server, as the commands on values see them. They cannot reach users, other clients, the cluster or the
// socket. context.ts has the services that other families may ask for.
import type { Arguments, ReplyWriter } from "../../../formats/resp/index";
import type { Evaluator, Reader, Session, Steps } from "../../../database/kv/index";
import type { LiveSettings } from "../../../database/facade/index";
import type { ByteString, ClusterLevel, SeededRandom } from "../../../base/primitives/index";
import type { ValueHeader } from "../../../storage/engine/index";
import type { Notifications } from "../pubsub/notifications";
import type { Polls } from "../commands/streams/groups/polls";
import type { RandomPools } from "../commands/collections/random-pools";
import type { ChunkCache } from "../commands/time-series/chunk-cache";
import type { KeyWait } from "../blocking/key-wait";
import type { CommandSpec, Evaluation } from "./command";

export type DataCommand = CommandSpec<DataContext>;
export type DataEvaluation = Evaluation<DataContext>;
export type DataFunction = DataEvaluation["run"];

/**
 * The argument of a command function. The connection object itself is passed, and its fields change with the next
 * command. So do not keep it after the command.
 */
export interface DataContext {
  readonly server: DataServer;
  readonly connection: DataClient;
  /** The words of the command; word 0 is its name. */
  readonly args: Arguments;
  readonly reply: ReplyWriter;
  /** Reads and writes data. Only for evaluated commands. */
  readonly session: Session;
  /** Only reads data. The same as `session`, except in a long read. */
  readonly reader: Reader;
  /** Set while a value is built ahead. It gets the result instead of the key. */
  readonly keepResult?: (built: BuiltValue) => void;
}

export interface DataServer {
  /** Limits and switches that CONFIG SET changes. Read them at the moment of use. */
  readonly settings: LiveSettings;
  /** Which rows and messages all nodes of the cluster can handle. */
  readonly level: ClusterLevel;
  readonly statistics: ServerStatistics;
  readonly notifications: Pick<Notifications, "tell">;
  readonly randomPools: RandomPools;
  readonly polls: Polls;
  readonly chunkCache: ChunkCache;
  /** The memory of all results that commands are sorting. */
  resultBytes: number;
}

export interface DataClient {
  /** The logical database that SELECT chose. */
  database: number;
  /** The source of the present command's random choices. They are the same each time that the command has to restart. */
  readonly random: SeededRandom;
  /** Set by a blocking command that has found nothing. The command will run again when one of the keys has data. */
  awaited: KeyWait | undefined;
  /** The key that has ended the present command's wait. The command takes its data from there (commands/blocking.ts). */
  readyKey: ByteString | undefined;
  /** The present command has waited for data. Without a `readyKey`, any of its keys may have changed. */
  hasWaited: boolean;
  /** The reply of the present command will exceed its limit. A long write is taken back at its next pause. */
  outgrowsReply: boolean;
  /** The keys of the present command lie in several groups. */
  spansGroups: boolean;
  /** Set by such a command if it makes a value, which may then be built ahead (path/execution/values-ahead.ts). */
  wantedValue: WantedValue | undefined;
  stagedValue: StagedValue | undefined;
  /** The evaluator of the command's group, if this node has one. */
  readonly evaluator: Pick<Evaluator, "leadershipTerm" | "views">;
  /** `isRunning`: the command is part of EXEC or of a script. */
  readonly transaction: {
    readonly isRunning: boolean;
    unfinished: UnfinishedWork | undefined;
  };
  /** The command runs in a transaction over several groups, whose evaluator has no snapshots and no other clients. */
  readonly isInTransaction: boolean;
  /**
   * Call this before using a key that the command does not name. It may replace `session` and `reader`. After false, the command must reply with an error:
   * it is taken back, and runs again as a transaction. The command's row needs `usesUnnamedKeys`.
   */
  reaches(key: ByteString): boolean;
  /** Whether the user may read a key that this command has found by itself. */
  mayRead(command: string, key: ByteString): boolean;
  /** Sends a whole reply to GET without copying it. Returns false if the reply has to go through the writer. */
  sendsDirectly(parts: readonly Buffer[]): boolean;
}

/** Writes that a command of EXEC or of a script has put off, because the next commands may make the same ones again. */
export interface UnfinishedWork {
  /** Whether the command with this name may run before `finish`. */
  mayOutlast(command: string): boolean;
  finish(): Steps;
}

/** A value that a command makes from its other keys. */
export interface WantedValue {
  readonly logical: number;
  /** The argument that names its key. */
  readonly keyAt: number;
  /** Reads the other keys through `reader`, and puts only rows of a new incarnation. Returns undefined after an error. */
  build(context: DataContext): Steps<BuiltValue | undefined>;
}

export interface BuiltValue {
  readonly header: Omit<ValueHeader, "expiryMs">;
  readonly event?: { readonly eventClass: number; readonly name: string };
}

export interface StagedValue {
  /** Counts this try, and the earlier ones that were in vain. */
  readonly tries: number;
  /** The value, if the keys that it was made from are unchanged. The present evaluation must then put its header. */
  take(reader: Reader): BuiltValue | undefined;
  /** Leaves the rows to the sweeper. */
  end(): void;
}

/** Counters since the start, or since CONFIG RESETSTAT. */
export interface ServerStatistics {
  commandsTotal: number;
  connectionsTotal: number;
  rejectedConnectionsTotal: number;
  evictedClientsTotal: number;
  netInputBytesTotal: number;
  netOutputBytesTotal: number;
  readsTotal: number;
  writesTotal: number;
  keyspaceHitsTotal: number;
  keyspaceMissesTotal: number;
}
