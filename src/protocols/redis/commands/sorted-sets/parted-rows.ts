// Lets a node of a sorted set's tree be longer than a row. A leaf needs that for a member of 16 MiB. An inner node needs it if
// long members have the same score and a long common prefix, because its separators are then almost as long.
//
//   key                  the first 16 MiB
//   key ‖ 01 ‖ 1 u32     the next 16 MiB, and so on. A part that is shorter, or absent, ends the node.
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady } from "../../../../database/kv/index";
import { nodeKey, u32String } from "../../../../storage/engine/index";
import { readNode, writeNode } from "../collections/counted-tree/counted-tree";
import type { TreeReader, TreeRows } from "../collections/counted-tree/counted-tree";

/** Part of the format. */
export const PART_BYTES = 16 * 1024 * 1024;

function partKey(key: ByteString, part: number): ByteString {
  return `${key}\x01${u32String(part)}`;
}

export class PartedReader {
  /** The number of rows of each long node that was read or written. */
  protected parts: Map<ByteString, number> | undefined;

  constructor(private readonly reader: TreeReader) {}

  get(key: ByteString): ByteString | null | NotReady {
    const row = this.reader.get(key);
    return typeof row === "string" && row.length === PART_BYTES ? this.withParts(key, row) : row;
  }

  getNode(prefix: ByteString, number: number): ByteString | null | NotReady {
    const row = readNode(this.reader, prefix, number);
    return typeof row === "string" && row.length === PART_BYTES
      ? this.withParts(nodeKey(prefix, number), row)
      : row;
  }

  private withParts(key: ByteString, first: ByteString): ByteString | NotReady {
    let node = first;
    let parts = 1;
    for (; node.length === parts * PART_BYTES; parts++) {
      const part = this.reader.get(partKey(key, parts));
      if (part === notReady) return notReady;
      if (part === null) break;
      node += part;
    }
    this.parts ??= new Map();
    this.parts.set(key, parts);
    return node;
  }
}

/** A node that exists must be read through this object before it is replaced or deleted. Otherwise its parts would stay. */
export class PartedRows extends PartedReader {
  constructor(private readonly writer: TreeRows) {
    super(writer);
  }

  put(key: ByteString, node: ByteString): void {
    this.writer.put(key, node.slice(0, PART_BYTES));
    this.putParts(key, node);
  }

  delete(key: ByteString): void {
    this.writer.delete(key);
    this.putParts(key, "");
  }

  putNode(prefix: ByteString, number: number, node: ByteString | null): void {
    const isLong = node !== null && node.length > PART_BYTES;
    writeNode(this.writer, prefix, number, isLong ? node.slice(0, PART_BYTES) : node);
    if (isLong || this.parts !== undefined) this.putParts(nodeKey(prefix, number), node ?? "");
  }

  /** Writes the parts after the first, and deletes those that the node had beyond them. */
  private putParts(key: ByteString, node: ByteString): void {
    const parts = Math.max(1, Math.ceil(node.length / PART_BYTES));
    for (let part = 1; part < parts; part++) {
      this.writer.put(partKey(key, part), node.slice(part * PART_BYTES, (part + 1) * PART_BYTES));
    }
    const before = this.parts?.get(key) ?? 1;
    for (let part = parts; part < before; part++) this.writer.delete(partKey(key, part));
    if (parts > 1) {
      this.parts ??= new Map();
      this.parts.set(key, parts);
    } else this.parts?.delete(key);
  }
}
