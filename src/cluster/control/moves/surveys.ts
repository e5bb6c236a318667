// Questions about a group's keys, which a job asks before it plans its moves.
import type { ByteString } from "../../../base/primitives/index";
import type { Steps } from "../../../database/kv/index";
import { KeySet } from "../../../database/routing/index";
import { Space } from "../../../storage/engine/index";
import { emptySlots } from "../catalog/empty-slots";
import { nextRange, pagesIn } from "./key-rows";
import { rowsOfView } from "./move-scope";
import type { MoveScope } from "./move-scope";

const KEYS = { maxRows: 2000, maxBytes: 256 * 1024, valuePrefixBytes: 1 } as const;
const MAX_SAMPLES = 128;

/** The slots without rows, watchers and waiters. Keys that appear there later move like any other. */
export async function findEmpty({ tenure }: MoveScope, keys: KeySet): Promise<KeySet> {
  const slots = keys.slotRanges.flatMap(([start, end]) =>
    Array.from({ length: end - start }, (_, at) => start + at),
  );
  let empty: ReadonlySet<number> = new Set();
  await tenure.holding(function* (session): Steps {
    empty = yield* emptySlots(tenure.evaluator, session, slots);
  });
  return KeySet.ofSlotsWhere((slot) => empty.has(slot));
}

/** About half of the ordered keys lie before the result. undefined if there are fewer than two. */
export function findMiddle(scope: MoveScope, keys: KeySet): Promise<ByteString | undefined> {
  return scope.tenure.viewing(async (view) => {
    // Every `step`-th key. When there are too many samples, the step doubles.
    let samples: ByteString[] = [];
    let [seen, step] = [0, 1];
    const next = (from: ByteString) =>
      from.charCodeAt(0) === Space.ordered ? nextRange(keys, from) : undefined;
    for (
      let range = next(String.fromCharCode(Space.ordered));
      range !== undefined;
      range = next(range.upper)
    ) {
      for await (const page of pagesIn(range, keys, rowsOfView(scope, view), KEYS)) {
        for (const row of page.keys) {
          if (seen++ % step !== 0 || samples.push(row.slice(1)) <= MAX_SAMPLES) continue;
          samples = samples.filter((_, at) => at % 2 === 0);
          step *= 2;
        }
      }
    }
    return samples.length < 2 ? undefined : samples[samples.length >>> 1];
  });
}
