// Commands of one group keep their order, because they share its log. Across groups, a command keeps its place only if it waits.
import type { Steps } from "../../../../database/kv/index";
import type { ClientWith } from "../../table/context";

/** Calls `start` when the effects of all earlier commands of the client are committed or lost. That may be at once. */
export function afterEarlierCommands(client: ClientWith<"replies", "scheduler">, start: () => void): void {
  const awaited = client.replies.firstAwaited;
  if (awaited === undefined) return start();
  const again = (): void =>
    client.server.scheduler.atTurnEnd("evaluate", () => afterEarlierCommands(client, start));
  awaited.source.waitFor(awaited.sequence, { released: again, lost: again });
}

/** The same, for a command that has steps. */
export function* earlierCommandsEnded(client: ClientWith<"replies", "scheduler">): Steps {
  yield (resume) => afterEarlierCommands(client, resume);
}
