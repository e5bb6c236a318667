// Deletes the rows of deleted tables and indexes, and expired tokens.
import type { ByteString } from "../../../../base/index";
import { u32String } from "../../../../storage/index";
import { prefixesOfIds } from "../operations/garbage";
import { TOKEN_LIFE_MS } from "../operations/tokens";
import { TOKENS_ID } from "../rows/item-rows";
import type { Job } from "./jobs";

const MOVE_POLL_MS = 200;

export const garbageJob: Job = {
  // Only a change of a table makes garbage, and that starts the job anyway.
  intervalMs: 60 * 60_000,
  *run(run) {
    const { task, group } = run;
    const { deleteGarbage } = task.operations;
    for (const prefix of prefixesOfIds(group)) {
      for (let from: ByteString | null = prefix + u32String(TOKENS_ID + 1); from !== null;) {
        const next: ByteString | null = yield* task.run(deleteGarbage, { group, prefix, from });
        if (next === from) yield* task.pause(MOVE_POLL_MS);
        from = next;
        yield* run.throttle(1);
      }
    }
  },
};

export const tokenJob: Job = {
  intervalMs: TOKEN_LIFE_MS / 4,
  *run(run) {
    const { task, group } = run;
    let from: ByteString | null = null;
    do {
      const page: { next: ByteString | null; keptRows: number } = yield* task.run(
        task.operations.deleteExpiredTokens,
        { group, from },
      );
      // Deleted rows do not count. Otherwise clients could make tokens faster than they go.
      yield* run.throttle(page.keptRows);
      from = page.next;
    } while (from !== null);
  },
};
