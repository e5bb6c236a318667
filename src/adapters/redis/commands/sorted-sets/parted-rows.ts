// Lets a node of a sorted set's tree be longer than a row. A leaf needs that for a member of 16 MiB. An inner node needs it if
// long members have the same score and a long common prefix, because its separators are then almost as long.
//
//   key                  the first 16 MiB
//   key ‖ 01 ‖ 1 u32     the next 16 MiB, and so on. A part that is shorter, or absent, ends the node.
import type { ByteString } from "../../../../base/index";
import { notReady } from "../../../../kv/index";
import type { NotReady, Reader, RowWriter } from "../../../../kv/index";
import { u32String } from "../../../../storage/index";

/** Part of the format. */
export const PART_BYTES = 16 * 1024 * 1024;

type Writer = Pick<RowWriter, "put" | "delete">;

function partKey(key: ByteString, part: number): ByteString {
  return `${key}\x01${u32String(part)}`;
}

export class PartedReader {
  /** The number of rows of each long node that was read or written. */
  protected parts: Map<ByteString, number> | undefined;

  constructor(private readonly reader: Pick<Reader, "get">) {}

  get(key: ByteString): ByteString | null | NotReady {
    let node = this.reader.get(key);
    if (typeof node !== "string" || node.length < PART_BYTES) return node;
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
  /** Receives the rows. */
  writer: Writer;

  constructor(session: Pick<Reader, "get"> & Writer) {
    super(session);
    this.writer = session;
  }

  put(key: ByteString, node: ByteString): void {
    const parts = Math.max(1, Math.ceil(node.length / PART_BYTES));
    this.writer.put(key, parts === 1 ? node : node.slice(0, PART_BYTES));
    for (let part = 1; part < parts; part++) {
      this.writer.put(partKey(key, part), node.slice(part * PART_BYTES, (part + 1) * PART_BYTES));
    }
    this.keepParts(key, parts);
  }

  delete(key: ByteString): void {
    this.writer.delete(key);
    this.keepParts(key, 1);
  }

  /** Deletes the parts that the node had beyond this number. */
  private keepParts(key: ByteString, parts: number): void {
    const before = this.parts?.get(key) ?? 1;
    for (let part = parts; part < before; part++) this.writer.delete(partKey(key, part));
    if (parts > 1) {
      this.parts ??= new Map();
      this.parts.set(key, parts);
    } else this.parts?.delete(key);
  }
}
