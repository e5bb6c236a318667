// Reads many rows within a long write.
import { assert } from "../../../base/primitives/index";
import { OwnedView, PinnedReader } from "../../../database/kv/index";
import type { Reader, Steps } from "../../../database/kv/index";
import type { DataContext } from "../table/data-context";

/**
 * Runs a read in a pinned view. That is faster than reading through the session, and does not fill the hot rows. The long
 * write holds the group, so nothing can change meanwhile. Only a transaction reads through the session, because its
 * earlier commands may have written.
 */
export function* readPinned(context: DataContext, run: (reader: Reader) => Steps): Steps {
  const { connection, session } = context;
  // A value that is built ahead has its views already.
  if (connection.transaction.isRunning || context.reader !== session) return yield* run(context.reader);
  const view = yield* connection.evaluator.views.pinned();
  assert(view !== undefined, "a long write whose leadership is lost takes no further step");
  try {
    const reader = new PinnedReader(new OwnedView(view), () => undefined);
    yield* reader.during(run(reader));
  } finally {
    view.release();
  }
}
