// The changes of a group's log that an index has not taken yet. If some are lost, the index has to pass over all keys.

import { assert, rarely, reached } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { readPayloadHeader } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { coversKey } from "../language/definition";
import type { Definition } from "../language/definition";
import { changesOf } from "./entry-changes";
import type { EmptiedSlots, EntryChanges } from "./entry-changes";
import { timeOfId } from "./index-list";

const KEY_OVERHEAD_BYTES = 40;
/** After a restart, the log is read in one turn. If more is missing, the index passes over all keys. */
const MAX_REPLAYED_BYTES = 32 * 1024 * 1024;
/** The clocks of two groups may differ a little. */
const CLOCK_SLACK_MS = 1000;
const SEARCHED_AT_ONCE = 16;

export class Backlog {
  keyCount = 0;
  /** Changes up to this entry are lost. 0 if none are. */
  lostUpTo = 0;
  private entries: EntryChanges[] = [];
  private bytes = 0;
  /** The entries up to here were committed before this object existed. */
  private readonly startIndex: number;

  /** `seenIndex` is the last committed entry. Writers are slowed long before `maxBytes`, but a follower cannot slow them. */
  constructor(
    private readonly definition: Definition,
    private seenIndex: number,
    private readonly maxBytes: () => number,
  ) {
    this.startIndex = seenIndex;
  }

  get isEmpty(): boolean {
    return this.entries.length === 0 && this.lostUpTo === 0;
  }

  /** Takes every committed entry, in order. */
  add(changes: EntryChanges): void {
    this.expect(changes.index - 1);
    this.seenIndex = Math.max(this.seenIndex, changes.index);
    this.keep(changes);
  }

  /** The group has these entries. If some have not come, a snapshot has replaced its rows. */
  expect(index: number): void {
    if (index > this.seenIndex) {
      reached("a snapshot replaces the rows of an index");
      this.seenIndex = index;
      this.lose(this.seenIndex);
    }
  }

  /** Adds the entries that a stored index lacks. Returns false if the log does not continue from its entry. */
  replay(storage: Storage, group: number, { index, term }: { index: number; term: number }): boolean {
    const { truncatedIndex, truncatedTerm, lastIndex } = storage.readLogState(group);
    if (index < truncatedIndex || Math.max(index, this.startIndex) > lastIndex) return false;
    if (
      term !==
      (index === truncatedIndex ? truncatedTerm : storage.readEntries(group, index, index + 1, 1)[0]!.term)
    )
      return false;
    if (index >= this.startIndex) return true;
    const entries = storage.readEntries(group, index + 1, this.startIndex + 1, MAX_REPLAYED_BYTES);
    for (const { index: own, type, payload } of entries)
      this.keep(changesOf({ index: own, type, data: payload }));
    return entries.length === this.startIndex - index;
  }

  /** The entry before the one that has defined an index. undefined if the end of the log does not reach back that far. */
  entryBefore(storage: Storage, group: number, id: string): { index: number; term: number } | undefined {
    const { truncatedIndex, truncatedTerm, lastIndex } = storage.readLogState(group);
    let [first, bytes]: [number | undefined, number] = [undefined, 0];
    let isComplete = truncatedIndex === 0;
    for (
      let end = Math.min(this.startIndex, lastIndex) + 1;
      end > truncatedIndex + 1;
      end -= SEARCHED_AT_ONCE
    ) {
      const from = Math.max(truncatedIndex + 1, end - SEARCHED_AT_ONCE);
      const entries = storage.readEntries(group, from, end, MAX_REPLAYED_BYTES);
      const payloads = entries.flatMap(({ index, type, payload }) =>
        type === 0 && payload?.length ? [[index, Buffer.from(payload)] as const] : [],
      );
      bytes += payloads.reduce((sum, [, { length }]) => sum + length, 0);
      if (entries.length < end - from || bytes > MAX_REPLAYED_BYTES) return undefined;
      first = payloads.find(([, payload]) => payload.includes(`"id":"${id}"`))?.[0] ?? first;
      if (!payloads.some(([, payload]) => readPayloadHeader(payload).hlcMs < timeOfId(id) - CLOCK_SLACK_MS))
        continue;
      isComplete = true;
      break;
    }
    if (first === undefined || !isComplete) return undefined;
    const index = first - 1;
    return {
      index,
      term: index === truncatedIndex ? truncatedTerm : storage.readEntries(group, index, first, 1)[0]!.term,
    };
  }

  /** Nothing is known about the entries so far. */
  loseAll(): void {
    this.lose(Math.max(this.seenIndex, 1));
  }

  /** Removes the changes up to an entry. */
  take(index: number): { readonly keys: ByteString[]; readonly emptied: readonly EmptiedSlots[] } {
    const taken = this.entries.filter((entry) => entry.index <= index);
    this.entries = this.entries.filter((entry) => entry.index > index);
    for (const { keys } of taken) this.count(keys, -1);
    assert(this.entries.length > 0 || this.bytes === 0, "an empty backlog counts no keys");
    return {
      keys: [...new Set(taken.flatMap(({ keys }) => keys))],
      emptied: taken.flatMap(({ emptied }) => emptied),
    };
  }

  private keep(changes: EntryChanges): void {
    const keys = changes.keys.filter((key) => coversKey(this.definition, key));
    if (keys.length > 0 || changes.emptied.length > 0) this.entries.push({ ...changes, keys });
    this.count(keys, 1);
    if (changes.isOpaque || this.bytes > this.maxBytes() || rarely("an index loses its backlog"))
      this.loseAll();
  }

  private count(keys: readonly ByteString[], sign: number): void {
    this.keyCount += sign * keys.length;
    for (const { length } of keys) this.bytes += sign * (length + KEY_OVERHEAD_BYTES);
  }

  private lose(index: number): void {
    this.lostUpTo = Math.max(this.lostUpTo, index);
    this.take(index);
  }
}
