// Sends the GETs of many clients to a leader in one question. A forwarded command needs a ticket, a message and a stand-in of its own, which cost
// several times as much as a GET (perf-reports/replication.md).
//
// The leader answers at once, and declines every key for which it would have to wait. So no client waits for the lock or the disk of another.
// A GET that is declined, or whose question fails, is forwarded as usual.
import { BusySet } from "../../../../base/index";
import type { Scheduler } from "../../../../base/index";
import { plainRequest } from "../../../../dispatch/index";
import type { Forwarder } from "../../../../dispatch/index";
import type { Arguments } from "../../../../resp/index";
import { AnswerReader, MAX_READS, QUICK_READ_SERVICE, QuestionWriter } from "./messages";

/** Must call `next` of the answer once, and copy the value if it needs it later. */
export type QuickReader = (answer: AnswerReader) => void;

const NO_ANSWER = Buffer.alloc(0);

class Question extends QuestionWriter {
  readonly readers: QuickReader[] = [];
}

export class QuickReads {
  /** The questions of this turn, by node. */
  private readonly open = new Map<number, Question>();
  /** With those that are open. */
  private readonly unanswered = new BusySet<Question>();

  constructor(
    private readonly nodes: Forwarder,
    private readonly scheduler: Scheduler,
  ) {}

  /** Asks node `to` for the key of a GET. `reader` is called once, and not during this call. */
  read(to: number, database: number, args: Arguments, reader: QuickReader): void {
    let question = this.open.get(to);
    if (question === undefined || question.readers.length === MAX_READS) question = this.begin(to);
    question.add(database, args.buffer, args.start(1), args.end(1));
    question.readers.push(reader);
  }

  /** A group has a new leader. The old one may never answer. */
  giveUp(): void {
    this.open.clear();
    for (const question of [...this.unanswered]) this.end(question, NO_ANSWER);
  }

  private begin(to: number): Question {
    const question = new Question();
    this.open.set(to, question);
    this.unanswered.add(question);
    this.scheduler.atTurnEnd("evaluate", () => this.send(to, question));
    return question;
  }

  private send(to: number, question: Question): void {
    const { nodes, open } = this;
    if (open.get(to) === question) open.delete(to);
    const request = plainRequest(nodes.clientOf(0), question.written, QUICK_READ_SERVICE);
    nodes.ask(to, request, (outcome) => {
      // The statistics count the requests of clients.
      if (outcome.kind === "done") nodes.statistics.answered += question.readers.length - 1;
      this.end(question, outcome.kind === "done" ? outcome.value.reply : NO_ANSWER);
    });
  }

  private end(question: Question, bytes: Buffer): void {
    if (!this.unanswered.delete(question)) return;
    const answer = new AnswerReader(bytes);
    for (const reader of question.readers) reader(answer);
  }
}
