// The leader's side of quick reads: it answers GETs of short strings from committed data in memory, and declines all others.
import { slotOf } from "../../../../base/index";
import type { ForwardAnswer, ForwardedRequest, RequestServer } from "../../../../dispatch/index";
import { notReady } from "../../../../kv/index";
import type { Evaluator } from "../../../../kv/index";
import { ValueEncoding, ValueType } from "../../../../storage/index";
import { isDatabase } from "../../commands/database-index";
import type { ServerContext } from "../../table/context";
import { AnswerWriter, Code, readQuestion } from "./messages";

type Server = Pick<ServerContext, "monitors" | "pause" | "placement" | "settings" | "statistics">;

export class QuickReadService implements RequestServer {
  private readonly answer = new AnswerWriter();

  constructor(private readonly server: Server) {}

  serve({ command: question }: ForwardedRequest, done: (answer: ForwardAnswer) => void): void {
    const { answer } = this;
    const { monitors, pause, placement, settings } = this.server;
    // Only a stand-in tells of its commands, and waits for the end of a pause.
    const isPlain = monitors.isEmpty && settings.keyspaceEvents === 0 && !pause.holdsAll;
    /** It had its lease after the question had arrived. */
    let current: Evaluator | undefined;
    const isValid = readQuestion(question, (database, start, end) => {
      const { evaluator } = placement.only ?? placement.siteOf(slotOf(question, start, end));
      const mayRead = isPlain && isDatabase(database) && evaluator?.available === true;
      if (!mayRead || (evaluator !== current && !evaluator.isCurrent)) return answer.code(Code.declined);
      this.read(evaluator, evaluator === current, database, question, start, end);
      current = evaluator;
    });
    const reply = answer.take();
    done(isValid ? { kind: "answered", reply, replies: 1, database: 0 } : { kind: "notSent" });
  }

  private read(
    evaluator: Evaluator,
    sameMoment: boolean,
    database: number,
    question: Buffer,
    start: number,
    end: number,
  ): void {
    const { answer } = this;
    const { statistics } = this.server;
    const session = evaluator.beginCommitted(0, sameMoment);
    const header = session.headerOf(session.database(database), question, start, end);
    if (header === notReady) {
      evaluator.abandon();
      return answer.code(Code.declined);
    }
    if (evaluator.finish() !== 0) return answer.code(Code.declined);
    if (header === null) {
      answer.code(Code.absent);
      statistics.keyspaceMissesTotal++;
    } else {
      const isShort = header.type === ValueType.string && header.encoding === ValueEncoding.inline;
      if (!isShort || !answer.value(header.segment, header.restStart, header.restEnd))
        return answer.code(Code.declined);
      statistics.keyspaceHitsTotal++;
    }
    statistics.commandsTotal++;
  }
}
