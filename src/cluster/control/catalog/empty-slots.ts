// Finds the slots that a group can give away without moving anything. It runs in a long write, so no key is locked and nothing changes.
import { SLOT_COUNT, prefixEnd, slotOfString } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { PLAIN_DATABASE, eachPage, loaded } from "../../../database/kv/index";
import type { Evaluator, Page, Session, Steps } from "../../../database/kv/index";
import {
  SLOTTED_SPACES,
  hasDatabase,
  slotOfHeaderKey,
  slotOfRow,
  slotOffset,
  slotPrefix,
} from "../../../storage/engine/index";

const ONE_KEY = { maxRows: 1, maxBytes: 1, valuePrefixBytes: 1 } as const;
const SOME_KEYS = { maxRows: 100, maxBytes: 256 * 1024, valuePrefixBytes: 1 } as const;

/** The slots without rows of any protocol, and without clients that watch a key or wait for one. */
export function* emptySlots(
  { watches, keyWaits, databases }: Evaluator,
  session: Session,
  slots: readonly number[],
): Steps<ReadonlySet<number>> {
  const empty = new Set(slots);
  const use = (slot: number | undefined): void => void (slot !== undefined && empty.delete(slot));
  for (const { logical, userKey } of watches.keys)
    use(logical === PLAIN_DATABASE ? slotOfRow(userKey) : slotOfString(userKey));
  for (const key of keyWaits.keys) use(slotOfString(key));
  for (const database of databases.all()) {
    // Usually, one scan finds that all slots up to the next key are empty.
    let used = -1;
    for (const slot of slots) {
      if (slot <= used) continue;
      used = yield* firstUsedSlot(session, database, slot);
      use(used);
    }
  }
  for (const space of SLOTTED_SPACES) if (!hasDatabase(space)) yield* visitSlots(session, space, use);
  return empty;
}

/** The first slot from `slot` on that has a Redis key, or SLOT_COUNT. */
function* firstUsedSlot(session: Session, database: number, slot: number): Steps<number> {
  let found = SLOT_COUNT;
  const upper = slotPrefix(database, SLOT_COUNT);
  yield* eachPage(session, slotPrefix(database, slot), upper, ONE_KEY, ({ keys: [key] }) => {
    if (key === undefined) return true;
    found = slotOfHeaderKey(key);
    return false;
  });
  return found;
}

/** Visits every slot that has rows in a space of plain rows. */
function* visitSlots(session: Session, space: number, visit: (slot: number | undefined) => void): Steps {
  const upper = String.fromCharCode(space + 1);
  let lower: ByteString | undefined = String.fromCharCode(space);
  while (lower !== undefined && lower < upper) {
    const from: ByteString = lower;
    const { keys, next }: Page = yield* loaded(() => session.scan(from, upper, SOME_KEYS));
    for (const key of keys) visit(slotOfRow(key));
    if (next === undefined) return;
    const skipTo = endOfSlot(keys.at(-1));
    lower = skipTo !== undefined && skipTo > next ? skipTo : next;
    yield "pause";
  }
}

/** The end of the rows that equal this one up to its slot. undefined if the slot ends the key: then a longer key may have another one. */
function endOfSlot(key: ByteString | undefined): ByteString | undefined {
  if (key === undefined) return undefined;
  const end = slotOffset(key)! + 2;
  return end < key.length ? prefixEnd(key.slice(0, end)) : undefined;
}
