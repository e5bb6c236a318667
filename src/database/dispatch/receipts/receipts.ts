// The receipts of one group, on its leader, for one term. A receipt is the reply to a forwarded command. It is logged in the batch of the
// command's effects, so every later leader has both or neither.
//
// An inquiry must be final: "this has not run" has to stay true. Two rules see to that.
//
//   1. A request runs only in the term that its ticket names. The leader of a later term has all entries of that one, for good.
//   2. Within the term, an inquiry raises the sender's *fence*. A request behind the fence is refused, even if it has arrived already and
//      waits for a lock. The answer waits until everything that was evaluated before is committed.
//
// Example: a client of node 2 sends `GET k` and `INCR k`, and node 1 dies before it answers.
//
//   node 1 has committed the INCR     its batch has both replies. Node 3 answers the inquiry with them
//   it has not                        node 3 finds no receipt. Node 2 sends both commands again
import { assert, bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { whenCommitted } from "../../kv/index";
import type { Evaluator, RowWriter } from "../../kv/index";
import { notInMemory } from "../../../storage/engine/index";
import type { RowStorage } from "../../../storage/engine/index";
import type { ClientName, ForwardAnswer, Ticket } from "../forwarding";
import { RECEIPT_RANGE, decodeRow, encodeFloors, floorsKey } from "./receipt-rows";
import type { Floor, Receipt } from "./receipt-rows";
import { Sender } from "./sender";

/** A longer reply is not kept. Its adapter logs one in its place that says "unknown". */
export const MAX_RECEIPT_BYTES = 1024 * 1024;
/** One slow request keeps the later receipts of its sender. Beyond this size, the oldest ones go. */
const MAX_SENDER_BYTES = 64 * 1024 * 1024;
const SILENCE_MS = 60_000;
/** Only the newest process of a node can ask. Floors of some more are kept, because their numbers have no order. */
const FLOORS_OF_A_NODE = 8;
const PAGE = { maxRows: 1000, maxBytes: 4 * 1024 * 1024 } as const;

export class Receipts {
  readonly term: number;
  /** By node. */
  private readonly senders = new Map<number, Sender[]>();
  private readonly floors = new Map<number, readonly Floor[]>();
  private readonly writing: Sender[] = [];

  /** The evaluator must be available. Nobody else writes receipts, so storage has all of them. */
  constructor(
    readonly evaluator: Evaluator,
    group: number,
    storage: RowStorage,
  ) {
    this.term = evaluator.leadershipTerm;
    this.load(group, storage);
    evaluator.beforeSeal = (batch) => this.write(batch);
  }

  private load(group: number, storage: RowStorage): void {
    const { upper } = RECEIPT_RANGE;
    for (let lower: ByteString = RECEIPT_RANGE.lower; ;) {
      const page = storage.scan(group, { lower, upper, ...PAGE }, "anywhere");
      assert(page !== notInMemory, "a read that may block is answered");
      page.keys.forEach((key, at) => {
        const row = decodeRow(key, page.values[at]!);
        if ("floors" in row) this.floors.set(row.node, row.floors);
        else this.senderOf(row).restore(key, row.number, row.receipts);
      });
      if (page.done) return;
      lower = `${page.keys.at(-1)!}\0`;
    }
  }

  /** A request has arrived. Returns its sender, for the calls below. */
  heard(client: ClientName, ticket: Ticket, nowMs: number): Sender {
    const sender = this.senderOf(client);
    sender.resolved = Math.max(sender.resolved, ticket.resolved);
    sender.heardMs = nowMs;
    return sender;
  }

  /** Ask this before every evaluation of a request. */
  mayRun(sender: Sender, { term, since }: Ticket): boolean {
    return term === this.term && term === this.evaluator.leadershipTerm && since > sender.fence;
  }

  /** Logs a reply with the open batch. Call this at the end of an evaluation that has effects, when nothing can take it back any more. */
  add(sender: Sender, receipt: Receipt): void {
    if (!sender.hasOpenRows) this.writing.push(sender);
    sender.add(receipt);
  }

  private write(batch: RowWriter): void {
    // An open batch is lost with its term.
    if (this.writing.length === 0 || this.evaluator.leadershipTerm !== this.term) return;
    for (const sender of this.writing.splice(0)) {
      sender.write(batch);
      if (sender.bytes > MAX_SENDER_BYTES) this.forget(sender, batch, MAX_SENDER_BYTES / 2);
    }
  }

  /** Tells what became of a request. Answers `notSent` if this node cannot know, and `stateLost` if nobody can. */
  inquire(client: ClientName, ticket: Ticket, done: (answer: ForwardAnswer) => void): void {
    const { evaluator } = this;
    const refuse = (): void => done({ kind: "notSent" });
    if (ticket.term > this.term) return refuse();
    const sender = this.heard(client, ticket, evaluator.clock.monotonicMs());
    sender.fence = Math.max(sender.fence, ticket.id);
    // A long write has passed the fence already.
    evaluator.whenFree(() => {
      if (!this.isCurrent) return refuse();
      evaluator.beginLatest().observeAll();
      const awaited = { source: evaluator, sequence: evaluator.finish() };
      const answer = this.answerOf(sender, ticket.id);
      whenCommitted(awaited, evaluator.scheduler, () => done(withIndex(answer, evaluator)), refuse);
    });
  }

  private answerOf(sender: Sender, id: number): ForwardAnswer {
    if (id <= this.floorOf(sender)) return { kind: "stateLost" };
    const receipts = sender.receiptsOf(id);
    const reply = bytesOf(receipts.map((each) => each.reply).join(""));
    return { kind: "answered", reply, replies: receipts.length, database: receipts.at(-1)?.database ?? 0 };
  }

  /** Deletes the receipts of senders that have been silent for a minute. */
  sweep(): void {
    const { evaluator } = this;
    const isSilent = ({ bytes, heardMs }: Sender): boolean =>
      bytes > 0 && evaluator.clock.monotonicMs() - heardMs >= SILENCE_MS;
    const silent = (): Sender[] => [...this.senders.values()].flat().filter(isSilent);
    if (silent().length === 0) return;
    evaluator.whenFree(() => {
      if (!this.isCurrent || evaluator.congested) return;
      const session = evaluator.beginLatest();
      for (const sender of silent()) this.forget(sender, session, 0);
      evaluator.finishCalmly();
    });
  }

  private get isCurrent(): boolean {
    return this.evaluator.available && this.evaluator.leadershipTerm === this.term;
  }

  /** The floor rises in the same batch, so that nobody takes a missing receipt for proof. */
  private forget(sender: Sender, batch: Pick<RowWriter, "put" | "delete">, keptBytes: number): void {
    const { node, processNumber } = sender;
    const id = Math.max(this.floorOf(sender), sender.forget(batch, keptBytes));
    const others = (this.floors.get(node) ?? []).filter((floor) => floor.process !== processNumber);
    const floors = [{ process: processNumber, id }, ...others].slice(0, FLOORS_OF_A_NODE);
    this.floors.set(node, floors);
    batch.put(floorsKey(node), encodeFloors(floors));
  }

  private floorOf({ node, processNumber }: Sender): number {
    return this.floors.get(node)?.find((floor) => floor.process === processNumber)?.id ?? 0;
  }

  private senderOf({ node, process: processNumber }: Pick<ClientName, "node" | "process">): Sender {
    let senders = this.senders.get(node);
    if (senders === undefined) {
      senders = [];
      this.senders.set(node, senders);
    }
    for (const sender of senders) if (sender.processNumber === processNumber) return sender;
    const sender = new Sender(node, processNumber, this.evaluator.clock.monotonicMs());
    senders.unshift(sender);
    return sender;
  }
}

function withIndex(answer: ForwardAnswer, { committedIndex }: Evaluator): ForwardAnswer {
  return answer.kind === "answered" ? { ...answer, index: committedIndex } : answer;
}
