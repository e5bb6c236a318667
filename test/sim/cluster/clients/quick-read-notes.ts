// Notes where and when the leader has read the key of a quick read. No command function runs there, so checks/evaluation-notes.ts does not see it.
import type { Connection } from "../../../../src/adapters/redis/connection/connection";
import { Code } from "../../../../src/adapters/redis/forwarding/quick-reads/messages";
import type { AnswerReader } from "../../../../src/adapters/redis/forwarding/quick-reads/messages";
import type { Operation } from "../../checks/history";
import type { ClusterProcess } from "../nodes/cluster-process";

/** undefined for a key that was declined. */
type Note = Pick<Operation, "nowMs" | "order"> | undefined;

/** The notes that belong to the bytes of an answer, and that the client's node has not taken yet. */
const notesOfAnswers = new WeakMap<AnswerReader["bytes"], Note[]>();

export function noteQuickReads(process: ClusterProcess): void {
  noteAnswers(process);
  const { quickReads } = process.server.forwarder!;
  const read = quickReads.read.bind(quickReads);
  quickReads.read = (to, database, args, reader): void => {
    const { running } = process.findOrigin(({ connection }) => connection.args === args)!;
    read(to, database, args, (answer) => {
      Object.assign(running, notesOfAnswers.get(answer.bytes)?.shift());
      reader(answer);
    });
  };
}

function noteAnswers({ replicas, server }: ClusterProcess): void {
  const service = server.quickReadService;
  const answer = service["answer"];
  let notes: Note[] = [];
  let noteOfRead: (() => Note) | undefined;
  const read = service["read"].bind(service);
  service["read"] = (evaluator, ...rest): void => {
    const replica = replicas.find((each) => each.evaluator === evaluator)!;
    noteOfRead = (): Note => ({ nowMs: evaluator.session.nowMs, order: replica.notes.committedOrder });
    read(evaluator, ...rest);
  };
  const code = answer.code.bind(answer);
  answer.code = (given): void => {
    notes.push(given === Code.declined ? undefined : noteOfRead!());
    code(given);
  };
  const take = answer.take.bind(answer);
  answer.take = (): Buffer => {
    const bytes = take();
    notesOfAnswers.set(bytes, notes);
    notes = [];
    return bytes;
  };
}

/** Simulated clients often pipeline, which would make quick reads rare. So their connections forget that at once. */
export function encourageQuickReads({ execution }: Connection): void {
  const quickGet = execution.forwarding["quickGet"];
  if (quickGet !== undefined) quickGet["usualGets"] = 0;
}
