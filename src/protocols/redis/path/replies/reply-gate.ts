// A gate in a reply stream (reply-stream.ts), and the messages of other clients that stand or wait there.
import type { User } from "../../../../database/access/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { AwaitedBatch, ReleaseSource, ReleaseWaiter, Site } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import type { Command } from "../../table/command";

export interface Gate {
  /** The offset in the connection's stream where the first reply of this gate begins. */
  start: number;
  /** The replies wait for this batch. 0 if they only wait for the gates before this one. */
  source: ReleaseSource;
  sequence: number;
  /** A part of the first reply was already sent, by a long read. */
  readonly continues: boolean;
  /** The command of each reply, to record its latency. */
  readonly commands: Command[];
  readonly startedMs: number;
  /** Indexes of commands without a reply (CLIENT REPLY OFF). They need no error if the batch is lost. */
  silent: Set<number> | undefined;
  /** Messages among the replies. */
  messages: PushedMessage[] | undefined;
  /**
   * One of the commands changed the state of the client, such as its database. If its reply is lost, that state is
   * unknown.
   */
  changesClient: boolean;
  /** The commands that run again if the batch is lost. Others, such as PING, keep their replies. */
  kept: KeptCommand[] | undefined;
  /** A reply depends on the batch, but its command cannot run again. */
  hasUnkept: boolean;
}

/** A command with the state that its client had. */
export interface KeptCommand {
  readonly args: Arguments;
  /** Only for EXEC. */
  readonly queued: readonly { readonly args: Arguments }[] | undefined;
  readonly hasWatched: boolean;
  readonly mayBlock: boolean;
  readonly hasWaited: boolean;
  readonly site: Site;
  readonly database: number;
  readonly protocol: 2 | 3;
  readonly user: User;
  readonly seesAllShards: boolean;
  readonly author: ByteString | undefined;
  /** The offsets of its reply from the start of the gate. */
  start: number;
  end: number;
}

export interface PushedMessage {
  /** Offsets from the start of the gate. */
  readonly start: number;
  readonly end: number;
  /** The batch of the gate's source for which the message waits. 0 if it waits for none. */
  readonly sequence: number;
  /** The number of replies of the gate that precede the message. */
  readonly repliesBefore: number;
}

export function newGate(
  start: number,
  source: ReleaseSource,
  sequence: number,
  startedMs: number,
  continues = false,
): Gate {
  return {
    start,
    source,
    sequence,
    continues,
    commands: [],
    startedMs,
    silent: undefined,
    messages: undefined,
    changesClient: false,
    kept: undefined,
    hasUnkept: false,
  };
}

/** A message that arrived while a reply was being written. It is dropped if its batch is lost meanwhile. */
export class DeferredMessage implements ReleaseWaiter {
  isLost = false;

  constructor(
    readonly bytes: Buffer,
    readonly awaited: AwaitedBatch | undefined,
  ) {}

  released(): void {
    // Nothing to do: `settle` puts the message behind the reply.
  }

  lost(): void {
    this.isLost = true;
  }
}
