// The replies of one connection, in request order. A reply is held back until it is true: until the batch on which it
// depends is committed.
//
// All replies are written into one buffer. A *gate* marks an offset in it: the bytes from there on may be sent when a
// given batch is released, that is, committed. Until then the gate is closed. Everything before the first closed gate may
// be sent in one write.
//
// Example: a client sends GET, SET and GET. Its INCR arrives one turn later, so its effect belongs to the next batch.
//
//   command      depends on    reply     gate
//   GET a        nothing       $1 5      none: it is sent at the end of the turn
//   SET b 1      batch 7       +OK       a gate for batch 7 begins here
//   GET c        nothing       $-1       it keeps its place, so it waits at the same gate
//   INCR b       batch 8       :2        a gate for batch 8 begins here
//
// - Batch 7 is released: the replies to SET and GET c are sent in one write.
// - Leadership is lost before batch 8 is released: the reply to INCR is in doubt.
//
// Batches may belong to different groups. When one group is lost, only the replies that waited for it are replaced
// (lost-replies.ts).
//
// Messages from other clients (pub/sub, MONITOR) stand between whole replies and wait at gates, too. A message whose
// batch is lost is dropped without an error.
//
// A stream belongs to its connection and one JavaScript thread.
import { RingQueue, assert } from "../../../../base/primitives/index";
import type { Clock } from "../../../../base/primitives/index";
import { isReleased } from "../../../../database/kv/index";
import type { AwaitedBatch, ReleaseSource, ReleaseWaiter } from "../../../../database/kv/index";
import { ReplyWriter } from "../../../../formats/resp/index";
import type { OutputBlock, OutputBlockPool } from "../../../../formats/resp/index";
import { CommandRuns } from "../../accounting/command-runs";
import { ERR_NOT_PROPOSED, ERR_UNKNOWN_OUTCOME } from "../../dispatch-errors";
import type { Command } from "../../table/command";
import { isLost, repliesFromFirstDenied, replaceByErrors } from "./lost-replies";
import type { Loss } from "./lost-replies";
import { DeferredMessage, newGate } from "./reply-gate";
import type { Gate, KeptCommand } from "./reply-gate";
import { ReplyMode } from "./reply-mode";

const NOTHING = Buffer.alloc(0);

/** The surroundings of a stream, and its callbacks to the connection. */
export interface ReplyStreamScope {
  readonly clock: Clock;
  readonly pool: OutputBlockPool;
  readonly origin: {
    readonly peer: { readonly bufferedBytes: number };
    write(block: OutputBlock): void;
    writeBorrowed?(parts: readonly Buffer[]): boolean;
  };
  /** Replies were sent or replaced, so there may be room for more. The evaluator may be the caller: run no commands. */
  roomMade(): void;
  /** The client has received a part of a reply that cannot be completed. The connection must end. */
  brokenOff(): void;
  /** The reply to a command that changed the client's state was lost. The client must reconnect. */
  stateLost(): void;
  /** Then a command may take effect although an earlier one of the same client is lost. */
  hasSeveralGroups?(): boolean;
  /** Is told first when replies are lost. Returns true if it takes care of them. Otherwise errors replace them. */
  recovers?(loss: Loss): boolean;
  /** An error has replaced a reply. */
  lost(error: string): void;
}

export class ReplyStream implements ReleaseWaiter {
  readonly writer: ReplyWriter;
  private readonly scope: ReplyStreamScope;
  /** Bytes passed to the socket so far. This is the offset in the stream of the writer's first byte. */
  private sentBytes = 0;
  /** Offset in the stream after the last complete reply. Bytes beyond it belong to a reply that is being written. */
  private answeredBytes = 0;
  private readonly gates = new RingQueue<Gate>(2);
  /** Commands whose replies wait for no gate. `send` records their latency. */
  private readonly ungated = new CommandRuns();
  private ungatedStartedMs = 0;
  /** A long read has completed a part of its reply. The part may have been sent, so it cannot be taken back. */
  private partStands = false;
  private isClosed = false;
  /** The number of commands that have their replies. */
  answeredCount = 0;
  /**
   * The number of replies before the first one that says that its command has not run. A stand-in cannot tell this from the
   * bytes, because a script may return the same error.
   */
  firstNotRun: number | undefined;
  /** Messages that came while a reply was being written. */
  private deferred: DeferredMessage[] = [];
  private deferredBytes = 0;
  /** A command is running. Messages are put behind its reply, even those that it causes itself. */
  private isReplying = false;
  /** CLIENT REPLY. */
  readonly mode = new ReplyMode();
  /** True while commands run. Their replies are sent together at the end, in one write. */
  held = false;
  /** The present command, if it can run again. */
  kept: KeptCommand | undefined = undefined;

  /** `source`: the evaluator of the present command. */
  constructor(
    scope: ReplyStreamScope,
    public source: ReleaseSource,
  ) {
    this.scope = scope;
    this.writer = new ReplyWriter(scope.pool);
  }

  /** No reply waits for a batch. */
  get isUngated(): boolean {
    return this.gates.length === 0;
  }

  /** The position in the writer where the present reply begins. Negative if a part of the reply is complete already. */
  get replyAt(): number {
    return this.partStands ? -1 : this.answeredBytes - this.sentBytes;
  }

  /** Output that waits here or in the socket. */
  get pendingBytes(): number {
    return this.writer.length + this.deferredBytes + this.scope.origin.peer.bufferedBytes;
  }

  /** All gates whose replies are not sent. */
  get closedGates(): Gate[] {
    return Array.from({ length: this.gates.length }, (_, i) => this.gates.at(i)!);
  }

  /** The first batch that a reply waits for; undefined if none does. Messages after the last reply do not count: they may never end. */
  get firstAwaited(): AwaitedBatch | undefined {
    let first: Gate | undefined;
    for (let i = 0; i < this.gates.length; i++) {
      const gate = this.gates.at(i)!;
      if (!isReleased(gate)) first ??= gate;
      if (first !== undefined && gate.commands.length > 0) return first;
    }
    return undefined;
  }

  /** The last batch that a reply waits for; undefined if none does. */
  get lastAwaited(): AwaitedBatch | undefined {
    for (let i = this.gates.length - 1; i >= 0; i--) {
      const gate = this.gates.at(i)!;
      if (gate.sequence > 0) return gate;
    }
    return undefined;
  }

  /** Replies wait for batches of several groups. Then the commit of `lastAwaited` says nothing about the others. */
  get awaitsSeveralGroups(): boolean {
    const source = this.lastAwaited?.source;
    for (let i = 0; i < this.gates.length; i++) {
      const gate = this.gates.at(i)!;
      if (gate.source !== source && !isReleased(gate)) return true;
    }
    return false;
  }

  /** True if bytes beyond the limit wait here or in the socket. */
  isOver(limitBytes: number): boolean {
    return this.writer.length >= limitBytes || this.scope.origin.peer.bufferedBytes >= limitBytes;
  }

  /** A command begins to run. Until `settle`, all bytes written belong to its reply. */
  beginReply(): void {
    this.isReplying = true;
  }

  /**
   * The command has replied or is suspended. Inserts messages that arrived meanwhile, unless they would split a reply.
   */
  settle(): void {
    this.isReplying = false;
    if (this.deferred.length === 0 || this.isWithinReply) return;
    this.deferredBytes = 0;
    for (const message of this.deferred.splice(0)) {
      if (!message.isLost) this.append(message.bytes, message.awaited);
    }
  }

  /**
   * Inserts a message between replies. It is sent when the awaited batch is committed and everything before it was sent.
   */
  push(bytes: Buffer, awaited: AwaitedBatch | undefined): void {
    if (this.isClosed) return;
    if (!this.isReplying && !this.isWithinReply && this.deferred.length === 0) {
      this.append(bytes, awaited);
      return;
    }
    const message = new DeferredMessage(bytes, awaited);
    if (awaited !== undefined && !isReleased(awaited)) awaited.source.waitFor(awaited.sequence, message);
    this.deferred.push(message);
    this.deferredBytes += bytes.length;
  }

  /**
   * The present reply is complete and waits for batch `sequence` of `source`; 0 if it only waits for earlier replies.
   * `changesClient`: the command has changed the state of the client.
   */
  answered(command: Command, sequence: number, startedMs: number, changesClient = false): void {
    if (this.mode.mutes(command)) this.dropReply();
    this.mode.next();
    this.answeredCount++;
    const start = this.answeredBytes;
    this.answeredBytes = this.sentBytes + this.writer.length;
    let gate = this.gates.last();
    const { kept } = this;
    // A command that may wait for long when it runs again must not hold back earlier replies.
    if (
      gate === undefined ||
      sequence > gate.sequence ||
      gate.source !== this.source ||
      kept?.mayBlock === true
    ) {
      if (gate === undefined && sequence === 0) {
        if (this.ungated.total > 0 && this.ungatedStartedMs !== startedMs)
          this.recordUngated(this.scope.clock.monotonicMs());
        this.ungatedStartedMs = startedMs;
        this.ungated.add(command);
        this.partStands = false;
        return;
      }
      gate = this.openGate(start, this.source, sequence, startedMs);
    }
    if (this.answeredBytes === start && !this.partStands) {
      gate.silent ??= new Set();
      gate.silent.add(gate.commands.length);
    }
    gate.commands.push(command);
    if (changesClient) gate.changesClient = true;
    if (kept !== undefined) this.keep(kept, gate, start);
    else if (sequence > 0) gate.hasUnkept = true;
    this.partStands = false;
  }

  private keep(kept: KeptCommand, gate: Gate, start: number): void {
    this.kept = undefined;
    kept.start = start - gate.start;
    kept.end = this.answeredBytes - gate.start;
    gate.kept ??= [];
    gate.kept.push(kept);
  }

  /** Puts a gate without replies of its own before the present reply. */
  holdBack({ source, sequence }: AwaitedBatch, startedMs: number): void {
    this.openGate(this.answeredBytes, source, sequence, startedMs);
  }

  /** The present reply will say that its command has not run. */
  notRun(): void {
    this.firstNotRun ??= this.answeredCount;
  }

  /**
   * Removes the present, incomplete reply. Returns false if the client may have received a part of it. Then the
   * connection ends.
   */
  takeBack(): boolean {
    if (this.partStands) {
      this.breakOff();
      return false;
    }
    this.writer.rollback(this.answeredBytes - this.sentBytes);
    return true;
  }

  /**
   * Completes a part of a long read's reply, and sends it unless an earlier reply is held back. The part cannot be
   * taken back.
   */
  sendPart(command: Command): void {
    if (this.gates.length > 0 || this.isClosed) return;
    if (this.sentBytes + this.writer.length === this.answeredBytes) return;
    if (this.mode.mutes(command)) return this.dropReply();
    this.answeredBytes = this.sentBytes + this.writer.length;
    this.partStands = true;
    this.send();
  }

  /** Sends the whole present reply without a copy. It must be true already. Returns false if it has to be written as usual. */
  sendBorrowed(parts: readonly Buffer[]): boolean {
    const isNext = this.isUngated && this.writer.length === 0 && this.mode.isOn && !this.isClosed;
    return isNext && this.scope.origin.writeBorrowed?.(parts) === true;
  }

  /** Sends all bytes before the first closed gate, in one write. `readMs` is the clock, if it was just read. */
  send(readMs?: number): void {
    if (this.isClosed) return;
    const { clock, origin } = this.scope;
    if (this.ungated.total > 0) this.recordUngated(readMs ?? clock.monotonicMs());
    let first = this.gates.peek();
    if (first !== undefined && isReleased(first)) {
      const nowMs = readMs ?? clock.monotonicMs();
      for (; first !== undefined && isReleased(first); first = this.gates.peek()) {
        const elapsedUs = (nowMs - first.startedMs) * 1000;
        for (const command of first.commands) command.latencyUs.record(elapsedUs);
        this.gates.shift();
      }
    }
    const bytes = (first === undefined ? this.answeredBytes : first.start) - this.sentBytes;
    if (bytes === 0) return;
    const block = this.writer.take(bytes);
    assert(block !== undefined, "there are bytes to take");
    this.sentBytes += bytes;
    origin.write(block);
  }

  /** The connection is gone. A long command goes on, so its incomplete reply stays: a script reads the replies to its calls there. */
  close(): void {
    this.isClosed = true;
    this.deferred = [];
    this.deferredBytes = 0;
    this.gates.clear();
    const dropped = this.writer.take(this.partStands ? this.writer.length : this.replyAt);
    if (dropped !== undefined) this.scope.pool.release(dropped);
    this.answeredBytes = this.sentBytes;
  }

  /** The batch of one or more gates is committed. */
  released(): void {
    if (!this.held) this.send();
    this.scope.roomMade();
  }

  /** Replaces the replies that will never be true with errors. `ReleaseWaiter` explains the arguments. */
  lost(firstUnknown: number, firstNotProposed: number, source: ReleaseSource): void {
    if (this.isClosed || this.gates.length === 0) return;
    this.send();
    // "Not run" would also be said of later commands: those at the same gate, and the rest of a forwarded request.
    const mayDeny = this.scope.hasSeveralGroups?.() !== true;
    const loss = { source, firstUnknown, firstNotProposed: mayDeny ? firstNotProposed : Infinity };
    const gates = this.closedGates;
    const lost = gates.filter((gate) => isLost(gate, loss));
    if (lost.length === 0) return;
    if (lost.some(({ continues }) => continues)) return this.breakOff();
    if (this.scope.recovers?.(loss) === true) return;
    const denied = repliesFromFirstDenied(gates, loss);
    if (denied > 0) this.firstNotRun = Math.min(this.firstNotRun ?? Infinity, this.answeredCount - denied);
    this.rewrite(lost, (gate, bytes, writer) => {
      const error = gate.sequence >= loss.firstNotProposed ? ERR_NOT_PROPOSED : ERR_UNKNOWN_OUTCOME;
      replaceByErrors(gate, loss, error, bytes, writer, () => this.scope.lost(error));
    });
    this.send();
    if (lost.some(({ changesClient }) => changesClient)) this.scope.stateLost();
    this.scope.roomMade();
  }

  /** Replaces the bytes of these gates, which are in order, by what `write` writes. The gates then wait for no batch. */
  rewrite(changed: readonly Gate[], write: (gate: Gate, bytes: Buffer, writer: ReplyWriter) => void): void {
    const { answeredBytes, closedGates: gates, sentBytes: origin, writer } = this;
    // There are no bytes if CLIENT REPLY suppressed all replies.
    const block = writer.take();
    const bytes = block?.filled() ?? NOTHING;
    const offsets = [...gates.map(({ start }) => start - origin), answeredBytes - origin];
    writer.bytesFrom(bytes, 0, offsets[0]!);
    let next = 0;
    this.gates.clear();
    gates.forEach((gate, at) => {
      gate.start = origin + writer.length;
      if (gate !== changed[next]) {
        writer.bytesFrom(bytes, offsets[at]!, offsets[at + 1]!);
        return this.gates.push(gate);
      }
      next++;
      write(gate, bytes.subarray(offsets[at], offsets[at + 1]), writer);
      gate.sequence = 0;
      gate.messages = undefined;
      gate.kept = undefined;
      gate.silent = undefined;
      gate.hasUnkept = false;
      if (origin + writer.length > gate.start) this.gates.push(gate);
    });
    this.answeredBytes = origin + writer.length;
    // The replies may be followed by the beginning of an unfinished one.
    writer.bytesFrom(bytes, answeredBytes - origin, bytes.length);
    if (block !== undefined) this.scope.pool.release(block);
  }

  private openGate(start: number, source: ReleaseSource, sequence: number, startedMs: number): Gate {
    const gate = newGate(start, source, sequence, startedMs, this.partStands);
    this.gates.push(gate);
    if (sequence > 0) source.waitFor(sequence, this);
    return gate;
  }

  /** Whether a reply is incomplete: some of its bytes are in the writer, or a part of it was sent. */
  private get isWithinReply(): boolean {
    return this.partStands || this.sentBytes + this.writer.length > this.answeredBytes;
  }

  private append(bytes: Buffer, awaited: AwaitedBatch | undefined): void {
    const start = this.answeredBytes;
    this.writer.bytesFrom(bytes, 0, bytes.length);
    const end = this.sentBytes + this.writer.length;
    this.answeredBytes = end;
    let gate = this.gates.last();
    const waits = awaited !== undefined && !isReleased(awaited);
    if (waits && (gate?.source !== awaited.source || awaited.sequence > gate.sequence)) {
      gate = this.openGate(start, awaited.source, awaited.sequence, this.scope.clock.monotonicMs());
    }
    if (gate === undefined) return;
    gate.messages ??= [];
    const sequence = waits ? awaited.sequence : 0;
    const repliesBefore = gate.commands.length;
    gate.messages.push({ start: start - gate.start, end: end - gate.start, sequence, repliesBefore });
  }

  private dropReply(): void {
    this.writer.rollback(this.answeredBytes - this.sentBytes);
  }

  private breakOff(): void {
    this.close();
    this.scope.brokenOff();
  }

  private recordUngated(nowMs: number): void {
    const { ungated } = this;
    const elapsedUs = (nowMs - this.ungatedStartedMs) * 1000;
    for (let i = 0; i < ungated.length; i++)
      ungated.commandAt(i).latencyUs.record(elapsedUs, ungated.timesAt(i));
    ungated.clear();
  }
}
