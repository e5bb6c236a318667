// The state of a client, as the server keeps it. Commands change it, and CLIENT LIST shows it.
import type { ByteString, Span } from "../../../base/index";
import type { TrackedClient } from "../tracking/tracked-client";
import type { KeyWait } from "../blocking/key-wait";
import type { StagedValue, WantedValue } from "../table/data-context";

/** A command that is traced, until it has its reply. */
export interface CommandTrace {
  readonly span: Span;
  /** Ends the trace if the command has its reply, or if the client has left. */
  check(): void;
}

export class ClientState {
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
  /** True if this connection represents a client of another node. Its commands are never forwarded again. */
  isStandIn = false;
  /** This many further requests go to a stand-in, because an earlier one has needed it. */
  standInRequests = 0;
  /** True if this connection runs requests from HTTP (requests/). They see one database, also in cluster mode. */
  isRequest = false;
  /** REPLCONF all-shards: `basalt export` sees one database, also in cluster mode. */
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
  /** The blocking command has found nothing before. */
  hasWaited = false;
  /** The keys of the present command lie in several groups. */
  spansGroups = false;
  /** The present command has reached for keys of other groups. It will be taken back, and a transaction will run it again. */
  reachesFar = false;
  outgrowsReply = false;
  wantedValue: WantedValue | undefined = undefined;
  stagedValue: StagedValue | undefined = undefined;
  /** CLIENT PAUSE holds the present command back. */
  isHeld = false;
  /** The client has closed its side of the connection. It still reads replies, but a command must not wait for ever. */
  inputEnded = false;
  /** When the present or the last command began to run; monotonic. */
  commandStartedMs = 0;
  /** Set during a long read. Called when the client leaves, so that a long count of rows ends early. */
  cancel: (() => void) | undefined;

  /** A command waits for an event, or for the end of CLIENT PAUSE. */
  get isBlocked(): boolean {
    return (this.unblock !== undefined && !this.runsAgain) || this.isHeld;
  }
}
