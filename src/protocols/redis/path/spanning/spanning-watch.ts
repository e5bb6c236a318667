// WATCH over several groups. Usually a client watches keys of one group, on its leader. When it names a key of another group, or when
// its EXEC concerns several groups, the coordinator takes over all watched keys:
//
//   1. It reads the keys, and so watches them itself.
//   2. Then it asks the leader that has watched them so far whether they were untouched until now.
import { slotOfString } from "../../../../base/primitives/index";
import type { TransactionKey, WatchedKeys } from "../../../../database/transactions/index";
import { encodeCommand } from "../../../../formats/resp/index";
import type { Client } from "../client";

const EXEC = encodeCommand(["EXEC"]);
/** The reply to a transaction without commands, if its watched keys are untouched. */
const NOTHING_DONE = "*0\r\n";

/** Watches further keys, and all that the client watches already. `done` is called on a later turn. */
export function watchOverGroups(
  client: Client,
  keys: readonly TransactionKey[],
  done: (watched: WatchedKeys) => void,
): void {
  const { server, transaction } = client;
  const before = transaction.watchedKeys;
  transaction.spanningWatch ??= server.coordinator!.watch();
  const watched = transaction.spanningWatch;
  watched.add([...before, ...keys], () => {
    if (before.length === 0 && !transaction.hasWatchedInOneGroup) return done(watched);
    askFormerLeader(client, (isUntouched) => {
      if (!isUntouched) watched.hasChanged = true;
      transaction.unwatchInOneGroup();
      done(watched);
    });
  });
}

function askFormerLeader(client: Client, done: (isUntouched: boolean) => void): void {
  const { server, transaction } = client;
  const { forwarder } = server;
  const { watchedAt } = transaction;
  if (watchedAt === 0 || forwarder === undefined) return askOwnReplica(client, done);
  // The leader knows nothing of a WATCH that this node has dropped, or has run itself.
  if (transaction.hasChangedHere || transaction.watcher !== undefined) return done(false);
  const question = { watched: "kept", queued: [], command: EXEC, count: 1 } as const;
  forwarder.callStandIn(watchedAt, client, question, (reply) =>
    done(reply?.toString("latin1") === NOTHING_DONE),
  );
}

/** The coordinator may have read from a new leader of which this node's replica has not heard yet. */
function askOwnReplica({ placement, transaction }: Client, done: (isUntouched: boolean) => void): void {
  const { watcher } = transaction;
  const key = watcher?.keys[0]?.userKey;
  if (watcher === undefined || key === undefined) return done(!transaction.hasChangedHere);
  const { evaluator } = placement.siteOf(slotOfString(key));
  if (evaluator?.available !== true) return done(false);
  const answer = (leads: boolean): void =>
    done(leads && !transaction.hasChangedHere && !watcher.hasExpiredBy(evaluator.hlc.nowMs()));
  if (evaluator.isCurrent) answer(true);
  else evaluator.confirm(answer);
}
