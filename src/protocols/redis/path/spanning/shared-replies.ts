// Answers the commands that a client has run in a shared transaction, as if each had run by itself.
import { ERR_TRANSACTION_OUTCOME } from "../../dispatch-errors";
import type { CommandLife } from "../command-life";
import type { Share, SharedAnswer } from "./share";

export function replyToShare(
  { client, commands, sent, way }: Share,
  life: CommandLife,
  answer: Exclude<SharedAnswer, "alone">,
): void {
  const { database, replies, reply, server, transaction } = client;
  const { accounting, clock, table } = server;
  const elapsedUs = ((clock.monotonicMs() - life.startedMs) * 1000) / commands.length;
  // On the coordinator, a stand-in has accounted for the commands.
  const isAccounted = way === "coordinator";
  let position = 0;
  sent.forEach((each, at) => {
    const { queued } = each;
    if (at > 0 && queued !== undefined) {
      reply.ok();
      life.answeredAfter(table.byFullName("multi")!, 0);
      for (const { command } of queued) {
        reply.simple("QUEUED");
        replies.answered(command, 0, life.startedMs);
      }
    }
    if (answer === "unknown") return life.refuse(each.command, ERR_TRANSACTION_OUTCOME);
    if (queued !== undefined) {
      reply.array(queued.length);
      transaction.discard();
    }
    for (const { args, command } of queued ?? [each]) {
      const start = reply.length;
      answer(reply, position++);
      if (isAccounted) continue;
      accounting.watcher?.ran(command, args, database);
      accounting.note(client, command, args, start, elapsedUs);
      if (accounting.tracksKeys) accounting.noteKeys(command, args, elapsedUs, reply.length - start);
    }
    if (queued === undefined || isAccounted) life.replied(each.command);
    else life.answeredAfter(each.command, elapsedUs * queued.length);
  });
}
