// The leader's side of shared requests: checks their tickets, passes their runs to run-evaluation.ts, and answers.
//
// An answer has a record for each command that ran. Those of the runs that only read leave at once, in an *early answer* if the request
// also has writes. The others wait for their commits.
import type {
  ClientName,
  ForwardAnswer,
  ForwardedRequest,
  NodeReceipts,
  RequestServer,
  Ticket,
} from "../../../../database/dispatch/index";
import { whenCommitted } from "../../../../database/kv/index";
import type { Placement } from "../../../../database/kv/index";
import { CommandParser, ParseStatus } from "../../../../formats/resp/index";
import type { ClientList } from "../../client-list";
import type { ClientLoop } from "../client-loop";
import { isDatabase } from "../../commands/integer-arguments";
import { CONTEXT_BYTES, FORMAT, MAX_RUNS, NO_TICKET } from "../forwarding/shared-messages";
import type { Message } from "../forwarding/shared-messages";
import { RunEvaluation } from "./run-evaluation";
import type { Writes } from "./run-evaluation";

export class SharedService implements RequestServer {
  /** By the node that sends the commands. */
  private readonly standIns = new Map<number, ClientLoop>();
  private parser = new CommandParser();

  constructor(
    private readonly clients: Pick<ClientList, "sharedStandIn">,
    private readonly receipts: NodeReceipts,
    private readonly placement: Pick<Placement, "all">,
  ) {}

  serve(request: ForwardedRequest, done: (answer: ForwardAnswer) => void): void {
    const { client, command: bytes, count, furtherTickets = [], ticket } = request;
    if (bytes[0] !== FORMAT || count > MAX_RUNS || bytes.length <= count * CONTEXT_BYTES)
      return done({ kind: "notSent" });
    // Declined runs would turn to stand-ins, in vain.
    if (!this.placement.all.some(({ evaluator }) => evaluator?.available === true))
      return done({ kind: "notSent" });
    const tickets = ticket === undefined ? [] : [ticket, ...furtherTickets];
    const byTicket = tickets.map((each) => this.writesOf(client, each));
    const evaluation = this.evaluationFor(request);
    this.runAll(bytes, count, byTicket, evaluation);
    if (ticket === undefined) return done(answerOf(evaluation.reads));
    if (evaluation.hasReads) done({ ...answerOf(evaluation.reads), isEarly: true });
    const accepted = byTicket.filter((writes) => writes !== undefined);
    if (accepted.length === 0) return done({ kind: "notSent" });
    for (const { receipts } of accepted) evaluation.await(receipts.evaluator, 0);
    answerWhenCommitted(evaluation, done);
  }

  /** Undefined if the commands of this ticket must not run. */
  private writesOf(client: ClientName, ticket: Ticket): Writes | undefined {
    const receipts = this.receipts.of(ticket.group);
    const site = this.placement.all.find(({ group }) => group === ticket.group);
    if (receipts === undefined || site === undefined) return undefined;
    const sender = receipts.heard(client, ticket, receipts.evaluator.clock.monotonicMs());
    return receipts.mayRun(sender, ticket) ? { site, receipts, sender, id: ticket.id } : undefined;
  }

  private runAll(
    bytes: Buffer,
    count: number,
    byTicket: readonly (Writes | undefined)[],
    evaluation: RunEvaluation,
  ): void {
    const { parser } = this;
    const { client } = evaluation;
    const contextsAt = bytes.length - count * CONTEXT_BYTES;
    parser.push(bytes, 1, contextsAt);
    for (let position = 0; position < count; position++) {
      const at = contextsAt + position * CONTEXT_BYTES;
      const ticket = bytes[at]!;
      const commands = (bytes[at + 3]! << 8) | bytes[at + 4]!;
      const writes = ticket === NO_TICKET ? undefined : byTicket[ticket - 1];
      client.database = bytes[at + 1]!;
      client.reply.protocol = bytes[at + 2] === 3 ? 3 : 2;
      let goesOn = (ticket === NO_TICKET || writes !== undefined) && isDatabase(client.database);
      if (goesOn) evaluation.begin(position, writes);
      // Once a command is declined, so is the rest of its run.
      for (let left = commands; left > 0 && parser.next() === ParseStatus.command; left--)
        goesOn &&= evaluation.take();
      if (client.transaction.isOpen) client.transaction.discard();
    }
    // The rest of a damaged request must not join the next one.
    if (parser.pendingBytes > 0 || parser.next() !== ParseStatus.needMore) this.parser = new CommandParser();
    client.server.accounting.settle(client);
    client.reply.discard();
  }

  private evaluationFor({ client: name }: ForwardedRequest): RunEvaluation {
    let client = this.standIns.get(name.node);
    if (client === undefined) {
      client = this.clients.sharedStandIn(name);
      this.standIns.set(name.node, client);
    }
    client.args = this.parser.args;
    client.commandStartedMs = client.server.clock.monotonicMs();
    client.momentIsRead = false;
    return new RunEvaluation(client);
  }
}

function answerWhenCommitted(
  { awaited, writes }: RunEvaluation,
  done: (answer: ForwardAnswer) => void,
): void {
  if (awaited.some(({ source }) => !source.available)) return done({ kind: "unknown" });
  let uncommitted = awaited.length;
  const committed = (): void => {
    if (--uncommitted === 0) done(answerOf(writes));
  };
  const lost = (): void => {
    if (uncommitted > 0) done({ kind: "unknown" });
    uncommitted = 0;
  };
  for (const batch of awaited) whenCommitted(batch, batch.source.scheduler, committed, lost);
}

function answerOf(records: Message): Extract<ForwardAnswer, { kind: "answered" }> {
  return { kind: "answered", reply: records.filled, replies: 1, database: 0 };
}
