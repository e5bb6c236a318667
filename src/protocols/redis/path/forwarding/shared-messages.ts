// The bytes of shared requests and their answers. "Formats" in path/README.md describes them.
import { copyBytes, getU32, putU32 } from "../../../../base/primitives/index";

export const SHARED_SERVICE = "shared";
/** The first byte of a request. The commands of its runs follow, and then the context of each run. */
export const FORMAT = 2;
/** A context is the number of the run's ticket, its database, its protocol, and the number of its commands. */
export const CONTEXT_BYTES = 5;
/** In place of the number of a ticket: the run only reads. */
export const NO_TICKET = 0;
/** A position is one byte. */
export const MAX_RUNS = 256;
export const RECORD_HEAD_BYTES = 5;

/** Bytes that are collected for one message. */
export class Message {
  bytes = Buffer.allocUnsafe(0);
  length = 0;

  /** Appends room for `count` bytes, and returns its offset. */
  extend(count: number): number {
    const { bytes, length } = this;
    this.length += count;
    if (this.length > bytes.length) {
      this.bytes = Buffer.allocUnsafe(Math.max(1024, 2 * this.length));
      if (length > 0) bytes.copy(this.bytes, 0, 0, length);
    }
    return length;
  }

  append(source: Buffer, start: number, end: number): void {
    const at = this.extend(end - start);
    copyBytes(source, start, end - start, this.bytes, at);
  }

  appendContext(ticket: number, database: number, protocol: number, commands: number): void {
    const at = this.extend(CONTEXT_BYTES);
    const { bytes } = this;
    bytes[at] = ticket;
    bytes[at + 1] = database;
    bytes[at + 2] = protocol;
    bytes[at + 3] = commands >> 8;
    bytes[at + 4] = commands & 0xff;
  }

  /** Appends a reply for the run at `position`: the first `length` bytes of `source`. */
  appendRecord(position: number, source: Buffer, length: number): void {
    const at = this.extend(RECORD_HEAD_BYTES + length);
    this.bytes[at] = position;
    putU32(this.bytes, at + 1, length);
    copyBytes(source, 0, length, this.bytes, at + RECORD_HEAD_BYTES);
  }

  get filled(): Buffer {
    return this.bytes.subarray(0, this.length);
  }
}

export function recordEnd(answer: Buffer, start: number): number {
  return start + RECORD_HEAD_BYTES + getU32(answer, start + 1);
}

/** The end of the records from `start` on that belong to the run at `position`. That is `start` itself if nothing of it has run. */
export function runEnd(answer: Buffer, start: number, position: number): number {
  let end = start;
  while (end < answer.length && answer[end] === position) end = recordEnd(answer, end);
  return end;
}
