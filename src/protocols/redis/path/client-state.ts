// The state of a client, as the server keeps it. Commands change it, and CLIENT LIST shows it.
import type { ByteString, SeededRandom, Span } from "../../../base/primitives/index";
import type { TrackedClient } from "../tracking/tracked-client";
import type { Replay } from "../scripting/replay";
import type { ClientSocket } from "../sockets/socket-layer";
import type { Command } from "../table/command";
import type { KeyWait } from "../blocking/key-wait";
import type { StagedValue, WantedValue } from "../table/data-context";

/** A command that is traced, until it has its reply. */
export interface CommandTrace {
  readonly span: Span;
  /** Ends the trace if the command has its reply, or if the client has left. */
  check(): void;
}

/**
 * The phases of a command that keeps the client's later ones from running. Each begins at "ready", and leads back there. A trace shows those
 * that have a name.
 */
export const WAITS = {
  /** Before routing: CLIENT PAUSE, a full database, a node that does not know the users yet, a slow disk. */
  paused: undefined,
  full: undefined,
  starting: undefined,
  congested: "wait for disk",
  /** Routing: the client's earlier commands are not committed, or no node leads. */
  ordered: undefined,
  leaderless: "wait for leader",
  /** The command, or an earlier one, runs on another node or in a transaction. */
  forwarded: undefined,
  transaction: undefined,
  /** Execution: the evaluation begins again afterwards. */
  loading: "read from disk",
  locked: "wait for lock",
  confirming: "confirm leadership",
  busy: "wait for long write",
  reserved: "wait for long write",
  backlogged: "wait for memory",
  queued: "wait for memory",
  /** It runs over several turns. */
  long: undefined,
  /** It waits for data. */
  blocked: undefined,
} as const;

export type Wait = keyof typeof WAITS;

/** The other end of a client, as commands and listings see it. */
export type Peer = Pick<
  ClientSocket,
  "bufferedBytes" | "buffersInAddon" | "fileDescriptor" | "isEncrypted" | "localAddress" | "remoteAddress"
>;

export class ClientState {
  phase: "ready" | Wait = "ready";
  /** The command that runs, or ran last. */
  command: Command | undefined = undefined;
  /** The commands that are under way to other nodes. */
  forwardedCount = 0;
  /** The leader has given this command back, because it needs a transaction. */
  handedBack: Command | undefined = undefined;
  /** An earlier command has read the clock in this turn. The next one uses the same reading. */
  momentIsRead = false;
  /** The current command's seed for random choices, and those of its current try. */
  seed: number | undefined = undefined;
  draws: SeededRandom | undefined = undefined;
  /** For a stand-in in a transaction. */
  replay: Replay | undefined = undefined;
  /** Set while the client has a place among those who wait for data. */
  endWait: (() => void) | undefined = undefined;
  /** When bytes were last received or sent; monotonic. */
  lastInteractionMs = 0;
  trace: CommandTrace | undefined = undefined;
  /** The logical database that SELECT has chosen. */
  database = 0;
  name: ByteString = "";
  libraryName: ByteString = "";
  libraryVersion: ByteString = "";
  /** Full name of the present or the last command. */
  lastCommand: string | undefined;
  isSubscribed = false;
  /** CLIENT TRACKING is on. */
  tracking: TrackedClient | undefined;
  /** Marks the client's writes in the log, so that it does not hear of them (NOLOOP). */
  author: ByteString | undefined;
  isMonitor = false;
  /** Its commands count in the statistics of another client of this server. */
  isCountedElsewhere = false;
  /** This many further requests go to a stand-in, because an earlier one has needed it. */
  standInRequests = 0;
  /** It sees one database, also in cluster mode. So do all clients without a connection, and `basalt export` after REPLCONF all-shards. */
  seesAllShards = false;
  /** No command waits for data beyond this time; monotonic. */
  waitsUntilMs = Infinity;
  /** For a stand-in: the node to which its client is connected. */
  homeNode: number | undefined;
  /** The present command has told the other nodes of a change. Its reply waits until they know it. */
  awaitsAllNodes = false;
  /** READONLY: a node that does not lead answers reads from its own data, which may be old. */
  acceptsStaleReads = false;
  /** Its part of the memory of all clients (clients/client-memory.ts). */
  countedBytes = 0;
  /** The rows that a long read keeps while it waits for this client. */
  pausedReadBytes = 0;
  /** CLIENT NO-EVICT: the client stays, however much that is. */
  noEvict = false;
  /** CLIENT NO-TOUCH. It only changes the output of CLIENT LIST. */
  noTouch = false;
  /** REPLCONF rdb-only: SYNC sends a dump file. */
  wantsDumpFile = false;
  /** REPLCONF rdb-filter-only: the parts of that file. Undefined: all. */
  dumpFileParts: ReadonlySet<string> | undefined;
  /** Set while a command waits for an event. Ends the wait, as a timeout would or with an error. */
  unblock: ((withError: boolean) => void) | undefined;
  /** A command that has waited for data is running again. */
  runsAgain = false;
  /** Set by a blocking command that has found nothing. */
  awaited: KeyWait | undefined;
  /** The key that has data for a blocking command. */
  readyKey: ByteString | undefined;
  /** Set while a blocking pop over several groups tries its `readyKey` alone. Call it if that key is empty. */
  missedKey: (() => void) | undefined = undefined;
  /** The blocking command has found nothing before. */
  hasWaited = false;
  /** The command has found nothing in committed data, so `hasWaited` outlasts a lost leadership. */
  isWaitCertain = false;
  /** The keys of the present command lie in several groups. */
  spansGroups = false;
  /** The present command has reached for keys of other groups. It will be taken back, and a transaction will run it again. */
  needsOtherGroups = false;
  outgrowsReply = false;
  wantedValue: WantedValue | undefined = undefined;
  stagedValue: StagedValue | undefined = undefined;
  /** The client has closed its side of the connection. It still reads replies, but a command must not wait for ever. */
  inputEnded = false;
  /** When the present or the last command began to run; monotonic. */
  commandStartedMs = 0;
  /** Set during a long read. Called when the client leaves, so that a long count of rows ends early. */
  cancel: (() => void) | undefined;

  /** A command waits for an event, or for the end of CLIENT PAUSE. */
  get isBlocked(): boolean {
    return (this.unblock !== undefined && !this.runsAgain) || this.phase === "paused";
  }
}
