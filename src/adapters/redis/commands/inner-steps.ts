// Runs a command as a part of EXEC or of a script, within their evaluation.
import { notReady } from "../../../kv/index";
import type { Steps } from "../../../kv/index";
import { useSteps } from "../table/context";
import type { ClientContext, Command } from "../table/context";

/**
 * The words of the command are in `connection.args`. With `mayStage`, nothing was written before the command, so it may
 * log its first rows ahead of the rest.
 */
export function* innerSteps(connection: ClientContext, { spec }: Command, mayStage: boolean): Steps {
  const definition = spec.function;
  const short = definition.kind === "evaluated" ? definition.short : undefined;
  const { reply, session } = connection;
  // A long read has no effects that could be taken back.
  const mayWrite = connection.reader === session && session.mayWrite;
  for (;;) {
    const mark = reply.length;
    const savepoint = mayWrite ? session.savepoint() : undefined;
    const quick = short === undefined ? useSteps : short(connection);
    const outcome = quick === useSteps ? definition.run(connection) : quick;
    if (outcome === undefined) return;
    if (outcome !== notReady) {
      for (const step of outcome) yield step === "stage" && !mayStage ? "pause" : step;
      return;
    }
    if (savepoint !== undefined) session.rollbackTo(savepoint);
    reply.rollback(mark);
    yield "load";
  }
}
