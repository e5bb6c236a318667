// Keeps a client from noticing that this node has lost a leadership while replies waited for their commit.
//
// The gates of these replies stay closed, and the client runs no further command. The log of the next leader then shows what became of each
// batch (kv/batches/doubt.ts):
//
//   done      the replies are true, and leave as they are
//   not run   the commands run again, wherever the leader is now. Their new replies replace the old ones
//   unknown   errors replace the replies
//
// Example: a client has sent `INCR k`, `PING` and `GET k`, and the batch of the INCR is replaced. INCR and GET run again. PONG keeps its place.
import type { Wait } from "../../../../database/dispatch/index";
import type { ReleaseSource, ReleaseWaiter, Verdict } from "../../../../database/kv/index";
import { ERR_NOT_PROPOSED, ERR_UNKNOWN_OUTCOME } from "../../dispatch-errors";
import { isLost, replaceByErrors, replaceKept } from "../replies/lost-replies";
import type { Loss } from "../replies/lost-replies";
import type { Gate, KeptCommand } from "../replies/reply-gate";
import type { Client, Runner } from "../client";
import { encodeArguments, preludeOf } from "../forwarding/command-forwarder";

interface HeldGate {
  readonly gate: Gate;
  readonly loss: Loss;
  verdict: Verdict | undefined;
}

const NIL = { 2: Buffer.from("*-1\r\n"), 3: Buffer.from("_\r\n") } as const;
const NOT_RUN = Buffer.from(`-${ERR_NOT_PROPOSED}\r\n`);

/** As a source of batches, a recovery has the one sequence 1. It is released when the recovery ends. */
export class Recovery implements ReleaseSource {
  releasedSequence = 0;
  /** In the order of the replies. */
  private readonly held: HeldGate[] = [];
  private readonly waiters: ReleaseWaiter[] = [];
  /** How the commands of each loss wait for a leader. Undefined if they must not run again. */
  private readonly waits = new Map<Loss, Wait | undefined>();
  private isRepeating = false;
  /** The commands run again on a client of their own, which forwards, waits and blocks like any other. */
  private repetition: { readonly runner: Runner; readonly mayBlock: boolean } | undefined;

  /** `recovered` is called when all replies are true again. */
  constructor(
    private readonly client: Client,
    private readonly recovered: () => void,
  ) {}

  waitFor(_sequence: number, waiter: ReleaseWaiter): void {
    this.waiters.push(waiter);
  }

  /** Takes over the gates of the lost group, from the first lost one on. A later read has to follow a write that runs again. */
  hold(loss: Loss): void {
    const { source } = loss;
    const gates = this.client.replies.closedGates;
    let sequence = 0;
    for (const gate of gates.slice(gates.findIndex((each) => isLost(each, loss)))) {
      if (gate.source !== source) continue;
      const held: HeldGate = { gate, loss, verdict: undefined };
      sequence = Math.max(sequence, gate.sequence);
      gate.source = this;
      gate.sequence = 1;
      this.held.push(held);
      source.doubt!.whenDecided(sequence, (verdict) => {
        held.verdict = verdict;
        this.advance();
      });
    }
    const places = new Map(gates.map((gate, at) => [gate, at]));
    this.held.sort((one, other) => places.get(one.gate)! - places.get(other.gate)!);
  }

  /** The client has left, or has to. A blocking command must not take data that nobody will receive. */
  cancel(): void {
    if (this.repetition?.mayBlock === true) this.client.cutOff();
  }

  /** The connection is gone. */
  close(): void {
    this.repetition?.runner.close();
    this.held.length = 0;
    this.advance();
  }

  private advance(): void {
    const { client, held } = this;
    while (!this.isRepeating && held[0]?.verdict !== undefined) {
      const first = held.shift()!;
      if (first.verdict === "done") first.gate.sequence = 0;
      else if (first.verdict === "unknown") this.refuse(first, ERR_UNKNOWN_OUTCOME);
      else this.repeat(first);
    }
    client.replies.released();
    if (this.isRepeating || held.length > 0 || this.releasedSequence > 0) return;
    this.releasedSequence = 1;
    this.recovered();
    for (const waiter of this.waiters.splice(0)) waiter.released();
  }

  private refuse({ gate, loss }: HeldGate, error: string): void {
    const { client } = this;
    const told = (): void => client.server.accounting.lost(error);
    client.replies.rewrite([gate], (_, bytes, writer) =>
      replaceByErrors(gate, loss, error, bytes, writer, told),
    );
    if (gate.changesClient) client.closeAfterReply();
  }

  private repeat(held: HeldGate): void {
    const { client } = this;
    const { gate, loss } = held;
    const commands = gate.kept ?? [];
    if (gate.hasUnkept) return this.refuse(held, ERR_NOT_PROPOSED);
    const replace = (replies: readonly Buffer[]): void =>
      client.replies.rewrite([gate], (_, bytes, writer) => replaceKept(gate, loss, replies, bytes, writer));
    if (commands.length === 0) return replace([]);
    const isFirst = !this.waits.has(loss);
    // A node loses its groups together. That is one interruption.
    const startedMs = this.waits.size === 0 ? gate.startedMs : undefined;
    if (isFirst) this.waits.set(loss, client.retries.next(commands[0]!.site, startedMs));
    const wait = this.waits.get(loss);
    if (wait === undefined) return this.refuse(held, ERR_NOT_PROPOSED);
    this.isRepeating = true;
    const start = (): void =>
      this.run(commands, [], (replies) => {
        this.isRepeating = false;
        if (!client.isClosed) replace(replies);
        this.advance();
      });
    if (isFirst) wait(start);
    else client.server.scheduler.atTurnEnd("evaluate", start);
  }

  /** Runs the commands that have no reply yet, as many together as agree in the state of the client. */
  private run(
    commands: readonly KeptCommand[],
    replies: Buffer[],
    done: (replies: readonly Buffer[]) => void,
  ): void {
    const { client } = this;
    // The lost leadership counts as a change of the watched keys.
    while (commands[replies.length]?.hasWatched === true)
      replies.push(NIL[commands[replies.length]!.protocol]);
    const first = commands[replies.length];
    if (first?.mayBlock === true && (client.isClosing || client.inputEnded)) client.cutOff();
    if (first === undefined || client.isClosed) return done(replies);
    let end = replies.length + 1;
    while (end < commands.length && mayFollow(commands[end]!, first)) end++;
    const together = commands.slice(replies.length, end);
    const runner = client.server.newRepetition(together, client.retries);
    this.repetition = { runner, mayBlock: first.mayBlock };
    let missing = together.length;
    const ended = (): void => {
      runner.close();
      this.repetition = undefined;
      if (replies.length < end) client.cutOff();
      this.run(commands, replies, done);
    };
    for (const { args, queued } of together) {
      const preludeCommands = queued === undefined ? 0 : queued.length + 1;
      runner.run(
        { prelude: preludeOf(queued), preludeCommands, command: encodeArguments(args), count: 1 },
        (outcome) => {
          if (outcome.kind === "answered") replies.push(outcome.replies > 0 ? outcome.reply : NOT_RUN);
          if (--missing === 0) client.server.scheduler.atTurnEnd("evaluate", ended);
        },
      );
    }
  }
}

function mayFollow(next: KeptCommand, { author, database, hasWaited, protocol, user }: KeptCommand): boolean {
  const hasSameState = next.database === database && next.protocol === protocol && next.user === user;
  return hasSameState && next.author === author && !next.hasWatched && !hasWaited && !next.hasWaited;
}
