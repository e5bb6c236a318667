// Keys that an import stores later than it reads them. They wait in a SpillQueue, so their number does not bound the import.
import { bytesOf } from "../../base/primitives/index";
import type { KeyRecord } from "../../formats/rdb/index";
import { SpillQueue } from "./spill-queue";

/** database u32 ‖ expiry f64 ‖ type u32 ‖ length of the name u32 ‖ length of the payload u32. The name and the payload follow. */
const HEAD_BYTES = 24;

export class KeySpool {
  private readonly queue = new SpillQueue();

  get isEmpty(): boolean {
    return this.queue.bytes === 0;
  }

  push({ database, expiryMs, type, name, payload }: KeyRecord): void {
    const head = Buffer.alloc(HEAD_BYTES);
    head.writeUInt32BE(database, 0);
    head.writeDoubleBE(expiryMs, 4);
    head.writeUInt32BE(type, 12);
    head.writeUInt32BE(name.length, 16);
    head.writeUInt32BE(payload.length, 20);
    // The queue never divides the bytes of one push.
    this.queue.push(Buffer.concat([head, bytesOf(name), payload]));
  }

  /** Yields the keys in their order, and forgets them. */
  *take(): Generator<KeyRecord, void, void> {
    for (let bytes = this.queue.take(); bytes !== undefined; bytes = this.queue.take()) {
      for (let at = 0; at < bytes.length;) {
        const nameEnd = at + HEAD_BYTES + bytes.readUInt32BE(at + 16);
        const end = nameEnd + bytes.readUInt32BE(at + 20);
        yield {
          database: bytes.readUInt32BE(at),
          expiryMs: bytes.readDoubleBE(at + 4),
          type: bytes.readUInt32BE(at + 12),
          name: bytes.toString("latin1", at + HEAD_BYTES, nameEnd),
          payload: bytes.subarray(nameEnd, end),
        };
        at = end;
      }
    }
  }

  clear(): void {
    this.queue.clear();
  }
}
