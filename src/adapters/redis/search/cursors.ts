// The cursors of FT.AGGREGATE. A cursor has its remaining rows, on the node that has made it. Its id names that node, so any node can read it.

import type { ByteString, Scheduler, SeededRandom } from "../../../base/index";
import { refusal } from "../../../search/index";

const MAX_CURSORS = 1024;
const MAX_BYTES = 256 * 1024 * 1024;
/** Clients read an id as a double, so it stays below 2^53. */
const IDS_PER_NODE = 2 ** 22;
const MAX_NODE = 2 ** 31 - 1;

export interface CursorOptions {
  /** The names of the index and the user. Only a read that has the same finds the cursor. */
  readonly owner: readonly ByteString[];
  readonly idleMs: number;
  count: number;
}

interface Cursor extends CursorOptions {
  readonly lines: Buffer;
  at: number;
  cancel?: () => void;
}

/** 0 if the id does not tell it. */
export function nodeOfCursor(id: number): number {
  return Math.floor(id / IDS_PER_NODE);
}

export class Cursors {
  private readonly all = new Map<number, Cursor>();
  private bytes = 0;

  constructor(
    private readonly nodeId: number,
    private readonly scheduler: Scheduler,
    private readonly random: SeededRandom,
  ) {}

  /** Throws a refusal. Read the cursor at once: that starts its timer. */
  add(lines: Buffer, options: CursorOptions): number {
    if (this.all.size >= MAX_CURSORS || this.bytes + lines.length > MAX_BYTES)
      throw refusal("This node has too many cursors. Read them to their ends, or use FT.CURSOR DEL");
    let id: number;
    do
      id =
        (this.nodeId > MAX_NODE ? 0 : this.nodeId) * IDS_PER_NODE + this.random.between(1, IDS_PER_NODE - 1);
    while (this.all.has(id));
    this.all.set(id, { ...options, lines, at: 0 });
    this.bytes += lines.length;
    return id;
  }

  /** The next rows, and the id or 0 at the end. The count 0 deletes the cursor. undefined if there is no such cursor. */
  read(
    id: number,
    owner: readonly ByteString[],
    count: number | undefined,
  ): { lines: Buffer; cursor: number } | undefined {
    const cursor = this.all.get(id);
    if (cursor?.owner.every((name, at) => name === owner[at]) !== true) return undefined;
    const { lines, at } = cursor;
    cursor.count = count ?? cursor.count;
    for (let rows = 0; rows < cursor.count && cursor.at < lines.length; rows++)
      cursor.at = lines.indexOf(10, cursor.at) + 1;
    cursor.cancel?.();
    const isOver = count === 0 || cursor.at === lines.length;
    if (isOver) this.delete(id);
    else cursor.cancel = this.scheduler.after(cursor.idleMs, () => this.delete(id));
    return { lines: lines.subarray(at, cursor.at), cursor: isOver ? 0 : id };
  }

  clear(): void {
    for (const id of this.all.keys()) this.delete(id);
  }

  private delete(id: number): void {
    const { lines, cancel } = this.all.get(id)!;
    cancel?.();
    this.bytes -= lines.length;
    this.all.delete(id);
  }
}
