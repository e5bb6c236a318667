// The keys and the values of a load as bytes. With strings, each key and each value would be copied twice more (perf-reports/rows.md).
import { copyWords, textOf, writeText } from "../../base/primitives/index";
import type { ByteString, ViewedBytes } from "../../base/primitives/index";
import { HEADER_KEY_PREFIX_BYTES, putHeaderKey } from "./keys";

/** `loadBytes` leaves out longer values. Its keys are guesses, and sixteen large values would take much memory for nothing. */
export const LOADED_VALUE_MAX_BYTES = 96 * 1024;

const FIRST_BYTES = 1024;
/** An empty list keeps no more than this. */
const KEPT_BYTES = 16 * 1024;

/** A list of logical keys, one after another in `bytes`. */
export class RowKeys implements ViewedBytes {
  bytes = Buffer.alloc(0);
  view = new DataView(this.bytes.buffer, 0, 0);
  count = 0;
  /** Key n has the bytes from `bounds[n]` to `bounds[n + 1]`. */
  private readonly bounds = [0];

  start(index: number): number {
    return this.bounds[index]!;
  }

  end(index: number): number {
    return this.bounds[index + 1]!;
  }

  text(index: number): ByteString {
    return textOf(this.bytes, this.start(index), this.end(index));
  }

  add(key: ByteString): void {
    const at = this.reserve(key.length);
    writeText(key, this.bytes, at);
  }

  /** Adds the header of the user key [start, end) of `source`. */
  addHeader(database: number, source: Buffer, start: number, end: number): void {
    const at = this.reserve(HEADER_KEY_PREFIX_BYTES + end - start);
    putHeaderKey(this.bytes, at, database, source, start, end);
  }

  addFrom(other: RowKeys, index: number): void {
    const length = other.end(index) - other.start(index);
    const at = this.reserve(length);
    copyWords(other, other.start(index), length, this, at);
  }

  removeLast(): void {
    this.count--;
  }

  clear(): void {
    this.count = 0;
    if (this.bytes.length > KEPT_BYTES) this.resize(FIRST_BYTES);
  }

  private reserve(length: number): number {
    const at = this.start(this.count);
    if (at + length > this.bytes.length) this.resize(Math.max(FIRST_BYTES, 2 * (at + length)));
    this.bounds[++this.count] = at + length;
    return at;
  }

  private resize(length: number): void {
    const bytes = Buffer.allocUnsafeSlow(length);
    this.bytes.copy(bytes, 0, 0, this.start(this.count));
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer);
  }
}

/** Receives the value [start, end) of `bytes` for the key with this index. `start` is negative if there is no such row. */
export type ValueReceiver = (index: number, bytes: Buffer, start: number, end: number) => void;
