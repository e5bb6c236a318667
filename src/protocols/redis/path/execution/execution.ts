// Runs the commands that need no evaluation, or more than one turn, and ends every command that has run on this node.
import { effectsTooLarge } from "../../../../database/kv/index";
import type { Evaluator, Steps } from "../../../../database/kv/index";
import {
  ERR_NOT_PROPOSED,
  ERR_REPLY_TOO_LARGE,
  ERR_TOO_LARGE,
  ERR_TRANSACTION_TOO_LARGE,
} from "../../dispatch-errors";
import type { Command, EvaluatedFunction } from "../../table/context";
import type { Client } from "../client";
import type { CommandLife } from "../command-life";
import { isTooLongToKeep, mustRunOnce } from "../recovery/command-keeper";
import { afterEarlierCommands } from "../routing/earlier-commands";
import { ALL_GROUPS } from "../routing/sites";
import { readLong, readOverGroups, replyTooLarge, runLocally, writeLong } from "./long-forms";
import { PreparedWrite } from "./prepared-writes";
import { stageAhead } from "./values-ahead";
import { WriteOrder } from "./write-order";

/** The state that a waiting evaluation keeps for its next try, if that is in the same group. */
export interface Retry {
  readonly evaluator: Evaluator;
  readonly attempt: number;
  /** The leadership was confirmed after the command had arrived. */
  readonly isConfirmed: boolean;
}

/** The ways back to the router. */
export interface Routes {
  /** The command has waited. Its keys may belong to another group by now. */
  again(command: Command, retry?: Retry): void;
  /** It has reached for keys of other groups, and was taken back. */
  overGroups(command: Command): void;
  /** Its groups cannot run it together. */
  transact(command: Command): void;
  /** Runs it again when a node leads. `startedMs`: when a leader has begun it. */
  awaitLeader(command: Command, startedMs?: number): void;
}

export class Execution {
  readonly order = new WriteOrder();
  /** This node's replica lacked the keys of a stale read. */
  private hasMissedKeys = false;

  constructor(
    private readonly client: Client,
    private readonly life: CommandLife,
    private readonly routes: Routes,
  ) {}

  /** Returns false if the command needs an evaluation. */
  runsWithoutLeader(command: Command): boolean {
    const { client } = this;
    const definition = command.spec.function;
    client.server.accounting.settle(client);
    if (definition.kind === "local") {
      const steps = definition.run(client);
      if (steps !== undefined) this.runSteps(command, steps);
      else if (command.publishes) this.published(command);
      else this.executed(command, 0);
    } else if (definition.withoutLeader?.(client) === true) {
      this.executed(command, 0);
    } else if (definition.askFirst !== undefined) {
      this.askFirst(command, definition.askFirst);
    } else if (mustRunOnce(command, client) && this.mayOvertakeRepetition) {
      this.afterEarlier(command, () => this.routes.again(command));
    } else {
      const parts = definition.inParts?.(client);
      if (parts === undefined) return false;
      this.runSteps(command, parts);
    }
    return true;
  }

  private askFirst(command: Command, ask: NonNullable<EvaluatedFunction["askFirst"]>): void {
    const { client } = this;
    let answer: string | undefined;
    const start = (done: (sequence: number) => void): void =>
      ask(client, (given) => {
        answer = given;
        done(0);
      });
    this.life.runLong(start, () => {
      if (answer === undefined)
        return this.routes.again(command, { evaluator: client.evaluator, attempt: 0, isConfirmed: false });
      client.reply.raw(answer);
      this.executed(command, 0);
    });
  }

  /** A message waits for the client's last write, and is lost with it. So its reply stands at that write's gate. */
  private published(command: Command): void {
    const { caller, replies } = this.client;
    const { source } = replies;
    caller.keep?.(command, 0);
    this.executed(command, 0);
    replies.source = source;
  }

  // ── Several turns ─────────────────────────────────────────────────────────────────────────────────────────────────

  private runLong(command: Command, start: (done: (sequence: number) => void) => void): void {
    this.client.draws = undefined;
    this.life.runLong(start, (sequence) => this.finished(command, sequence));
  }

  private runSteps(command: Command, steps: Steps): void {
    const start = (done: (sequence: number) => void): void => runLocally(this.client, steps, done);
    if (this.mayOvertakeRepetition) this.afterEarlier(command, () => this.runSteps(command, steps));
    else if (command.publishes) this.life.runLong(start, () => this.published(command));
    else this.runLong(command, start);
  }

  readAllGroups(command: Command): void {
    if (this.mayOvertakeRepetition) this.afterEarlier(command, () => this.routes.again(command));
    else this.runLong(command, (done) => readOverGroups(this.client, command, done));
  }

  /** An earlier command may still be lost, and run again. A command that would not run again with it has to wait. */
  private get mayOvertakeRepetition(): boolean {
    const { caller, replies } = this.client;
    return caller.mayForward && replies.firstAwaited !== undefined;
  }

  private afterEarlier(command: Command, run: () => void): void {
    const { client, life } = this;
    life.wait(
      "ordered",
      (resume) => afterEarlierCommands(client, resume),
      () => (client.server.storage.hasFailed === true ? life.refuse(command, ERR_NOT_PROPOSED) : run()),
    );
  }

  /** `isStale`: reads what this node has applied, although it does not lead. */
  readLong(command: Command, evaluator: Evaluator, isStale: boolean): void {
    const { client } = this;
    const { longReadQueue } = client.server;
    // The first turn may have left a large, empty block.
    if (client.reply.length === 0) client.reply.discard();
    if (!longReadQueue.enter(client)) {
      const again = (): void => this.routes.again(command, { evaluator, attempt: 0, isConfirmed: false });
      return this.life.wait("queued", (resume) => longReadQueue.wait(resume), again);
    }
    this.runLong(command, (done) =>
      readLong(client, command, evaluator, isStale, (sequence) => {
        longReadQueue.leave(client);
        this.hasMissedKeys = isStale && sequence < 0;
        done(this.behindEarlier(evaluator, sequence));
      }),
    );
  }

  /** Returns true once after a stale read has missed its keys. Its next try goes to the leader. */
  takeMissedKeys(): boolean {
    const { hasMissedKeys } = this;
    this.hasMissedKeys = false;
    return hasMissedKeys;
  }

  writeLong(command: Command, evaluator: Evaluator, prepares: boolean): void {
    const { client } = this;
    this.runLong(command, (done) => {
      const ended = (sequence: number): void => done(this.behindEarlier(evaluator, sequence));
      if (prepares) new PreparedWrite(client, command, evaluator, ended).begin();
      else writeLong(client, command, evaluator, ended);
    });
  }

  /** The command needs several groups of this node for more than one turn. */
  runLongOverGroups(command: Command): void {
    const staging = stageAhead(this.client, command);
    if (staging === undefined) return this.routes.transact(command);
    this.life.wait(
      "long",
      (resume) => runLocally(this.client, staging, resume),
      () => this.routes.again(command),
    );
  }

  // ── The end ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * The batch that the reply must wait for, to share the fate of the client's earlier commands. With one group, a kept command does so at their gate.
   * A command that begins to wait has no gate. A forwarded pipeline is repeated from its first lost command on.
   */
  behindEarlier(evaluator: Evaluator, sequence: number): number {
    const { args, awaited, caller, placement } = this.client;
    if (!caller.mayForward) return sequence;
    if (placement.only !== undefined && awaited === undefined && !isTooLongToKeep(args)) return sequence;
    return this.order.batchFor(evaluator, sequence);
  }

  /** The reply waits for batch `sequence`. A negative one says why the command was taken back. With `client.awaited`, it has found no data. */
  finished(command: Command, sequence: number): void {
    const { client } = this;
    const { awaited, caller, evaluator } = client;
    client.awaited = undefined;
    if (client.needsOtherGroups && client.replies.takeBack()) return this.routes.overGroups(command);
    if (sequence < 0) return this.takenBack(command, sequence);
    if (sequence > 0) this.order.awaits(evaluator, sequence);
    if (awaited !== undefined) caller.foundNothing(command, awaited, sequence);
    else {
      if (caller.mayForward) caller.keep?.(command, sequence);
      if (evaluator.overlay.open.round === undefined) this.executed(command, sequence);
      else this.executedInRound(command, sequence);
    }
    if (evaluator.keyWaits.hasReady) evaluator.keyWaits.serve();
  }

  private takenBack(command: Command, sequence: number): void {
    const { client, life } = this;
    const { isClosing, placement, server, site, transaction } = client;
    // A mark from before `finish` is void: if leadership was lost in `finish`, errors have replaced earlier replies.
    if (!client.replies.takeBack()) return;
    if (sequence === effectsTooLarge)
      return life.failed(command, placement === server.placement ? ERR_TOO_LARGE : ERR_TRANSACTION_TOO_LARGE);
    if (sequence === replyTooLarge) return life.failed(command, ERR_REPLY_TOO_LARGE);
    // It has lost its leader. A read of all groups has waited for theirs already.
    const isRepeatable = command.spec.name !== "exec" || (transaction.isOpen && !transaction.mustRunOnce);
    if (isRepeatable && !isClosing && site !== ALL_GROUPS) this.routes.awaitLeader(command, life.startedMs);
    else life.failed(command, ERR_NOT_PROPOSED);
  }

  private executedInRound(command: Command, sequence: number): void {
    const { evaluator, replies, tracking } = this.client;
    // Other replies may have to wait for the end of the round in their own group.
    if (sequence !== evaluator.overlay.open.sequence || !command.hasOneKey || tracking !== undefined)
      return this.executed(command, sequence);
    const { source } = replies;
    const gate = this.order.gateFor(evaluator);
    replies.source = gate;
    this.executed(command, gate.overlay.open.sequence);
    replies.source = source;
  }

  executed(command: Command, sequence: number): void {
    const { client } = this;
    const { accounting, monitors } = client.server;
    const changesClient =
      command.spec.name === "exec" ? client.transaction.changesClient : command.changesClient;
    // MONITOR has shown a command when it began to wait, and a stand-in's MULTI when its client sent it.
    const isShown =
      !monitors.isEmpty && !client.runsAgain && (client.homeNode === undefined || command.name !== "multi");
    if (client.awaitsAllNodes) this.awaitAllNodes(sequence);
    accounting.watcher?.ran(command, client.args, client.database);
    this.life.answered(command, sequence, changesClient);
    if (isShown) client.tellMonitors(command);
  }

  /** The reply also waits until all nodes know what the command has told them. */
  private awaitAllNodes(sequence: number): void {
    const { replies, server } = this.client;
    this.client.awaitsAllNodes = false;
    const confirmation = server.confirmations.after({ source: replies.source, sequence }, server.evaluator);
    if (confirmation !== undefined)
      replies.holdBack({ source: confirmation, sequence: 1 }, this.life.startedMs);
  }
}
