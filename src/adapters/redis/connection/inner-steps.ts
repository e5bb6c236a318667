// Runs a command as a part of EXEC or of a script, within their evaluation.
import { notReady } from "../../../kv/index";
import type { NotReady, Steps } from "../../../kv/index";
import { useSteps } from "../table/context";
import type { Command } from "../table/context";
import type { ClientContext } from "./client-context";

/**
 * The words of the command are in `connection.args`. With `mayStage`, nothing was written before the command, so it may
 * log its first rows ahead of the rest. Most commands end within this call. Only the others return steps.
 */
export function runInner(connection: ClientContext, command: Command, mayStage: boolean): Steps | undefined {
  const outcome = tryInner(connection, command);
  return outcome === undefined ? undefined : furtherSteps(connection, command, mayStage, outcome);
}

/** A try that ends with `notReady` is taken back. */
function tryInner(connection: ClientContext, { spec, event }: Command): void | NotReady | Steps {
  const definition = spec.function;
  const short = definition.kind === "evaluated" ? definition.short : undefined;
  const { reply, session } = connection;
  const mark = reply.length;
  session.nameChanges(event);
  // Only a long write goes on after a load. A first turn is taken back as a whole, and a long read has no effects.
  const isLongWrite = connection.reader === session && session !== connection.evaluator.activeSession;
  const savepoint = isLongWrite && session.mayWrite ? session.savepoint() : undefined;
  const quick = short === undefined ? useSteps : short(connection);
  const outcome = quick === useSteps ? definition.run(connection) : quick;
  if (outcome === notReady) {
    if (savepoint !== undefined) session.rollbackTo(savepoint);
    reply.rollback(mark);
  }
  return outcome;
}

function* furtherSteps(
  connection: ClientContext,
  command: Command,
  mayStage: boolean,
  first: NotReady | Steps,
): Steps {
  let outcome: void | NotReady | Steps = first;
  while (outcome === notReady) {
    yield "load";
    outcome = tryInner(connection, command);
  }
  if (outcome === undefined) return;
  for (const step of outcome) yield step === "stage" && !mayStage ? "pause" : step;
}
