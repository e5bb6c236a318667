// Single bytes of a string, as BITFIELD reads and changes them. Reads see the changes.
//
//   open ──▶ get, set … ──▶ flush
import { notReady } from "../../../../database/kv/index";
import type { NotReady } from "../../../../database/kv/index";
import { CHUNK_BYTES, copyPatched } from "../../../../storage/engine/index";
import type { ChunkRows } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { chunkRowsOf } from "../strings/string-chunks";
import { editString } from "../strings/string-edits";
import type { Edit } from "../strings/string-edits";
import type { ValuePlace } from "../types/stored-value";

/** An integer of 64 bits may lie in this many bytes. */
const field = Buffer.alloc(9);

export class FieldBytes {
  private readonly bytes = new Map<number, number>();
  private readonly changed = new Set<number>();

  /** The key must hold a string, or be absent. */
  constructor(
    private readonly context: DataContext,
    private place: ValuePlace,
  ) {}

  /** Reads the bytes of some fields, and forgets all others. They may lie beyond the end of the string. */
  open(fields: readonly { readonly from: number; readonly to: number }[]): true | NotReady {
    this.bytes.clear();
    this.changed.clear();
    const chunks = new Map<number, ChunkRows | NotReady>();
    let isReady = true;
    for (const { from, to } of fields) {
      for (let at = from; at < to;) {
        const number = Math.floor(at / CHUNK_BYTES);
        const start = number * CHUNK_BYTES;
        const end = Math.min(to, start + CHUNK_BYTES);
        const rows = chunks.get(number) ?? chunkRowsOf(this.context.reader, this.place, number);
        chunks.set(number, rows);
        if (rows === notReady) isReady = false;
        else copyPatched(rows, at - start, end - start, field, at - from);
        at = end;
      }
      for (let at = from; at < to; at++) this.bytes.set(at, field[at - from]!);
    }
    return isReady || notReady;
  }

  get(at: number): number {
    return this.bytes.get(at)!;
  }

  set(at: number, byte: number): void {
    this.bytes.set(at, byte);
    this.changed.add(at);
  }

  /** Writes the changed bytes. The string then has at least `length` bytes. */
  flush(length: number): void | NotReady {
    const { context, place } = this;
    if (this.changed.size === 0 && length <= (place.header?.length ?? 0)) return;
    const positions = [...this.changed].sort((a, b) => a - b);
    const edits: Edit[] = [];
    for (let from = 0, to = 1; from < positions.length; from = to++) {
      while (positions[to] === positions[from]! + to - from) to++;
      const bytes = new Uint8Array(to - from);
      for (let at = from; at < to; at++) bytes[at - from] = this.get(positions[at]!);
      edits.push({ offset: positions[from]!, bytes });
    }
    if (context.session.beforePut(place.database, place.key) === notReady) return notReady;
    const header = editString(context, place, edits, length);
    if (header === notReady) return notReady;
    this.place = { database: place.database, key: place.key, header };
  }
}
