// Runs a command as a part of EXEC or of a script, within their evaluation.
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import { useSteps } from "../../table/context";
import type { Command } from "../../table/context";
import type { Client } from "../client";

/**
 * The words of the command are in `client.args`. With `mayStage`, nothing was written before the command, so it may
 * log its first rows ahead of the rest. Most commands end within this call. Only the others return steps.
 */
export function runInner(client: Client, command: Command, mayStage: boolean): Steps | undefined {
  if (client.transaction.unfinished?.mayOutlast(command.name) === false)
    return afterUnfinished(client, command);
  const outcome = tryInner(client, command);
  return outcome === undefined ? undefined : furtherSteps(client, command, mayStage, outcome);
}

function* afterUnfinished(client: Client, command: Command): Steps {
  const { transaction } = client;
  yield* transaction.unfinished!.finish();
  transaction.unfinished = undefined;
  yield* runInner(client, command, false) ?? [];
}

/** A try that ends with `notReady` is taken back. */
function tryInner(client: Client, { spec, event }: Command): void | NotReady | Steps {
  const definition = spec.function;
  const short = definition.kind === "evaluated" ? definition.short : undefined;
  const { reply, session } = client;
  const mark = reply.length;
  session.nameChanges(event);
  // Only a long write goes on after a load. A first turn is taken back as a whole, and a long read has no effects.
  const isLongWrite = client.reader === session && session !== client.evaluator.activeSession;
  const savepoint = isLongWrite && session.mayWrite ? session.savepoint() : undefined;
  const quick = short === undefined ? useSteps : short(client);
  const outcome = quick === useSteps ? definition.run(client) : quick;
  if (outcome === notReady) {
    if (savepoint !== undefined) session.rollbackTo(savepoint);
    reply.rollback(mark);
  }
  return outcome;
}

function* furtherSteps(client: Client, command: Command, mayStage: boolean, first: NotReady | Steps): Steps {
  let outcome: void | NotReady | Steps = first;
  while (outcome === notReady) {
    yield "load";
    outcome = tryInner(client, command);
  }
  if (outcome === undefined) return;
  for (const step of outcome) yield step === "stage" && !mayStage ? "pause" : step;
}
