// Tells which keys have changed, on every node of the group, whether or not it leads. CLIENT TRACKING needs this: a client
// caches what it has read, and its own node must tell it when that is outdated.
//
// The changes are found in the committed log entries, so no change of leadership hides any. While nobody listens, this
// costs nothing.
//
//   leader      a change is told when it is committed: from then on, reads show it
//   follower    a change is told when it is applied, for clients that read this node's own data
import { RingQueue, slotOfString } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  ELEMENT_KEY_PREFIX_BYTES,
  HEADER_KEY_PREFIX_BYTES,
  MetaField,
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  Space,
  metaKey,
  readPayloadHeader,
  u32String,
} from "../../../storage/engine/index";
import { attemptOfRecord } from "../locks/attempt";
import { decodeOwnership } from "../ownership/ownership-row";

export interface KeyChangeListener {
  /** `author` is the mark of the client that has made the change, if it has one (`Session.sign`). */
  changed(userKey: ByteString, author: ByteString | undefined): void;
  /**
   * Any key may have changed. A FLUSHALL over several groups is told by each of them. `transaction` then names it, so that it can be
   * recognized.
   */
  allChanged(transaction: ByteString | undefined): void;
  /** The changes of one moment were told. */
  told(): void;
}

/** The entry that a group has committed. */
export interface CommittedEntry {
  readonly index: number;
  readonly type: number;
  readonly data: Uint8Array | null;
}

interface Change {
  readonly userKey: ByteString;
  author: ByteString | undefined;
  /** The number of the operation within its entry. */
  readonly operation: number;
}

interface Waiting {
  readonly index: number;
  readonly changes: readonly Change[] | AllChanged;
}

/** Any key may have changed, possibly by a transaction over several groups. */
class AllChanged {
  constructor(readonly transaction: ByteString | undefined) {}
}

const NORMAL = 0;

export class KeyChanges {
  private listener: KeyChangeListener | undefined;
  /** Changes that were committed and not told yet. */
  private readonly waiting = new RingQueue<Waiting>();

  get isHeard(): boolean {
    return this.listener !== undefined;
  }

  /** `unseenIndex`: entries up to this one are committed, but not applied yet. Their changes are not known here. */
  listen(listener: KeyChangeListener | undefined, unseenIndex: number | undefined): void {
    this.listener = listener;
    this.waiting.clear();
    if (listener !== undefined && unseenIndex !== undefined) {
      this.waiting.push({ index: unseenIndex, changes: new AllChanged(undefined) });
    }
  }

  add(entries: readonly CommittedEntry[]): void {
    if (this.listener === undefined) return;
    for (const { index, type, data } of entries) {
      if (type !== NORMAL || data === null || data.length === 0) continue;
      const changes = changesIn(data);
      if (changes instanceof AllChanged || changes.length > 0) this.waiting.push({ index, changes });
    }
  }

  /** Reads show the entries up to `index` from now on. */
  release(index: number): void {
    const { listener, waiting } = this;
    if (listener === undefined) return;
    let hasTold = false;
    for (let next = waiting.peek(); next !== undefined && next.index <= index; next = waiting.peek()) {
      waiting.shift();
      hasTold = true;
      if (next.changes instanceof AllChanged) listener.allChanged(next.changes.transaction);
      else for (const { userKey, author } of next.changes) listener.changed(userKey, author);
    }
    if (hasTold) listener.told();
  }

  /** A snapshot has replaced all rows. */
  restored(): void {
    this.waiting.clear();
    this.listener?.allChanged(undefined);
  }
}

/** The keys that an entry changes, each once in a row. A new map of databases can change all keys. */
function changesIn(data: Uint8Array): readonly Change[] | AllChanged {
  const payload = Buffer.from(data.buffer, data.byteOffset, data.length);
  const { operationCount } = readPayloadHeader(payload);
  const reader = new OperationReader(payload, PAYLOAD_HEADER_BYTES, payload.length, operationCount);
  let changes: Change[] = [];
  for (let operation = 0; reader.next(); operation++) {
    const { tag, keyStart, keyEnd } = reader;
    // The sweeper deletes ranges, of rows that no reader can see.
    if (tag === OperationTag.deleteRange) continue;
    const space = payload[keyStart];
    if (space === Space.meta) {
      const field = payload[keyStart + 1];
      if (field === MetaField.databases) return new AllChanged(transactionBehind(payload, reader));
      if (field === MetaField.ownedKeys) changes = withoutImported(changes, payload, reader);
      if (field === MetaField.author) signed(changes, operation, payload, reader);
      continue;
    }
    const userKey = userKeyOf(payload, space, keyStart, keyEnd);
    const last = changes.at(-1);
    if (userKey === undefined || (last?.userKey === userKey && last.author === undefined)) continue;
    changes.push({ userKey, author: undefined, operation });
  }
  return changes;
}

/** Each chunk of a move is followed by the ownership row. Its keys have not changed for any client. */
function withoutImported(
  changes: Change[],
  payload: Buffer,
  { valueStart, valueEnd }: OperationReader,
): Change[] {
  const move = decodeOwnership(payload.toString("latin1", valueStart, valueEnd))?.move;
  if (move?.phase !== "receiving" || move.chunks === 0) return changes;
  return changes.filter(({ userKey }) => !move.keys.hasSlot(slotOfString(userKey)));
}

/** A transaction that ends in a group deletes its record behind its effects. */
function transactionBehind(payload: Buffer, reader: OperationReader): ByteString | undefined {
  while (reader.next()) {
    if (reader.tag !== OperationTag.delete || payload[reader.keyStart] !== Space.transaction) continue;
    return attemptOfRecord(payload.toString("latin1", reader.keyStart, reader.keyEnd));
  }
  return undefined;
}

function userKeyOf(payload: Buffer, space: number | undefined, start: number, end: number) {
  if (space === Space.header) return payload.toString("latin1", start + HEADER_KEY_PREFIX_BYTES, end);
  if (space !== Space.element) return undefined;
  const length = payload.readUInt32BE(start + HEADER_KEY_PREFIX_BYTES);
  const at = start + ELEMENT_KEY_PREFIX_BYTES;
  return payload.toString("latin1", at, at + length);
}

/** In place of a client's mark: the rows come from another group, so their keys have not changed. No client has an empty mark. */
export const IMPORT_MARK = "";

const AUTHOR = metaKey(MetaField.author);

/** The row that a client with a mark writes behind the operations of its command. */
export function authorRow(author: ByteString, operations: number): [key: ByteString, value: ByteString] {
  return [AUTHOR, u32String(operations) + author];
}

/** The mark in such a row, which is the present operation. */
export function authorOf(payload: Buffer, { valueStart, valueEnd }: OperationReader): ByteString {
  return payload.toString("latin1", valueStart + 4, valueEnd);
}

/** The present operation says who has made those before it. */
function signed(changes: Change[], operation: number, payload: Buffer, reader: OperationReader): void {
  const first = operation - payload.readUInt32BE(reader.valueStart);
  const author = authorOf(payload, reader);
  if (author === IMPORT_MARK) while ((changes.at(-1)?.operation ?? -1) >= first) changes.pop();
  for (let i = changes.length - 1; i >= 0 && changes[i]!.operation >= first; i--) changes[i]!.author = author;
}
