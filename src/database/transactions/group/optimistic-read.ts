// A leader's side of an optimistic read: it runs commands on committed data, unless their keys have changed since the coordinator's mark.
// coordinator/optimistic-reads.ts explains why that is enough.
import { rarely, reached } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { CarriedCommands, Evaluator, NotReady } from "../../kv/index";
import { FIRST_TIME, notReady } from "../../kv/index";
import { earlierOf, encodeValueHeader } from "../../../storage/engine/index";
import type { OptimisticReadRequest, TransactionAnswer, TransactionKey } from "../protocol";
import { evaluateCarried } from "./carried-evaluation";
import type { Answer, GroupWrites } from "./group-writes";

type Owns = (key: TransactionKey) => boolean;
type Found = Partial<Omit<Extract<TransactionAnswer, { kind: "headers" }>, "kind" | "mark">>;

const REFUSAL: TransactionAnswer = { kind: "refused", floor: FIRST_TIME };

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
  const { commands: encoded, since } = request;
  const commands = encoded?.length ? evaluator.decodeCommands?.(encoded) : undefined;
  const { keys } = commands ?? request;
  if (keys.length === 0 || !keys.every(owns) || rarely("a group refuses an optimistic read"))
    return done(REFUSAL);
  let changedIn = 0;
  for (const { userKey } of keys)
    changedIn = Math.max(changedIn, evaluator.recentChanges.lastChangeOf(userKey));
  // After the commit, the answer has a mark with which the next read can succeed.
  if (since.term !== evaluator.leadershipTerm || changedIn > since.sequence)
    return writes.answerAfter(changedIn, () => answerOf(evaluator, {}), done);
  const session = evaluator.beginCommitted(tries);
  const found = readKeys(evaluator, keys, commands);
  if (session.latestNeeded) {
    // A key has expired, and an optimistic read cannot delete it.
    reached("an optimistic read meets an expired key");
    evaluator.abandon();
    done(REFUSAL);
  } else if (found === notReady) {
    evaluator.loadThen(() => serveOptimisticRead(writes, owns, request, done, tries + 1));
  } else {
    evaluator.finish();
    done(found === undefined ? REFUSAL : answerOf(evaluator, found));
  }
}

/** Without commands, the result has the headers themselves. */
function readKeys(
  evaluator: Evaluator,
  keys: readonly TransactionKey[],
  commands: CarriedCommands | undefined,
): Found | NotReady | undefined {
  const { session } = evaluator;
  const headers: (ByteString | null)[] = [];
  let firstExpiryMs = 0;
  let isReady = true;
  for (const { database, userKey } of keys) {
    const header = session.header(session.database(database), userKey);
    if (header === notReady) isReady = false;
    else if (commands === undefined) headers.push(header && encodeValueHeader(header));
    else if (header !== null) firstExpiryMs = earlierOf(firstExpiryMs, header.expiryMs);
  }
  if (!isReady) return notReady;
  if (commands === undefined) return { headers };
  const result = evaluateCarried(evaluator, commands, firstExpiryMs);
  if (result === notReady || result === undefined) return result;
  return {
    clock: { ms: session.stampMs, counter: 0 },
    replies: result.replies,
    validUntilMs: result.validUntilMs,
  };
}

function answerOf(evaluator: Evaluator, found: Found): TransactionAnswer {
  if (!evaluator.available) return { kind: "notLeader" };
  const mark = { term: evaluator.leadershipTerm, sequence: evaluator.releasedSequence };
  return { kind: "headers", clock: evaluator.hlc.read(), mark, headers: [], ...found };
}
