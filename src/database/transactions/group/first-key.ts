// Tells a blocking pop over several groups which of its keys in this group it should try (coordinator/pop-questions.ts).
import type { ByteString } from "../../../base/primitives/index";
import { FIRST_TIME, notReady } from "../../kv/index";
import type { FindRequest, TransactionKey } from "../protocol";
import type { Answer, GroupWrites } from "./group-writes";

export function findFirstKey(
  writes: GroupWrites,
  owns: (key: TransactionKey) => boolean,
  request: FindRequest,
  done: Answer,
  tries = 0,
): void {
  const { evaluator } = writes;
  const { keys, valueType } = request;
  const notLeader = (): void => done({ kind: "notLeader" });
  const find = (): void => {
    if (!keys.every(owns)) return notLeader();
    const session = evaluator.beginLatest(tries);
    session.view.passesReadLocks = true;
    let readyKey: ByteString | null = null;
    for (const { database, userKey } of keys) {
      const header = session.header(session.database(database), userKey);
      if (header === notReady)
        return evaluator.loadThen(() => findFirstKey(writes, owns, request, done, tries + 1));
      if (header === null || (valueType !== 0 && header.type !== valueType)) continue;
      readyKey = userKey;
      break;
    }
    const sequence = evaluator.finish();
    // A key that exists is only a hint. But the command passes over the empty ones, so their deletions must be committed.
    const awaited = readyKey === keys[0]?.userKey ? 0 : sequence;
    writes.answerAfter(awaited, () => ({ kind: "done", clock: FIRST_TIME, readyKey }), done);
  };
  writes.whenCurrent(find, notLeader);
}
