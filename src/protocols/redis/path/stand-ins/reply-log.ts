// Logs the replies of a stand-in as receipts (dispatch/receipts/), whenever one of its commands has effects.
//
// Commands without effects can simply run again after a failure, unless a write has followed them. Example: `GET k` and `SET k 1` are both
// unanswered, and the SET is committed. A second GET would see the 1. So the receipt of a write includes the replies to all earlier commands
// that the client's node may still lack. If those are long, the write is refused, and the client's node sends it again when it has them.
//
// A pipeline over several groups has its ticket, and all its receipts, in one of them. If the reply to a command of another group
// rests on uncommitted effects, its batch joins that of the ticket's group. So no receipt is committed without the effects that it tells of.
import { RingQueue, textOf } from "../../../../base/primitives/index";
import { MAX_RECEIPT_BYTES } from "../../../../database/dispatch/index";
import type {
  ForwardedRequest,
  NodeReceipts,
  Receipt,
  Receipts,
  Sender,
} from "../../../../database/dispatch/index";
import type { Evaluator, Session, Site } from "../../../../database/kv/index";
import { foundNothing } from "../../blocking/key-wait";
import type { Client, ReceiptRules } from "../client";
import { ERR_REPLY_LOST } from "../../dispatch-errors";
import type { Command } from "../../table/context";

/** The most bytes of earlier replies that a receipt carries. Each also counts as `REPLY_OVERHEAD_BYTES`. */
export const MAX_UNLOGGED_BYTES = 64 * 1024;
const REPLY_OVERHEAD_BYTES = 8;
export const LOST_REPLY = `-${ERR_REPLY_LOST}\r\n`;

interface Expected {
  readonly request: ForwardedRequest;
  /** The number of the stand-in's replies before that to the request's first command. */
  readonly first: number;
  /** Undefined if the request has no ticket, or this node did not lead its group when it arrived. */
  readonly receipts: Receipts | undefined;
  readonly sender: Sender | undefined;
}

export class ReplyLog implements ReceiptRules {
  /** A request with a ticket has arrived. */
  hasTickets = false;
  /** The request whose first command needs keys of other groups. */
  handedBack: ForwardedRequest | undefined;
  /** The requests that have commands without a reply. */
  private readonly expected = new RingQueue<Expected>(2);
  private expectedReplies = 0;
  private readonly unlogged = new RingQueue<Receipt>(2);
  private unloggedBytes = 0;
  /** The last request of which a reply was too long to be kept. */
  private droppedId = 0;
  /** The present command has logged its reply. */
  private isLogged = false;

  constructor(
    private readonly client: Client,
    private readonly nodeReceipts: NodeReceipts,
  ) {}

  get hasTicket(): boolean {
    return this.expected.peek()?.request.ticket !== undefined;
  }

  get site(): Site | undefined {
    const ticket = this.expected.peek()?.request.ticket;
    return ticket && this.client.placement.all.find(({ group }) => group === ticket.group);
  }

  /** The commands of this request follow. */
  expect(request: ForwardedRequest): void {
    const { client, count, preludeCommands, ticket } = request;
    // A request may end without `replied`, as AWAIT does.
    if (request.isFirst) this.expected.clear();
    const first = this.expectedReplies + preludeCommands;
    this.expectedReplies = first + count;
    this.hasTickets ||= ticket !== undefined;
    const receipts = ticket && this.nodeReceipts.of(ticket.group);
    const sender = ticket && receipts?.heard(client, ticket, receipts.evaluator.clock.monotonicMs());
    this.expected.push({ request, first, receipts, sender });
  }

  mayRun(command: Command, evaluator: Evaluator): boolean {
    const { receipts, request, sender } = this.expected.peek()!;
    const { ticket } = request;
    if (ticket === undefined) return true;
    if (receipts === undefined || !receipts.mayRun(sender!, ticket)) return false;
    const host = receipts.evaluator;
    if (
      host !== evaluator &&
      !(command.isPipelinedWith(this.client.args) && host.mayJoin(evaluator) && !host.congested)
    )
      return false;
    return command.isRead || this.droppedId < ticket.since;
  }

  isForOtherGroup(evaluator: Evaluator): boolean {
    return (this.expected.peek()?.receipts?.evaluator ?? evaluator) !== evaluator;
  }

  /** The present command needs a transaction. Returns false if the stand-in is to coordinate it, because the request has no ticket. */
  handsBack(): boolean {
    const { first, request } = this.expected.peek()!;
    if (request.ticket === undefined) return false;
    if (this.client.replies.answeredCount === first) this.handedBack = request;
    return true;
  }

  /** The present command has run, and its evaluation is about to finish. A read may have deleted an expired key, but it can run again. */
  evaluated(command: Command, session: Session, evaluator: Evaluator): void {
    const { awaited } = this.client;
    if (!session.fits || (awaited !== undefined && !session.hasWritten)) return;
    const present = this.expected.peek();
    if (present?.receipts === undefined || present.sender === undefined) return;
    const { receipts, request, sender } = present;
    if (receipts.evaluator !== evaluator && !isFinal(evaluator)) receipts.evaluator.join(evaluator);
    if (command.isRead || !session.hasWritten) return;
    this.dropAnswered(request.ticket!.since);
    for (let each = this.unlogged.shift(); each !== undefined; each = this.unlogged.shift())
      receipts.add(sender, each);
    this.unloggedBytes = 0;
    // Others can see the consumer of a waiting XREADGROUP. So its client must wait, and not hear that it has not run.
    if (awaited !== undefined)
      return receipts.add(sender, this.receiptOf(present, `-${foundNothing(awaited)}\r\n`));
    receipts.add(sender, this.receiptOf(present, this.replyUpTo(MAX_RECEIPT_BYTES) ?? LOST_REPLY));
    this.isLogged = true;
  }

  /** The reply to the present command is complete. */
  replied(): void {
    const present = this.expected.peek();
    if (present === undefined) return;
    const { count, ticket } = present.request;
    const position = this.client.replies.answeredCount - present.first;
    if (position === count - 1) this.expected.shift();
    if (this.isLogged || ticket === undefined || position < 0) {
      this.isLogged = false;
      return;
    }
    this.dropAnswered(ticket.since);
    const isWanted = this.droppedId < ticket.since;
    const reply = isWanted ? this.replyUpTo(MAX_UNLOGGED_BYTES - this.unloggedBytes) : undefined;
    if (reply === undefined) {
      this.droppedId = ticket.id;
      return;
    }
    this.unlogged.push(this.receiptOf(present, reply));
    this.unloggedBytes += reply.length + REPLY_OVERHEAD_BYTES;
  }

  /** The client's node has the replies to the requests before this one. */
  private dropAnswered(since: number): void {
    const { unlogged } = this;
    while ((unlogged.peek()?.id ?? since) < since)
      this.unloggedBytes -= unlogged.shift()!.reply.length + REPLY_OVERHEAD_BYTES;
  }

  /** The present reply. Undefined if it is longer, or a part of it has left. */
  private replyUpTo(maxBytes: number): string | undefined {
    const { replyAt, writer } = this.client.replies;
    return replyAt < 0 || writer.length - replyAt > maxBytes
      ? undefined
      : textOf(writer.memory, replyAt, writer.length);
  }

  private receiptOf({ first, request }: Expected, reply: string): Receipt {
    const { database, replies } = this.client;
    return { id: request.ticket!.id, position: replies.answeredCount - first, database, reply };
  }
}

/** Whether the present evaluation has neither made nor seen uncommitted effects. A script may have drawn further groups into it. */
export function isFinal({ activeSession, releasedSequence, session }: Evaluator): boolean {
  return (
    activeSession === session && !session.hasWritten && session.view.observedSequence <= releasedSequence
  );
}
