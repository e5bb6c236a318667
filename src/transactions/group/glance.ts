// A leader's side of a glance: it reads committed headers, and finds out whether they have changed since the coordinator's mark.
// coordinator/glances.ts explains why that is enough.
import type { ByteString } from "../../base/index";
import type { Evaluator } from "../../kv/index";
import { FIRST_MOMENT, notReady } from "../../kv/index";
import type { GlanceRequest, TransactionAnswer, TransactionKey } from "../protocol";
import type { Answer, GroupWrites } from "./group-writes";

type Owns = (key: TransactionKey) => boolean;

export function serveGlance(
  writes: GroupWrites,
  owns: Owns,
  request: GlanceRequest,
  done: Answer,
  tries = 0,
): void {
  writes.whenCurrent(
    () => glanceNow(writes, owns, request, done, tries),
    () => done({ kind: "notLeader" }),
  );
}

function glanceNow(
  writes: GroupWrites,
  owns: Owns,
  request: GlanceRequest,
  done: Answer,
  tries: number,
): void {
  const { evaluator } = writes;
  const { keys, since } = request;
  if (!keys.every(owns)) return done({ kind: "refused", floor: FIRST_MOMENT });
  let changedIn = 0;
  for (const { userKey } of keys)
    changedIn = Math.max(changedIn, evaluator.recentChanges.lastChangeOf(userKey));
  // After the commit, the answer has a mark with which the next glance can succeed.
  if (since.term !== evaluator.leadershipTerm || changedIn > since.sequence)
    return writes.answerAfter(changedIn, () => glanced(evaluator, []), done);
  const session = evaluator.beginCommitted(tries);
  const headers: (ByteString | null)[] = [];
  for (const { database, userKey } of keys) {
    const header = session.header(session.database(database), userKey);
    if (header !== notReady) headers.push(header?.value ?? null);
  }
  if (session.latestNeeded) {
    // A key has expired, and a glance cannot delete it.
    evaluator.abandon();
    done({ kind: "refused", floor: FIRST_MOMENT });
  } else if (headers.length < keys.length) {
    evaluator.loadThen(() => serveGlance(writes, owns, request, done, tries + 1));
  } else {
    evaluator.finish();
    done(glanced(evaluator, headers));
  }
}

function glanced(evaluator: Evaluator, headers: readonly (ByteString | null)[]): TransactionAnswer {
  if (!evaluator.available) return { kind: "notLeader" };
  const mark = { term: evaluator.leadershipTerm, sequence: evaluator.releasedSequence };
  return { kind: "glanced", clock: evaluator.hlc.read(), mark, headers };
}
