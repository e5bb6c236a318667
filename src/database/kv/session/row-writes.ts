// Writes rows by their logical keys. It checks their sizes, and keeps the held and the cached nodes of trees in step with them.
import type { ByteString } from "../../../base/primitives/index";
import { Space, isPlainRow, mayBeRowKey, nodeKey, rowBound } from "../../../storage/engine/index";
import type { Overlay } from "../rows/overlay";
import type { Effects } from "./effects";
import { NODE_MAX_BYTES } from "../values/node-table";

/** The largest value of one element. It must fit into a Raft entry. */
export const ELEMENT_MAX_BYTES = 16 * 1024 * 1024;

/** A plain row has room for a value of that size, and for the fields around it. */
const PLAIN_ROW_MAX_BYTES = ELEMENT_MAX_BYTES + 1024;

export class RowWrites {
  constructor(
    private readonly overlay: Overlay,
    private readonly effects: Effects,
  ) {}

  put(key: ByteString, value: ByteString | Uint8Array): void {
    const maxBytes = isPlainRow(key) ? PLAIN_ROW_MAX_BYTES : ELEMENT_MAX_BYTES;
    if (value.length > maxBytes || !mayBeRowKey(key)) return this.effects.refuseAsTooLarge();
    this.effects.beforeRow(key);
    if (typeof value === "string") this.effects.batch.put(key, value);
    else this.effects.batch.putBytes(key, value);
    this.effects.captureRow(key, value);
    this.effects.wrote();
  }

  putNode(prefix: ByteString, number: number, value: ByteString | null): void {
    const held = this.effects.holding === "nothing" ? undefined : this.effects.beginHolding();
    if (held !== undefined && !held.isFull && (value === null || value.length <= NODE_MAX_BYTES)) {
      held.changeNode(prefix, number, value);
      return this.effects.wrote();
    }
    held?.changeNode(prefix, number, undefined);
    this.overlay.cache.nodes.replace(prefix, number, undefined);
    if (value === null) this.delete(nodeKey(prefix, number));
    else this.put(nodeKey(prefix, number), value);
  }

  delete(key: ByteString): void {
    this.effects.beforeRow(key);
    if (mayBeRowKey(key)) this.effects.batch.delete(key);
    this.effects.captureRow(key, null);
    this.effects.wrote();
  }

  deleteRange(lower: ByteString, upper: ByteString): void {
    this.effects.beforeRange(lower, upper);
    if (this.effects.batch.garbage?.has(lower) !== true && lower.charCodeAt(0) === Space.element)
      this.overlay.cache.nodes.clear();
    this.effects.batch.deleteRange(rowBound(lower), rowBound(upper));
    this.effects.wrote();
  }

  deleteGarbage(lower: ByteString, upper: ByteString): void {
    this.effects.batch.garbage ??= new Set();
    this.effects.batch.garbage.add(lower);
    this.deleteRange(lower, upper);
  }
}
