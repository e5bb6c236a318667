// The clients of the one-node simulator. They open connections, send bursts of commands, and record every command and
// its reply in the history.
//
// Some outcomes stay unknown, for example when the server dies before it replies. Whether such a command took effect is
// decided later, from the log. This happens when the node next starts to lead, because everything that its log kept is
// applied by then. The rest is decided at the end of the run, when all batches are applied.
import { assert } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";
import { newOperation } from "../checks/history";
import type { Operation, Order } from "../checks/history";
import type { SimLink } from "../sim-link";
import type { Proposal } from "../checks/proposals";
import type { SimNode, SimProcess } from "../sim-node";
import type { Trace } from "../trace";
import { TRANSACTION_SHARES, TransactionClient } from "./transaction-workload";
import type { Request } from "./transaction-workload";
import type { Swarm } from "../swarm";
import { withDocuments } from "./document-workload";
import { ORDINARY_WORKLOAD, TOO_LARGE, narrowedWorkload, someDatabase } from "./workload";
import type { Workload } from "./workload";

const CLIENTS = 4;
const MAX_OUTSTANDING = 12;
/** The sweeper's deletions belong to processes of their own: this number minus the period of leadership. */
const SWEEPER_PROCESS = -1;
/** Errors that may answer a command even after it was evaluated. */
const NOT_RUN = "-TRYAGAIN";
const UNKNOWN = "-UNKNOWN";
/** More bytes than any command of the workload changes. */
const AMPLE_BYTES = 10_000;

interface Undecided {
  readonly operation: Operation;
  readonly process: SimProcess;
}

export class SimClient {
  link: SimLink | undefined;
  transactions: TransactionClient | undefined;
}

export class Clients {
  readonly all = Array.from({ length: CLIENTS }, () => new SimClient());
  readonly operations: Operation[] = [];
  /** Connections whose server has died and whose client has not noticed it yet. */
  readonly dead: { readonly link: SimLink; readonly process: SimProcess }[] = [];
  private undecided: Undecided[] = [];
  private lastProcess = 0;
  private lastValue = 0;
  /** The last steps at which the node did not lead, and at which it lost leadership or its process. */
  lastUnavailableStep = 0;
  lastLossStep = -1;
  private readonly random: SeededRandom;
  private readonly workload: Workload;
  private readonly transactionShare: number;

  constructor(
    private readonly swarm: Swarm,
    private readonly trace: Trace,
    private readonly node: () => SimNode,
  ) {
    this.random = swarm.random("clients");
    this.workload = withDocuments(narrowedWorkload(ORDINARY_WORKLOAD, swarm), swarm);
    this.transactionShare = this.random.pick(TRANSACTION_SHARES);
  }

  connect(client: SimClient, process: SimProcess, database = someDatabase(this.swarm, this.random)): SimLink {
    const link = process.connect(++this.lastProcess, database, this.random.chance(0.4));
    client.link = link;
    const send = (request: Request): Operation => this.send(link, request);
    client.transactions = new TransactionClient(
      link.process,
      this.random,
      this.newValue,
      send,
      this.workload,
    );
    if (database !== 0) this.send(link, { words: ["SELECT", String(database)], expects: "OK" });
    return link;
  }

  mayInvoke({ link, transactions }: SimClient): boolean {
    if (link === undefined || link.isClosed) return false;
    return transactions?.isWaiting === true ? link.outstanding === 0 : link.outstanding < MAX_OUTSTANDING;
  }

  sendBurst({ link, transactions }: SimClient): void {
    assert(link !== undefined && transactions !== undefined, "only a connected client sends");
    if (transactions.isWaiting) return transactions.goOn();
    if (this.random.chance(this.transactionShare)) return transactions.sendSome();
    for (let count = this.random.pick([1, 1, 1, 2, 4, 8]); count > 0; count--) {
      this.send(link, { words: this.workload.command(this.random, this.newValue) });
    }
  }

  send(link: SimLink, request: Request): Operation {
    const operation = this.operation(link.process, link.database, request);
    link.send(operation);
    return operation;
  }

  readonly newValue = (): string => `v${++this.lastValue}`;

  private operation(process: number, database: number, request: Request): Operation {
    const sent = { id: this.operations.length, process, database, invoked: this.trace.step };
    const operation = newOperation(request, sent);
    this.operations.push(operation);
    return operation;
  }

  /** Records a deletion by the sweeper as an operation of a client that never gets a reply. */
  swept(process: SimProcess, database: number, userKey: string, nowMs: number, order: Order): void {
    const operation = this.operation(SWEEPER_PROCESS - order.epoch, database, { words: ["SWEEP", userKey] });
    operation.nowMs = nowMs;
    operation.order = order;
    this.undecided.push({ operation, process });
  }

  /**
   * Records a write that another leader has put into the log. It belongs to a client of its own, which never gets a
   * reply.
   */
  wroteElsewhere(process: SimProcess, database: number, words: readonly string[], proposal: Proposal): void {
    const operation = this.operation(++this.lastProcess, database, { words });
    operation.nowMs = 0;
    operation.order = process.foreignOrder(proposal);
    this.undecided.push({ operation, process });
  }

  take(process: SimProcess, link: SimLink): void {
    link.take(this.random, (operation, reply) => this.answer(process, operation, reply));
  }

  private answer(process: SimProcess, operation: Operation, reply: string): void {
    operation.returned = this.trace.step;
    if (operation.expects !== undefined && reply !== NOT_RUN && reply !== UNKNOWN) {
      assert(
        reply === operation.expects,
        `${operation.words.join(" ")} must be answered ${operation.expects}, not ${reply}`,
      );
    } else if (reply === NOT_RUN) {
      assert(
        this.lastUnavailableStep >= operation.invoked,
        "a command is refused only while the node does not lead",
      );
      operation.excluded = true;
    } else if (reply === UNKNOWN) {
      assert(
        this.lastLossStep >= operation.invoked,
        "an outcome is unknown only after a loss of leadership or of the process",
      );
      if (!operation.excluded) this.leaveUndecided(process, operation);
    } else if (reply === TOO_LARGE) {
      assert(
        this.node().limits.maxEffectsBytes < AMPLE_BYTES,
        "a command is refused as too large only if the limit is small",
      );
      operation.excluded = true;
    } else {
      assert(operation.nowMs !== undefined, "a command is answered only after its evaluation");
      operation.reply = reply;
    }
  }

  private leaveUndecided(process: SimProcess, operation: Operation): void {
    // Without an order, it may be a long write that waits for its turn.
    const { order } = operation;
    operation.returned = Number.POSITIVE_INFINITY;
    const entry = { operation, process };
    if (order !== undefined && this.node().epoch > order.epoch) this.decide(entry);
    else this.undecided.push(entry);
  }

  decideAll(): void {
    for (const entry of this.undecided.splice(0)) this.decide(entry);
  }

  private decide({ operation, process }: Undecided): void {
    operation.returned = this.trace.step;
    // A long write that has not finished by now never will.
    if (operation.order === undefined) operation.excluded = true;
    // An operation that wrote nothing counts as not survived. The search then first assumes that an EXEC that gave up
    // did not run.
    else operation.order.survived = operation.order.wrote && process.survived(operation.order);
  }

  /** The client gives up a connection. The outcomes of its unanswered commands may stay unknown. */
  abandon(process: SimProcess, link: SimLink): void {
    for (const operation of link.operations.slice(link.answered)) {
      if (!operation.excluded) this.leaveUndecided(process, operation);
    }
    for (const client of this.all) if (client.link === link) client.link = undefined;
  }

  serverDied(process: SimProcess): void {
    this.lastUnavailableStep = this.trace.step;
    this.lastLossStep = this.lastUnavailableStep;
    for (const { link } of this.all) {
      if (link !== undefined && process.links.includes(link)) this.dead.push({ link, process });
    }
  }

  /** The client reads output that was on its way when the server died, or finds the connection broken. */
  readDead(link: SimLink): void {
    const at = this.dead.findIndex((dead) => dead.link === link);
    const { process } = this.dead[at]!;
    if (link.hasOutput && this.random.chance(0.7)) return this.take(process, link);
    this.dead.splice(at, 1);
    this.abandon(process, link);
  }

  /** The server has closed the connection itself. It will never run commands that it had not begun by then. */
  seeEnd(process: SimProcess, link: SimLink): void {
    this.trace.note(`client ${link.process} is let go`);
    link.disconnect();
    this.abandon(process, link);
  }

  disconnect(process: SimProcess): void {
    const { link } = this.random.pick(this.all);
    if (link === undefined || link.isClosed) return;
    this.trace.note(`client ${link.process} disconnects`);
    link.disconnect();
    this.abandon(process, link);
  }

  get allAnswered(): boolean {
    return (
      this.dead.length === 0 && this.all.every(({ link }) => link === undefined || link.outstanding === 0)
    );
  }
}
