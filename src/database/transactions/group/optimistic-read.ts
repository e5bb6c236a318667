// A leader's side of an optimistic read: it reads committed headers, and finds out whether they have changed since the coordinator's mark.
// coordinator/optimistic-reads.ts explains why that is enough.
import { rarely, reached } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Evaluator } from "../../kv/index";
import { FIRST_TIME, notReady } from "../../kv/index";
import { encodeValueHeader } from "../../../storage/engine/index";
import type { OptimisticReadRequest, TransactionAnswer, TransactionKey } from "../protocol";
import type { Answer, GroupWrites } from "./group-writes";

type Owns = (key: TransactionKey) => boolean;

export function serveOptimisticRead(
  writes: GroupWrites,
  owns: Owns,
  request: OptimisticReadRequest,
  done: Answer,
  tries = 0,
): void {
  writes.whenCurrent(
    () => readNow(writes, owns, request, done, tries),
    () => done({ kind: "notLeader" }),
  );
}

function readNow(
  writes: GroupWrites,
  owns: Owns,
  request: OptimisticReadRequest,
  done: Answer,
  tries: number,
): void {
  const { evaluator } = writes;
  const { keys, since } = request;
  if (!keys.every(owns) || rarely("a group refuses an optimistic read"))
    return done({ kind: "refused", floor: FIRST_TIME });
  let changedIn = 0;
  for (const { userKey } of keys)
    changedIn = Math.max(changedIn, evaluator.recentChanges.lastChangeOf(userKey));
  // After the commit, the answer has a mark with which the next read can succeed.
  if (since.term !== evaluator.leadershipTerm || changedIn > since.sequence)
    return writes.answerAfter(changedIn, () => answerOf(evaluator, []), done);
  const session = evaluator.beginCommitted(tries);
  const headers: (ByteString | null)[] = [];
  for (const { database, userKey } of keys) {
    const header = session.header(session.database(database), userKey);
    if (header !== notReady) headers.push(header && encodeValueHeader(header));
  }
  if (session.latestNeeded) {
    // A key has expired, and an optimistic read cannot delete it.
    reached("an optimistic read meets an expired key");
    evaluator.abandon();
    done({ kind: "refused", floor: FIRST_TIME });
  } else if (headers.length < keys.length) {
    evaluator.loadThen(() => serveOptimisticRead(writes, owns, request, done, tries + 1));
  } else {
    evaluator.finish();
    done(answerOf(evaluator, headers));
  }
}

function answerOf(evaluator: Evaluator, headers: readonly (ByteString | null)[]): TransactionAnswer {
  if (!evaluator.available) return { kind: "notLeader" };
  const mark = { term: evaluator.leadershipTerm, sequence: evaluator.releasedSequence };
  return { kind: "headers", clock: evaluator.hlc.read(), mark, headers };
}
