// A client and its server, as all layers of the path see them. Commands see only the services in table/context.ts.
import type { Tracer } from "../../../base/primitives/index";
import type { Confirmations } from "../../../database/facade/index";
import type { ForwardAnswer, ForwardedRequest, Retries } from "../../../database/dispatch/index";
import type { Evaluator, Reader, ReleaseSource, Session, Site } from "../../../database/kv/index";
import type { CommandParser, OutputBlock, ParserLimits } from "../../../formats/resp/index";
import type { CommandRuns } from "../accounting/command-runs";
import type { KeyWait } from "../blocking/key-wait";
import type { LongReadQueue } from "../clients/long-read-queue";
import type { ReplyBacklog } from "../clients/reply-backlog";
import type { Command as AnyCommand } from "../table/command";
import type { ClientServices, Command, CommandContext, ServerServices } from "../table/context";
import type { ClientState, Peer } from "./client-state";
import type { CommandForwarder } from "./forwarding/command-forwarder";
import type { Loss } from "./replies/lost-replies";
import type { KeptCommand } from "./replies/reply-gate";
import type { SharedTransactions } from "./spanning/shared-transactions";

export interface Client extends CommandContext, ClientServices, ClientState {
  readonly server: PathServer;
  readonly origin: Origin;
  readonly caller: Caller;
  readonly parser: CommandParser;
  args: ClientServices["args"];
  /** The group that runs the current command, and its evaluator if this node has one. */
  site: Site;
  evaluator: Evaluator;
  session: Session;
  reader: Reader;
  /** Short commands that were answered but not timed yet. They share the time that all of them took. */
  readonly timedTogether: CommandRuns;
  readonly retries: Retries;
  /** Set while the outcome of earlier commands is in doubt. Its one sequence is released when that ends. */
  recovery: (ReleaseSource & { cancel(): void; close(): void }) | undefined;
  /** A command is running, waits for its commit, or is under way to another node. */
  readonly isBusy: boolean;
  /** Bytes have arrived behind the current command. */
  readonly hasCommandsAhead: boolean;
  /** A parser for these bytes. */
  ahead(): CommandParser;
  /** Passes over commands that `ahead` has found. Something else runs them. */
  skip(count: number): void;
  /** Runs these encoded commands again, before the client's next ones. */
  repeat(commands: Buffer): void;
  /** Runs `step`, which may write replies, and then the client's next commands. */
  resume(step: () => void): void;
  /** `closeAfterReply` for callers outside this client's commands. A command under way still gets its reply. */
  finishAndClose(): void;
}

/** Where a client's bytes come from, and where its replies go: a connection, a request of the HTTP router, or a detached client. */
export interface Origin {
  readonly peer: Peer;
  /** Replies of this size are sent before the next command runs. If the peer still has this much to read, that command waits. */
  readonly limitBytes: number;
  /** It takes a reply only whole, so a long read never waits for it. */
  readonly gathersReplies?: boolean;
  /** Its commands begin traces. Those of others join the trace of the request that has brought them. */
  readonly beginsTraces?: boolean;
  /** It takes no input at present. */
  readonly isPaused?: boolean;
  /** Takes ownership of the block. */
  write(block: OutputBlock): void;
  /** Sends bytes that are valid only during the call. Returns false if it cannot. */
  writeBorrowed?(parts: readonly Buffer[]): boolean;
  /** More or less output waits than before. */
  outputChanged?(): void;
  /** All that could be sent has been. */
  flushed?(): void;
  /** A long read has sent a part of this size. Calls `next` when the peer has caught up or has left. */
  awaitReader?(partBytes: number, next: () => void): void;
  /** All complete commands are taken. Returns true if the origin has done something that needs another look. */
  ranDry?(): boolean;
  /** Drops the input. The client gets the replies to the commands that have run, then this error, and ends. */
  refuseInput?(error: string): void;
  /** A command has certainly not run, because this node does not lead. */
  refused?(): void;
  /** The last reply is written. */
  end(): void;
  /** Replies are dropped. */
  destroy(): void;
}

/** The steps that differ between a client of this node (connection/own-caller.ts) and a stand-in (stand-ins/stand-in.ts). */
export interface Caller {
  /** Its commands go to other nodes if this one does not lead. */
  readonly mayForward: boolean;
  readonly receipts: ReceiptRules | undefined;
  /** Checks the command in `args`, and passes it on. */
  take(): void;
  /** The reply rests on batch `sequence`, or on earlier replies. If these are lost, the command may have to run again. */
  keep?(command: Command, sequence: number): void;
  /** A blocking command has found nothing. This is certain when batch `sequence` is committed. */
  foundNothing(command: Command, wait: KeyWait, sequence: number): void;
  /** The reply is written, and is about to join the stream. */
  replying(command: AnyCommand): void;
  /** Returns true if it takes care of lost replies. Otherwise errors replace them. */
  recovers(loss: Loss): boolean;
}

/** How a forwarded command runs at most once (stand-ins/reply-log.ts). */
export interface ReceiptRules {
  /** The current command came with a ticket. */
  readonly hasTicket: boolean;
  /** The group that has its receipt. */
  readonly site: Site | undefined;
  mayRun(command: Command, evaluator: Evaluator): boolean;
  /** Whether the ticket names another group than this one. Then the command must end in its first turn. */
  isForOtherGroup(evaluator: Evaluator): boolean;
  /** The command needs a transaction. Returns true if the client's own node has to coordinate it. */
  handsBack(): boolean;
  /** The command has run, and its evaluation is about to finish. */
  evaluated(command: Command, session: Session, evaluator: Evaluator): void;
}

/** Encoded commands. The replies to the prelude, which is MULTI and the queued commands of an EXEC, are dropped. */
export type Submission = Pick<ForwardedRequest, "command" | "count" | "prelude" | "preludeCommands">;

/** Runs commands on a client that has no connection. */
export interface Runner<Commands = Submission> {
  /** `done` is called exactly once, possibly before this method returns. */
  run(commands: Commands, done: (outcome: ForwardAnswer) => void): void;
  /** Commands that are still running end as `unknown`, since they may take effect. */
  close(): void;
}

export interface PathServer extends ServerServices {
  readonly clients: ReadonlyMap<number, Client>;
  standInRepliesTotal: number;
  readonly parserLimits: Partial<ParserLimits>;
  readonly forwarder: CommandForwarder | undefined;
  readonly sharedTransactions: SharedTransactions;
  readonly longReadQueue: LongReadQueue;
  readonly replyBacklog: ReplyBacklog;
  readonly tracer: Tracer | undefined;
  readonly confirmations: Confirmations;
  /** Placeholders that count unknown commands, refused commands, protocol errors, and the AWAIT of other nodes. */
  readonly unknownCommands: Command;
  readonly rejectedCommands: Command;
  readonly protocolErrors: Command;
  readonly awaits: Command;
  /** Creates a stand-in whose commands run on this evaluator, whatever their keys. */
  standInOn(
    evaluator: Evaluator,
    connection: number,
  ): Runner<ForwardedRequest> & { readonly client: ClientState };
  /** Creates a client with the state that these commands had. */
  newRepetition(commands: readonly KeptCommand[], retries: Retries): Runner;
  forget(client: Client): void;
  /** Sends what other clients have pushed to this one, in one write. */
  flushAtTurnEnd(client: { flush(): void }): void;
}
