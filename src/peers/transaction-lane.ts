// Carries the requests of transactions over several groups, and their answers, to and from one node. Nothing is ever sent twice.
//
// This lane has no limits of its own. A transaction that has prepared holds locks, and the messages that end it must pass whatever
// else waits. Transactions limit what they read and write instead, and a client has one at a time.
import { BusyMap, RingQueue } from "../base/index";
import type { TransactionAnswer, TransactionOutcome, TransactionRequest } from "../transactions/index";
import { encodeTransactions } from "../proto/index";
import type { SentTransactionEvent } from "../proto/index";
import { Departures } from "./departures";
import { Lane } from "./lane";
import type { LaneStatistics } from "./lane";
import type { LaneStream, PeerFrame } from "./lane-stream";
import { Unanswered } from "./unanswered";
import type { Timers } from "./wires";

/** A frame takes waiting events until their rows and effects have this length. */
const FRAME_BYTES = 1024 * 1024;

/** Serves a request for a group of this node. */
export type ServeTransaction = (
  group: number,
  request: TransactionRequest,
  done: (answer: TransactionAnswer) => void,
) => void;

export class TransactionLane extends Lane {
  private readonly queue = new RingQueue<SentTransactionEvent>();
  private readonly unanswered = new BusyMap<number, Unanswered<TransactionOutcome>>();
  private lastId = 0;
  private readonly departures: Departures;

  constructor(
    node: number,
    statistics: LaneStatistics,
    private readonly serve: ServeTransaction,
    private readonly timers: Timers,
  ) {
    super("transactions", node, statistics);
    this.departures = new Departures(timers, () => this.stream?.pump());
  }

  get queueLength(): number {
    return this.queue.length;
  }

  request(group: number, request: TransactionRequest, done: (outcome: TransactionOutcome) => void): void {
    if (!this.isConnected) {
      this.statistics.dropped++;
      this.timers.afterTurn(() => done({ kind: "notSent" }));
      return;
    }
    const id = ++this.lastId;
    this.unanswered.set(id, new Unanswered(done));
    this.push({ kind: "request", id, group, request });
  }

  private push(event: SentTransactionEvent): void {
    this.queue.push(event);
    if (event.kind === "request") this.departures.requested(this.unanswered.size);
    else this.departures.soon();
  }

  next(): Buffer | undefined {
    if (this.departures.isGathering) return undefined;
    const events: SentTransactionEvent[] = [];
    let bytes = 0;
    while (bytes < FRAME_BYTES) {
      const event = this.queue.shift();
      if (event === undefined) break;
      events.push(event);
      bytes += lengthOf(event);
      const request = event.kind === "request" ? this.unanswered.get(event.id) : undefined;
      if (request === undefined) continue;
      request.hasLeft = true;
      this.departures.left(event.id);
    }
    this.statistics.sent += events.length;
    return events.length === 0 ? undefined : encodeTransactions(events, bytes);
  }

  received({ transactions }: PeerFrame, stream: LaneStream): void {
    this.statistics.received += transactions.length;
    for (const event of transactions) {
      if (event.kind === "answer") {
        const request = this.unanswered.get(event.id);
        this.unanswered.delete(event.id);
        this.departures.answered(event.id);
        request?.end(event.answer);
        continue;
      }
      this.serve(event.group, event.request, (answer) => {
        // The other node has given the request up if its stream has ended.
        if (stream === this.stream) this.push({ kind: "answer", id: event.id, answer });
        else this.statistics.dropped++;
      });
    }
    this.departures.received();
  }

  protected lost(): void {
    this.departures.lost();
    this.statistics.dropped += this.queue.length;
    while (this.queue.shift() !== undefined);
    const unanswered = [...this.unanswered.values()];
    this.unanswered.clear();
    for (const request of unanswered) {
      this.timers.afterTurn(() => request.end({ kind: request.hasLeft ? "unanswered" : "notSent" }));
    }
  }
}

/** The length of the rows and effects in an event. */
function lengthOf(event: SentTransactionEvent): number {
  if (event.kind === "request") return event.request.effects?.length ?? 0;
  const { headers = [], rows = [], ranges = [] } = event.answer;
  let bytes = 0;
  for (const row of [...headers, ...rows]) bytes += row?.length ?? 0;
  for (const { keys, values } of ranges)
    keys.forEach((key, at) => (bytes += key.length + values[at]!.length));
  return bytes;
}
