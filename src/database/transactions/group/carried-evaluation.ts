// Evaluates the commands that a transaction has carried to this leader, on the real rows. The evaluation is taken back at once. Its operations become the
// effects that the attempt's prepare will log.
import { textOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { OperationTag, Space } from "../../../storage/engine/index";
import { notReady } from "../../kv/index";
import type { CarriedCommands, Evaluator, NotReady } from "../../kv/index";
import { databaseOfRow, rowInDatabase } from "../effects";
import type { Effect } from "../effects";
import type { Evaluated } from "../protocol";

export interface CarriedResult extends Required<Evaluated> {
  readonly effects: readonly Effect[];
  /** The last batch on which the results rest. */
  readonly sequence: number;
}

/** Larger effects would keep the group from its other clients, and they are not counted as bytes in flight before their prepare. */
const MAX_EFFECTS_BYTES = 4 * 1024 * 1024;

/**
 * The evaluator's session has begun. `firstExpiryMs` is the first time at which a key of the commands expires, or 0. Returns undefined if the coordinator must run
 * the commands itself. After `notReady`, the caller ends the evaluation.
 */
export function evaluateCarried(
  evaluator: Evaluator,
  commands: CarriedCommands,
  firstExpiryMs: number,
): CarriedResult | NotReady | undefined {
  const { hlc, session } = evaluator;
  const { view } = session;
  view.hasToldTime = false;
  const replies = commands.run();
  if (replies === notReady) return notReady;
  const hasEffects = session.hasWritten;
  const isPlain = replies !== undefined && !session.effects.isObserved;
  const effects = isPlain && hasEffects ? effectsOf(evaluator) : [];
  const untilMs = (view.hasToldTime as boolean) ? view.nowMs + 1 : firstExpiryMs;
  const { observedSequence } = view;
  evaluator.abandon();
  if (!isPlain || effects === undefined) return undefined;
  // The prepare follows all batches on which effects can rest.
  const sequence = hasEffects ? 0 : observedSequence;
  return { replies, hasEffects, validUntilMs: untilMs && hlc.eraMs + untilMs, effects, sequence };
}

/** Only the last operation on a row counts. Undefined if they are too large. */
function effectsOf({ databases, session }: Evaluator): Effect[] | undefined {
  if (!session.fits) return undefined;
  const { batch, operations } = session.effects;
  if (batch.length - operations.at > MAX_EFFECTS_BYTES) return undefined;
  const logicalRow = (row: ByteString): ByteString => {
    const physical = databaseOfRow(row);
    return physical === undefined ? row : rowInDatabase(row, databases.logical(physical));
  };
  const effects = new Map<ByteString | number, Effect>();
  while (operations.next()) {
    const { tag, at } = operations;
    const key = logicalRow(textOf(batch.bytes, operations.keyStart, operations.keyEnd));
    const value =
      tag === OperationTag.delete ? "" : textOf(batch.bytes, operations.valueStart, operations.valueEnd);
    if (tag === OperationTag.deleteRange) {
      effects.set(at, { kind: "deleteRange", lower: key, upper: logicalRow(value) });
      continue;
    }
    // An element moves behind the range deletions since its last change. A header stays, because waiting clients are served in the order of the first changes.
    if (key.charCodeAt(0) !== Space.header) effects.delete(key);
    effects.set(key, tag === OperationTag.put ? { kind: "put", key, value } : { kind: "delete", key });
  }
  return [...effects.values()];
}
