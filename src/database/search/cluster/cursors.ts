// The cursors of FT.AGGREGATE. A cursor has the rest of one page of rows, and the position of the next. It lies on the node that has made
// it. Its id names that node, so any node can read it.

import { assert } from "../../../base/primitives/index";
import type { BasaltError, ByteString, Scheduler, SeededRandom } from "../../../base/primitives/index";
import type { Steps } from "../../kv/index";
import { refusal } from "../language/words";
import { MAX_ANSWER_BYTES, countOfLines, endOfLines } from "../results/lines";

const MAX_CURSORS = 1024;
/** A reply may have fewer rows than were asked for, if they are that large. */
const ENOUGH_BYTES = MAX_ANSWER_BYTES / 4;
/** Clients read an id as a double, so it stays below 2^53. */
const IDS_PER_NODE = 2 ** 22;
const MAX_NODE = 2 ** 31 - 1;

export interface CursorOptions {
  /** The names of the index and the user. Only a read that has the same finds the cursor. */
  readonly owner: readonly ByteString[];
  readonly idleMs: number;
  count: number;
}

/** The rows after those that a cursor has. */
export interface FurtherRows {
  readonly isOver: boolean;
  /** The memory of the query, which may have large parameters. */
  readonly bytes: number;
  /** Reads pages until they have that many rows or bytes. If it throws, it can be called again. */
  next(rows: number, bytes: number): Steps<Uint8Array>;
}

interface Cursor extends CursorOptions {
  readonly further: FurtherRows;
  lines: Uint8Array;
  at: number;
  /** Absent while it is being read. */
  cancel: (() => void) | undefined;
}

/** 0 if the id does not tell it. */
export function nodeOfCursor(id: number): number {
  return Math.floor(id / IDS_PER_NODE);
}

function tooManyCursors(): BasaltError {
  return refusal("This node has too many cursors. Read them to their ends, or use FT.CURSOR DEL");
}

export class Cursors {
  bytes = 0;
  private readonly all = new Map<number, Cursor>();

  constructor(
    private readonly node: {
      readonly nodeId: number;
      readonly scheduler: Scheduler;
      readonly random: SeededRandom;
    },
    private readonly maxBytes: number,
  ) {}

  get count(): number {
    return this.all.size;
  }

  /** Throws a refusal. */
  add(lines: Uint8Array, further: FurtherRows, options: CursorOptions): number {
    const { nodeId, random } = this.node;
    if (this.all.size >= MAX_CURSORS || this.bytes + lines.length + further.bytes > this.maxBytes)
      throw tooManyCursors();
    let id: number;
    do id = (nodeId > MAX_NODE ? 0 : nodeId) * IDS_PER_NODE + random.between(1, IDS_PER_NODE - 1);
    while (this.all.has(id));
    this.all.set(id, { ...options, further, lines, at: 0, cancel: this.idleTimer(id, options) });
    this.bytes += lines.length + further.bytes;
    return id;
  }

  /** The next rows, and the id or 0 at the end. The count 0 deletes the cursor. undefined if there is no such cursor. */
  *read(
    id: number,
    owner: readonly ByteString[],
    count: number | undefined,
  ): Steps<{ lines: Uint8Array; cursor: number } | undefined> {
    const cursor = this.all.get(id);
    if (cursor?.owner.every((name, at) => name === owner[at]) !== true) return undefined;
    if (cursor.cancel === undefined) throw refusal("The cursor is being read");
    cursor.cancel();
    cursor.cancel = undefined;
    cursor.count = count ?? cursor.count;
    try {
      yield* this.fill(id, cursor);
    } finally {
      if (this.all.has(id)) cursor.cancel = this.idleTimer(id, cursor);
    }
    const { lines, at, further } = cursor;
    const end = endOfLines(lines, at, cursor.count);
    cursor.at = end;
    const isOver = count === 0 || (end === lines.length && further.isOver);
    if (isOver) this.delete(id);
    // The copy frees the rows that were read.
    else if (2 * end > lines.length) this.keep(id, cursor, new Uint8Array(lines.subarray(end)));
    return { lines: lines.subarray(at, end), cursor: isOver ? 0 : id };
  }

  clear(): void {
    for (const id of this.all.keys()) this.delete(id);
    assert(this.bytes === 0, "the cursors count only their own rows");
  }

  private *fill(id: number, cursor: Cursor): Steps {
    const rest = cursor.lines.subarray(cursor.at);
    const missing = cursor.count - countOfLines(rest, cursor.count);
    if (missing === 0 || cursor.further.isOver || rest.length >= ENOUGH_BYTES) return;
    // A cursor may exceed the limit by its last page. Then none reads further pages until there is room again.
    const room = Math.min(ENOUGH_BYTES - rest.length, this.maxBytes - this.bytes);
    if (room < 0 && rest.length === 0) throw tooManyCursors();
    if (room >= 0) this.keep(id, cursor, Buffer.concat([rest, yield* cursor.further.next(missing, room)]));
  }

  private keep(id: number, cursor: Cursor, lines: Uint8Array): void {
    if (this.all.has(id)) this.bytes += lines.length - cursor.lines.length;
    Object.assign(cursor, { lines, at: 0 });
  }

  private idleTimer(id: number, { idleMs }: CursorOptions): () => void {
    return this.node.scheduler.after(idleMs, () => this.delete(id));
  }

  private delete(id: number): void {
    const cursor = this.all.get(id);
    if (cursor === undefined) return;
    cursor.cancel?.();
    this.bytes -= cursor.lines.length + cursor.further.bytes;
    this.all.delete(id);
  }
}
