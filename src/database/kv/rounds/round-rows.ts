// The rows in which a group logs its part of a round. README.md, "Formats", describes them.
import { Layout, StoredFormat, assert, bytesOf, prefixEnd } from "../../../base/primitives/index";
import type { ByteString, LaidOut } from "../../../base/primitives/index";
import { Space, notInMemory, u32String } from "../../../storage/engine/index";
import type { RowStorage } from "../../../storage/engine/index";

/** One leadership of a group. A restored group may use a term again, but not at the same time. */
const LEADER_EPOCH = Layout.of({ term: Layout.u64, sinceMs: Layout.u48 });
export type LeaderEpoch = LaidOut<typeof LEADER_EPOCH>;

/** Names a group's part of a round by the batch that it holds. */
export const PART_NAME = Layout.of({ group: Layout.u32, leaderEpoch: LEADER_EPOCH, sequence: Layout.u64 });
export type PartName = LaidOut<typeof PART_NAME>;

const HEAD_LAYOUT = Layout.of({
  sequence: Layout.u64,
  operationCount: Layout.u32,
  pieces: Layout.u32,
  partners: PART_NAME.list(Layout.u32),
  /** The partners of all parts of the leader epoch. Only these groups can ask about it. */
  groups: Layout.u32.list(Layout.u32),
});
const HEAD = new StoredFormat(HEAD_LAYOUT.format(1), "The stored part of a round");
/** The last part that a leader epoch has logged. It has partners until its round has ended in this group. */
export type Head = LaidOut<typeof HEAD_LAYOUT>;

const HEADS = String.fromCharCode(Space.round, 1);
const PIECES = String.fromCharCode(Space.round, 2);

/** A part whose round has not ended in this group. */
export interface PendingPart extends Head {
  readonly leaderEpoch: LeaderEpoch;
}

/** The row that an earlier leader epoch has left. */
export interface OldHead extends Pick<Head, "groups"> {
  readonly key: ByteString;
}

export function headRow(leaderEpoch: LeaderEpoch, head: Head): [key: ByteString, value: ByteString] {
  return [HEADS + LEADER_EPOCH.encode(leaderEpoch), HEAD.encode(head)];
}

/** The newest ones, for a leader epoch that has logged no part yet, and has found none pending. */
export function readOldHeads(storage: Pick<RowStorage, "scan">, group: number): OldHead[] {
  const range = {
    lower: HEADS,
    upper: prefixEnd(HEADS)!,
    maxRows: 100,
    maxBytes: 1024 * 1024,
    reverse: true,
  };
  const page = storage.scan(group, range, "anywhere");
  assert(page !== notInMemory, "a read that may block is answered");
  return page.keys.map((key, at) => ({ key, groups: HEAD.decode(page.values[at]!).groups }));
}

export function pieceKey(number: number): ByteString {
  return PIECES + u32String(number);
}

/** Only the newest leader epoch can have one. */
export function readPendingPart(storage: Pick<RowStorage, "scan">, group: number): PendingPart | undefined {
  const last = { lower: HEADS, upper: prefixEnd(HEADS)!, maxRows: 1, maxBytes: 1, reverse: true };
  const page = storage.scan(group, last, "anywhere");
  assert(page !== notInMemory, "a read that may block is answered");
  const [key] = page.keys;
  if (key === undefined) return undefined;
  const head = HEAD.decode(page.values[0]!);
  const leaderEpoch = new StoredFormat(LEADER_EPOCH, "The key of a round's part").decode(
    key.slice(HEADS.length),
  );
  return head.partners.length === 0 ? undefined : { ...head, leaderEpoch };
}

/** The effects of the pending part, encoded as in a log entry. */
export function readPendingOperations(storage: RowStorage, group: number, { pieces }: Head): Buffer {
  const read = (number: number): Buffer => {
    const piece = storage.get(group, pieceKey(number), "anywhere");
    assert(typeof piece === "string", "a part is stored with all its pieces");
    return bytesOf(piece);
  };
  return Buffer.concat(Array.from({ length: pieces }, (_, number) => read(number)));
}

/** A leader epoch logs its parts in their order, so its last one tells of all others. */
export function hasLogged(storage: RowStorage, part: PartName): boolean {
  return lastLogged(storage, part) >= part.sequence;
}

/** -1 if the leader epoch has logged no part. */
export function lastLogged(storage: RowStorage, { group, leaderEpoch }: Omit<PartName, "sequence">): number {
  const row = storage.get(group, HEADS + LEADER_EPOCH.encode(leaderEpoch), "anywhere");
  assert(row !== notInMemory, "a read that may block is answered");
  return row === null ? -1 : HEAD.decode(row).sequence;
}
