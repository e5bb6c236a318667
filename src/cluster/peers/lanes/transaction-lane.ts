// Carries the requests of transactions over several groups, and their answers, to and from one node.
//
// This lane has no limits of its own. A transaction that has prepared holds locks, and the messages that end it must pass whatever
// else waits. Transactions limit what they read and write instead, and a client has one at a time.
import type {
  TransactionAnswer,
  TransactionOutcome,
  TransactionRequest,
} from "../../../database/transactions/index";
import { encodeTransactions } from "../../messages/index";
import type { Frame, SentTransactionEvent } from "../../messages/index";
import type { Departures } from "./departures";
import type { LaneStatistics } from "./lane";
import type { LaneStream } from "./lane-stream";
import { RequestLane } from "./request-lane";

/** Serves a request for a group of this node. */
export type ServeTransaction = (
  group: number,
  request: TransactionRequest,
  done: (answer: TransactionAnswer) => void,
) => void;

export class TransactionLane extends RequestLane<SentTransactionEvent, TransactionAnswer> {
  protected readonly unknown = { kind: "unanswered" } as const;
  protected readonly encode = encodeTransactions;
  protected readonly taken = lengthOf;

  constructor(
    node: number,
    statistics: LaneStatistics,
    private readonly serve: ServeTransaction,
    departures: Departures,
  ) {
    super("transactions", node, statistics, departures);
  }

  request(group: number, request: TransactionRequest, done: (outcome: TransactionOutcome) => void): void {
    if (this.isConnected) this.push({ kind: "request", id: this.expect(done), group, request });
    else this.refuse(done);
  }

  received({ transactions }: Frame, stream: LaneStream): void {
    this.statistics.received += transactions.length;
    for (const event of transactions) {
      if (event.kind === "answer") {
        this.answered(event.id, event.answer);
        continue;
      }
      const { kind } = event.request;
      this.serve(event.group, event.request, (answer) => {
        const isAwaited = answer.kind !== "done" || (kind !== "commit" && kind !== "abort");
        // The other node has given the request up if its stream has ended.
        if (stream === this.stream) this.push({ kind: "answer", id: event.id, answer }, isAwaited);
        else this.statistics.dropped++;
      });
    }
    this.frameEnded();
  }
}

/** The length of the rows, effects, commands and replies in an event. */
function lengthOf(event: SentTransactionEvent): number {
  if (event.kind === "request") return (event.request.effects ?? event.request.commands)?.length ?? 0;
  const { headers = [], rows = [], ranges = [], replies } = event.answer;
  let bytes = replies?.length ?? 0;
  for (const row of [...headers, ...rows]) bytes += row?.length ?? 0;
  for (const { keys, values } of ranges)
    keys.forEach((key, at) => {
      bytes += key.length + values[at]!.length;
    });
  return bytes;
}
