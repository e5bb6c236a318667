// The bytes that a CommandParser reads. They are in up to three places:
//
//   gathered          chunk                          waiting
//   [*2\r\n$3\r\nGE]  [T\r\n$1\r\nx\r\n|*1\r\n…]     [ … ] [ … ]
//    start of the      ^ commandStart  ^ position     chunks that were pushed
//    command, copied                                  before they were needed
//
// `gathered` is used only if the current command began in an earlier chunk. Offsets of arguments count from the
// start of the chunk buffer while `gathered` is empty, and from the start of `gathered` afterwards.
// `gatherRest` converts them.
//
// This class finds the ends of lines and commands; the parser interprets them. No byte is searched twice, so the time
// is linear in the number of bytes for any fragmentation. When everything has been read, no bytes are held.
import { RingQueue } from "../../base/primitives/index";
import { type Arguments, NO_BYTES } from "./arguments";
import { CARRIAGE_RETURN, LINE_FEED } from "./ascii";
import { GatheredBytes } from "./gathered-bytes";

/** The result of searching for the end of a line. */
export const enum LineSearch {
  found,
  /** The end has not arrived yet. */
  missing,
  /** The line is longer than the limit. */
  tooLong,
}

/** A pushed chunk that is not being read yet: the bytes [start, end). */
interface WaitingChunk {
  readonly bytes: Buffer;
  readonly start: number;
  end: number;
}

/** A chunk keeps its whole buffer in memory. So while more than this waits, smaller chunks are copied into buffers of this size. */
const PACKED_BYTES = 64 * 1024;

export class CommandInput {
  /** The buffer that contains the current chunk. Bytes from `chunkEnd` on belong to others. */
  chunk: Buffer = NO_BYTES;
  /** The next byte to read. */
  position = 0;
  chunkEnd = 0;

  /** The line that was found, without its line break. Valid until the next search or change of chunk. */
  line: Buffer = NO_BYTES;
  lineFrom = 0;
  lineTo = 0;

  /** Start of the current command's bytes in `chunk`, without those already in `gathered`. */
  private commandStart = 0;
  private readonly gathered = new GatheredBytes();
  /** Chunks that were pushed before the parser needed them. undefined if there are none. */
  private waiting: RingQueue<WaitingChunk> | undefined;
  private waitingBytes = 0;
  /** The last of them, if further chunks may be copied to its end. */
  private packed: WaitingChunk | undefined;
  /** Start of an incomplete line in `gathered`, or -1 if the current line begins at `position`. */
  private lineStart = -1;

  constructor(private readonly args: Arguments) {}

  /** All bytes held: those of the current command, and those after it. */
  get bytes(): number {
    return this.gathered.length + this.chunkEnd - this.commandStart + this.waitingBytes;
  }

  /** The length of the current command up to `position`. */
  get commandBytes(): number {
    return this.gathered.length + this.position - this.commandStart;
  }

  /** Converts an offset: `chunk` offset + `shift` = offset within the command's buffer. */
  get shift(): number {
    return this.gathered.length === 0 ? 0 : this.gathered.length - this.commandStart;
  }

  /** Whether the current line began in an earlier chunk. */
  get inLine(): boolean {
    return this.lineStart >= 0;
  }

  push(bytes: Buffer, start: number, end: number): void {
    // Keep the order of the bytes: if chunks are waiting, this one waits after them, even if the
    // current chunk is used up.
    if (this.position < this.chunkEnd || this.waiting !== undefined) {
      this.waiting ??= new RingQueue<WaitingChunk>(4);
      if (this.waitingBytes > PACKED_BYTES && end - start < PACKED_BYTES) this.pack(bytes, start, end);
      else this.waiting.push({ bytes, start, end });
      this.waitingBytes += end - start;
    } else {
      this.setChunk(bytes, start, end);
    }
  }

  private pack(bytes: Buffer, start: number, end: number): void {
    const waiting = this.waiting!;
    for (let at = start; at < end;) {
      let { packed } = this;
      if (packed === undefined || packed !== waiting.last() || packed.end === PACKED_BYTES) {
        packed = { bytes: Buffer.allocUnsafeSlow(PACKED_BYTES), start: 0, end: 0 };
        this.packed = packed;
        waiting.push(packed);
      }
      const count = bytes.copy(packed.bytes, packed.end, at, end);
      packed.end += count;
      at += count;
    }
  }

  private setChunk(bytes: Buffer, start: number, end: number): void {
    this.chunk = bytes;
    this.chunkEnd = end;
    this.position = start;
    this.commandStart = start;
  }

  /** Whether there is another byte to read. Moves on to the next chunk if necessary. */
  hasMore(): boolean {
    return this.position < this.chunkEnd || this.nextChunk();
  }

  /** Marks the start of a command at `position`. */
  beginCommand(): void {
    this.commandStart = this.position;
  }

  /** Ends the command at `position` and returns the buffer that its offsets refer to. */
  endCommand(): Buffer {
    const gathered = this.gathered;
    if (gathered.length === 0) {
      this.commandStart = this.position;
      return this.chunk;
    }
    gathered.append(this.chunk, this.commandStart, this.position, 0);
    this.commandStart = this.position;
    return gathered.take();
  }

  /** Ends an empty command at `position`. */
  dropCommand(): void {
    this.gathered.clear();
    this.commandStart = this.position;
  }

  /** Frees all bytes. */
  clear(): void {
    this.waiting = undefined;
    this.waitingBytes = 0;
    this.gathered.clear();
    this.nextChunk();
  }

  /**
   * Reads a line with a count or a length, up to its carriage return. The byte after that is
   * skipped unchecked, as in Redis.
   */
  readLine(maxBytes: number): LineSearch {
    const gathered = this.gathered;
    for (;;) {
      const before = this.inLine ? gathered.length - this.lineStart : 0;
      let behind = this.position + 1;
      if (before === 0 || gathered.buffer[gathered.length - 1] !== CARRIAGE_RETURN) {
        const found = this.find(CARRIAGE_RETURN);
        const stop = found < 0 ? this.chunkEnd : found;
        if (before + stop - this.position > maxBytes) return LineSearch.tooLong;
        behind = found < 0 ? Infinity : found + 2;
      }
      if (behind <= this.chunkEnd) {
        this.takeLine(behind);
        return LineSearch.found;
      }
      if (!this.inLine) this.lineStart = this.commandBytes;
      if (!this.gatherRest(0)) return LineSearch.missing;
    }
  }

  private takeLine(behind: number): void {
    if (this.inLine) {
      const gathered = this.gathered;
      gathered.append(this.chunk, this.commandStart, behind, 0);
      this.commandStart = behind;
      this.line = gathered.buffer;
      this.lineFrom = this.lineStart;
      this.lineTo = gathered.length - 2;
      this.lineStart = -1;
    } else {
      this.line = this.chunk;
      this.lineFrom = this.position;
      this.lineTo = behind - 2;
    }
    this.position = behind;
  }

  /**
   * Reads an inline request: a whole command in one line, which ends with a line feed. A carriage
   * return before it is dropped.
   */
  readInline(maxBytes: number): LineSearch {
    for (;;) {
      const found = this.find(LINE_FEED);
      const stop = found < 0 ? this.chunkEnd : found;
      if (this.gathered.length + stop - this.position > maxBytes) return LineSearch.tooLong;
      if (found >= 0) {
        this.takeInline(found);
        return LineSearch.found;
      }
      if (!this.gatherRest(0)) return LineSearch.missing;
    }
  }

  private takeInline(lineFeed: number): void {
    this.lineFrom = this.gathered.length === 0 ? this.position : 0;
    this.position = lineFeed;
    this.lineTo = this.lineFrom + this.commandBytes;
    this.line = this.endCommand();
    if (this.lineTo > this.lineFrom && this.line[this.lineTo - 1] === CARRIAGE_RETURN) this.lineTo--;
    this.position = lineFeed + 1;
    this.commandStart = this.position;
  }

  /** Skips up to `count` bytes of this chunk and returns how many remain to be skipped in later chunks. */
  skip(count: number): number {
    const step = Math.min(count, this.chunkEnd - this.position);
    this.position += step;
    return count - step;
  }

  /**
   * Copies the rest of the chunk to `gathered`, because the command continues in the next chunk. `expected` is the
   * number of further bytes that are known to belong to it. Returns false if there is no next chunk yet.
   */
  gatherRest(expected: number): boolean {
    if (this.gathered.length === 0) this.args.rebase(-this.commandStart);
    this.gathered.append(this.chunk, this.commandStart, this.chunkEnd, expected);
    return this.nextChunk();
  }

  private nextChunk(): boolean {
    const next = this.waiting?.shift();
    if (this.waiting?.length === 0) this.waiting = undefined;
    if (this.waiting === undefined) this.packed = undefined;
    this.line = NO_BYTES;
    if (next === undefined) {
      this.setChunk(NO_BYTES, 0, 0);
      return false;
    }
    this.setChunk(next.bytes, next.start, next.end);
    this.waitingBytes -= next.end - next.start;
    return true;
  }

  /** The offset of the first such byte in the rest of the chunk, or a negative number. */
  private find(byte: number): number {
    const found = this.chunk.subarray(this.position, this.chunkEnd).indexOf(byte);
    return found < 0 ? found : this.position + found;
  }
}
