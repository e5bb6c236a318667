// The rows in which a group logs its part of a round. README.md, "Formats", describes them.
import { Layout, StoredFormat, assert, bytesOf, prefixEnd } from "../../base/index";
import type { ByteString, LaidOut } from "../../base/index";
import { Space, notInMemory, u32String } from "../../storage/index";
import type { RowStorage } from "../../storage/index";

/** One leadership of a group. A restored group may use a term again, but not at the same time. */
const REIGN = Layout.of({ term: Layout.u64, sinceMs: Layout.u48 });
export type Reign = LaidOut<typeof REIGN>;

/** Names a group's part of a round by the batch that it holds. */
export const PART_NAME = Layout.of({ group: Layout.u32, reign: REIGN, sequence: Layout.u64 });
export type PartName = LaidOut<typeof PART_NAME>;

const HEAD_LAYOUT = Layout.of({
  sequence: Layout.u64,
  operationCount: Layout.u32,
  pieces: Layout.u32,
  partners: PART_NAME.list(Layout.u32),
  /** The partners of all parts of the reign. Only these groups can ask about it. */
  groups: Layout.u32.list(Layout.u32),
});
const HEAD = new StoredFormat(HEAD_LAYOUT.format(1), "The stored part of a round");
/** The last part that a reign has logged. It has partners until its round has ended in this group. */
export type Head = LaidOut<typeof HEAD_LAYOUT>;

const HEADS = String.fromCharCode(Space.round, 1);
const PIECES = String.fromCharCode(Space.round, 2);

/** A part whose round has not ended in this group. */
export interface PendingPart extends Head {
  readonly reign: Reign;
}

/** The row that an earlier reign has left. */
export interface OldHead extends Pick<Head, "groups"> {
  readonly key: ByteString;
}

export function headRow(reign: Reign, head: Head): [key: ByteString, value: ByteString] {
  return [HEADS + REIGN.encode(reign), HEAD.encode(head)];
}

/** The newest ones, for a reign that has logged no part yet, and has found none pending. */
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

/** Only the newest reign can have one. */
export function readPendingPart(storage: Pick<RowStorage, "scan">, group: number): PendingPart | undefined {
  const last = { lower: HEADS, upper: prefixEnd(HEADS)!, maxRows: 1, maxBytes: 1, reverse: true };
  const page = storage.scan(group, last, "anywhere");
  assert(page !== notInMemory, "a read that may block is answered");
  const [key] = page.keys;
  if (key === undefined) return undefined;
  const head = HEAD.decode(page.values[0]!);
  const reign = new StoredFormat(REIGN, "The key of a round's part").decode(key.slice(HEADS.length));
  return head.partners.length === 0 ? undefined : { ...head, reign };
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

/** A reign logs its parts in their order, so its last one tells of all others. */
export function hasLogged(storage: RowStorage, part: PartName): boolean {
  return lastLogged(storage, part) >= part.sequence;
}

/** -1 if the reign has logged no part. */
export function lastLogged(storage: RowStorage, { group, reign }: Omit<PartName, "sequence">): number {
  const row = storage.get(group, HEADS + REIGN.encode(reign), "anywhere");
  assert(row !== notInMemory, "a read that may block is answered");
  return row === null ? -1 : HEAD.decode(row).sequence;
}
