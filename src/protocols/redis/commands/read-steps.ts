// Lets a local command (INFO, DEBUG) read data.
import { answerOf } from "../../../database/kv/index";
import type { Reader, Steps } from "../../../database/kv/index";
import type { ReadScope } from "../keyspace/group-reads";
import type { ContextWith } from "../table/context";
import type { ReadingClient } from "../keyspace/group-reads";

export type ReadContext = ContextWith<"evaluator" | "replies", "groupReads" | "placement"> & {
  readonly connection: ReadingClient;
};

/**
 * Runs a generator as a long read, or within the transaction that the command is part of. If this node does not lead, it
 * reads the data that it has applied.
 *
 * If leadership is lost during the read, the command's reply is taken back, and the generator runs again. The result is
 * undefined if the client has left, or has already got a part of the reply.
 */
export function* readSteps<T>(context: ReadContext, run: (reader: Reader) => Steps<T>): Steps<T | undefined> {
  const { connection, reader } = context;
  const { evaluator } = connection;
  if (connection.transaction.isRunning) return yield* run(reader);
  let result: T | undefined;
  const steps = function* (reader: Reader): Steps {
    result = yield* run(reader);
  };
  const readBy = ({ isStale }: { isStale: boolean }): Steps<number> =>
    answerOf<number>((done) => {
      const read = evaluator.longReads.run(connection, steps, done, isStale);
      connection.cancel = () => read.cancel();
    });
  if (evaluator.available) {
    if ((yield* readBy({ isStale: false })) >= 0) return result;
    if (!connection.replies.takeBack()) return undefined;
  }
  yield* readBy({ isStale: true });
  return result;
}

/**
 * Runs a generator with current views of all groups. Returns undefined if a group has no leader, and within a transaction over one
 * of several groups. If there is only one group, this is the same as `readSteps`.
 */
export function* readCurrent<T>(
  context: ReadContext,
  run: (readers: readonly Reader[]) => Steps<T>,
): Steps<T | undefined> {
  if (context.server.placement.only !== undefined)
    return yield* readSteps(context, (reader) => run([reader]));
  return yield* readOverGroups(context, run, "all");
}

/**
 * Runs a generator with views of all groups at one moment, which show all acknowledged writes. Returns undefined if that is impossible for
 * lack of leaders. The only group of a cluster without a leader is read as this node has applied it, so that data can still be saved.
 */
export function* readOneMoment<T>(
  context: ReadContext,
  run: (readers: readonly Reader[]) => Steps<T>,
): Steps<T | undefined> {
  const { connection, server } = context;
  const { only } = server.placement;
  if (only?.evaluator?.available !== true) {
    const result = yield* readOverGroups(context, run, "oneMoment");
    if (result !== undefined || only === undefined || !connection.replies.takeBack()) return result;
  }
  return yield* readSteps(context, (reader) => run([reader]));
}

function* readOverGroups<T>(
  { connection, server }: ReadContext,
  run: (readers: readonly Reader[]) => Steps<T>,
  scope: ReadScope,
): Steps<T | undefined> {
  if (connection.transaction.isRunning) return undefined;
  let result: T | undefined;
  const isComplete = yield* server.groupReads.run(
    connection,
    function* (views): Steps {
      result = yield* run(views.map(({ reader }) => reader));
    },
    scope,
  );
  return isComplete ? result : undefined;
}

/**
 * Runs a generator in each group, one after another, and returns all results. This node's replicas are read as it has applied them. Returns
 * undefined if another group has no leader. A transaction sees only its own group, so within one the result is undefined, too, unless
 * there is only one group.
 */
export function* readAllGroups<T>(
  context: ReadContext,
  run: (reader: Reader) => Steps<T>,
  scope: "applied" | "ledApplied" = "applied",
): Steps<readonly T[] | undefined> {
  const inEach = function* (readers: readonly Reader[]): Steps<readonly T[]> {
    const results: T[] = [];
    for (const reader of readers) results.push(yield* run(reader));
    return results;
  };
  if (context.server.placement.only === undefined) return yield* readOverGroups(context, inEach, scope);
  return yield* readSteps(context, (reader) => inEach([reader]));
}

/** `readSteps` for the keys of some slots, which must have one owner. Returns undefined if that has neither a replica here nor a leader. */
export function* readSlots<T>(
  context: ReadContext,
  slots: readonly number[],
  run: (reader: Reader) => Steps<T>,
): Steps<T | undefined> {
  const { connection, server } = context;
  if (server.placement.only !== undefined || connection.transaction.isRunning || slots.length === 0)
    return yield* readSteps(context, run);
  return yield* readOverGroups(context, ([reader]) => run(reader!), slots);
}
