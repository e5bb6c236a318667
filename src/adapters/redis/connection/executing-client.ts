// A connection and its server, as the execution of commands sees them.
import type { Tracer } from "../../../base/index";
import type { Confirmations } from "../../../database/index";
import type { CommandParser, ParserLimits } from "../../../resp/index";
import type { Evaluator, Reader, Session, Site } from "../../../kv/index";
import type { ClientMemory } from "../clients/client-memory";
import type { LongReadQueue } from "../clients/long-read-queue";
import type { ReplyBacklog } from "../clients/reply-backlog";
import type { Stranger } from "../clients/strangers";
import type { CommandForwarder } from "../forwarding/command-forwarder";
import type { PipelinedClient } from "../forwarding/pipeline";
import type { ReplyLog } from "../forwarding/reply-log";
import type { RequestRunner } from "../forwarding/spanning-command";
import type { Command, ServerServices } from "../table/context";
import type { RecoveringClient, Recovery } from "./recovery/recovery";
import type { HotKeys } from "./spanning/hot-keys";
import type { ClientContext } from "./client-context";

/** The server, as connections see it. */
export interface ConnectionServer extends ServerServices {
  readonly clients: ReadonlyMap<number, ClientContext>;
  standInRepliesTotal: number;
  readonly parserLimits: Partial<ParserLimits>;
  readonly forwarder: CommandForwarder | undefined;
  readonly hotKeys: HotKeys;
  readonly clientMemory: ClientMemory;
  readonly longReadQueue: LongReadQueue;
  readonly replyBacklog: ReplyBacklog;
  readonly tracer: Tracer | undefined;
  readonly newRepetition: RecoveringClient["server"]["newRepetition"];
  readonly confirmations: Confirmations;
  /** Creates a stand-in whose commands run on this evaluator, whatever their keys. */
  standInOn(evaluator: Evaluator, connection: number): RequestRunner;
  /** Placeholders that count unknown commands, refused commands and protocol errors. */
  readonly unknownCommands: Command;
  readonly rejectedCommands: Command;
  readonly protocolErrors: Command;
  readonly awaits: Command;
  readonly strangers: { heard(client: Stranger): void };
  forget(client: ClientContext): void;
  /** Sends what other clients have pushed to this one, in one write. */
  flushAtTurnEnd(client: { flush(): void }): void;
}

/** A connection, as the execution of its commands sees it. */
export interface ExecutingClient extends PipelinedClient {
  readonly server: ConnectionServer;
  session: Session;
  reader: Reader;
  /** Only for the stand-in of another node's client. */
  readonly replyLog: ReplyLog | undefined;
  readonly recovery: Recovery | undefined;
  /** No input, command or reply waits, and no state of the client changes the way of its next command. A quiet command does not count. */
  readonly isQuiet: boolean;
  /** The first command on data is forwarded. Later ones may take a shorter way. */
  beginForwarding(): void;
  /** Bytes have arrived behind the present command. */
  readonly hasCommandsAhead: boolean;
  /** A parser for the commands that have arrived behind the present one. Undefined if nothing has. */
  ahead(): CommandParser | undefined;
  /** Passes over commands that `ahead` has found. Something else runs them. */
  skip(count: number): void;
  /** Chooses the group that runs the present command. Returns an error if there is none. */
  place(command: Command): string | undefined;
  /** Makes this group the host of a command whose keys lie in several. */
  enter(site: Site): void;
}
