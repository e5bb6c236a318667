// Finds the pending entries that XREADGROUP claims with its option CLAIM: first the released ones, in the order of their release, and
// then those that have been idle longest. The tree has no order by time, so the second part reads all pending entries.
import { loaded } from "../../../../../database/kv/index";
import type { Steps } from "../../../../../database/kv/index";
import { ELEMENTS_A_TURN } from "../../pace";
import type { LookupPace } from "../../pace";
import { entryOf } from "../stream-view";
import type { StreamView } from "../stream-view";
import { RELEASED } from "./pending-entries";
import type { Delivery, PendingEntries } from "./pending-entries";

/** Up to `count` entries that were delivered at `latestMs` or before. Deleted ones are left out. */
export function* idleEntries(
  stream: StreamView,
  pending: PendingEntries,
  latestMs: number,
  count: number,
  pace: LookupPace,
): Steps<Delivery[]> {
  const found: Delivery[] = [];
  if (latestMs < 0) return found;
  function* exists(id: string): Steps<boolean> {
    if (pace.isSpent()) yield "pause";
    return (yield* loaded(() => entryOf(stream, id))) !== undefined;
  }
  const released = yield* loaded(() => pending.countOf(RELEASED));
  for (let rank = 0; rank < released && found.length < count; rank++) {
    const id = (yield* loaded(() => pending.releasedIds(rank, rank + 1)))[0]!;
    if (yield* exists(id)) found.push((yield* loaded(() => pending.of(id)))!);
  }
  const wanted = count - found.length;
  if (wanted === 0 || released === pending.length) return found;
  if (pending.length > ELEMENTS_A_TURN) yield "long";
  let idle: Delivery[] = [];
  const oldest = (): Delivery[] => idle.sort((one, other) => one.atMs - other.atMs).slice(0, wanted);
  for (let rank = 0; rank < pending.length; rank += ELEMENTS_A_TURN) {
    if (rank > 0) yield "pause";
    const to = Math.min(pending.length, rank + ELEMENTS_A_TURN);
    for (const delivery of yield* loaded(() => pending.slice(rank, to))) {
      if (delivery.consumer === RELEASED || delivery.atMs > latestMs || !(yield* exists(delivery.id)))
        continue;
      if (idle.push(delivery) < 2 * wanted) continue;
      idle = oldest();
      latestMs = idle.at(-1)!.atMs - 1;
    }
  }
  return found.concat(oldest());
}
