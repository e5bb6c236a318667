// Parses the commands that clients send: RESP arrays of bulk strings, and inline requests. The input may arrive in
// chunks of any size. Limits and error messages are those of Redis 7. Each connection has its own parser.
//
// Example: the chunk
//
//   *2\r\n$3\r\nGET\r\n$1\r\nx\r\n            (byte 8 is the G, byte 17 the x)
//
// is the command with the arguments [8, 11) and [17, 18) of the same buffer. Nothing is copied. If the command
// arrives in several chunks, its bytes are copied into one buffer first.
//
// The parser works on two levels:
//
// - `scanArguments` is a fast loop over complete, normally written arguments. Nearly all input needs only this.
// - `resume` is a state machine that can stop and continue at any byte. It handles the rest: incomplete chunks,
//   unusual lengths, errors.
//
// Like Redis, the parser checks a line only when its end has arrived. Therefore an error does not
// depend on the fragmentation.
//
// A pushed chunk belongs to the parser and to the commands made from it, so its bytes must never be overwritten. It
// may be part of a larger buffer that other connections use, too.
import { assert } from "../../base/primitives/index";
import { Arguments, NO_BYTES } from "./arguments";
import { ASTERISK, CARRIAGE_RETURN, DIGIT_0, DOLLAR, LINE_FEED } from "./ascii";
import { CommandInput, LineSearch } from "./command-input";
import { splitInline } from "./inline-request";
import { bigIntegerOf, safeIntegerOf } from "./integer-text";
import {
  type ParserLimits,
  resolveLimits,
  UNAUTHENTICATED_ARGUMENTS,
  UNAUTHENTICATED_BULK_BYTES,
} from "./limits";

/** The result of `next`. */
export const ParseStatus = { command: 0, needMore: 1, failed: 2 } as const;
export type ParseStatus = (typeof ParseStatus)[keyof typeof ParseStatus];

const COMMAND = ParseStatus.command;
const NEED_MORE = ParseStatus.needMore;
const FAILED = ParseStatus.failed;

/** The part of a command that the parser expects next. */
const enum Phase {
  /** Before the first byte of a command. */
  between,
  /** In the line "*count". */
  count,
  /** In the line "$length", or before it. */
  header,
  /** In an argument's bytes, or in the line break after them. */
  body,
  /** In an inline request. */
  inline,
  /** Before a command that was given back. */
  unread,
  failed,
}

/** The shortest argument: "$0\r\n\r\n". */
const SHORTEST_ARGUMENT = 6;
/** Memory for the offsets of one argument. It counts towards maxQueryBytes. */
const OFFSET_BYTES = 8;

export class CommandParser {
  /** The command that `next` returned last. */
  readonly args = new Arguments();
  /** The error message after `failed`. Send it after "-ERR " and close the connection. */
  error = "";

  private readonly input = new CommandInput(this.args);
  private limits: ParserLimits;
  private authenticated = true;
  private countLimit: number;
  private bulkLimit: number;

  private phase = Phase.between;
  private argumentsLeft = 0;
  /** In `body`: the number of bytes that are still missing, including the line break after the argument. */
  private bodyLeft = 0;
  private lastCommandBytes = 0;

  constructor(limits?: Partial<ParserLimits>) {
    this.limits = resolveLimits(limits);
    this.countLimit = this.limits.maxArguments;
    this.bulkLimit = this.limits.maxBulkBytes;
  }

  /** Changes the limits, beginning with the next argument. */
  setLimits(limits: Partial<ParserLimits>): void {
    this.limits = resolveLimits(limits);
    this.setAuthenticated(this.authenticated);
  }

  /** Applies Redis's stricter limits for clients that have not authenticated, or lifts them. */
  setAuthenticated(authenticated: boolean): void {
    this.authenticated = authenticated;
    const { maxArguments, maxBulkBytes } = this.limits;
    this.countLimit = authenticated ? maxArguments : Math.min(maxArguments, UNAUTHENTICATED_ARGUMENTS);
    this.bulkLimit = authenticated ? maxBulkBytes : Math.min(maxBulkBytes, UNAUTHENTICATED_BULK_BYTES);
  }

  /** The number of pushed bytes that are not yet part of a returned command. */
  get pendingBytes(): number {
    return this.input.bytes;
  }

  /** The part of `pendingBytes` that belongs to a command whose end has not arrived. */
  get incompleteBytes(): number {
    return this.input.commandBytes;
  }

  /**
   * The bytes that are likely to arrive next: the rest of the argument that has begun, or else a command up to twice as long as the
   * last one. A command that arrives in one chunk is not copied.
   */
  get expectedBytes(): number {
    return this.phase === Phase.body ? this.bodyLeft : this.lastCommandBytes * 2;
  }

  /** Adds the chunk [start, end) of `bytes`. After a failure, it is ignored. */
  push(bytes: Buffer, start = 0, end = bytes.length): void {
    if (this.phase !== Phase.failed && end > start) this.input.push(bytes, start, end);
  }

  /**
   * Returns a copy of the present command. Use this if the command waits for long: the parser then keeps no buffer that it has
   * read to the end.
   */
  takeCommand(): Arguments {
    const copy = this.args.copyOut();
    this.args.release();
    if (this.phase === Phase.between) this.input.hasMore();
    return copy;
  }

  /**
   * Parses the next command into `args`. Call it until it returns `needMore`. After `failed`,
   * it always returns `failed`.
   */
  next(): ParseStatus {
    if (this.phase === Phase.between) {
      const input = this.input;
      const chunk = input.chunk;
      const start = input.position;
      // Fast path for a first line such as "*3\r\n". `resume` reads all other first lines.
      if (start + 4 <= input.chunkEnd && chunk[start] === ASTERISK && chunk[start + 2] === CARRIAGE_RETURN) {
        const count = chunk[start + 1]! - DIGIT_0;
        if (count > 0 && count <= 9 && count <= this.countLimit) {
          input.beginCommand();
          input.position = start + 4;
          this.args.count = 0;
          this.argumentsLeft = count;
          if (this.scanArguments()) return this.finish();
          this.phase = Phase.header;
        }
      }
    }
    return this.resume();
  }

  /** A parser for the commands that have already arrived behind the last one. This one is not changed. */
  ahead(): CommandParser {
    const parser = new CommandParser(this.limits);
    const { chunk, position, chunkEnd } = this.input;
    parser.push(chunk, position, chunkEnd);
    return parser;
  }

  /** Gives the last command back, because it cannot run yet. `next` will return it again. */
  unread(): void {
    assert(this.phase === Phase.between, "only a complete command is given back");
    this.phase = Phase.unread;
  }

  /**
   * Parses complete, normally written arguments. Returns true at the end of the command, and false if `resume` must
   * handle the argument at the input's position.
   */
  private scanArguments(): boolean {
    const input = this.input;
    const chunk = input.chunk;
    const end = input.chunkEnd;
    const shift = input.shift;
    const bulkLimit = this.bulkLimit;
    const args = this.args;
    let offsets = args.offsets;
    let slot = args.count << 1;
    let left = this.argumentsLeft;
    let position = input.position;
    while (left > 0 && position + SHORTEST_ARGUMENT <= end && chunk[position] === DOLLAR) {
      let length = chunk[position + 1]! - DIGIT_0;
      if (length < 0 || length > 9) break;
      let at = position + 2;
      let byte = chunk[at]!;
      if (byte !== CARRIAGE_RETURN) {
        if (length === 0) break;
        // Read at most 9 digits here. `resume` handles longer lengths.
        const last = Math.min(position + 10, end - 1);
        while (at < last && byte >= DIGIT_0 && byte <= DIGIT_0 + 9) {
          length = length * 10 + (byte - DIGIT_0);
          byte = chunk[++at]!;
        }
        if (byte !== CARRIAGE_RETURN) break;
      }
      const start = at + 2;
      const stop = start + length;
      if (stop + 2 > end || length > bulkLimit) break;
      if (slot === offsets.length) offsets = args.grow();
      offsets[slot] = start + shift;
      offsets[slot + 1] = stop + shift;
      slot += 2;
      position = stop + 2;
      left--;
    }
    args.count = slot >> 1;
    this.argumentsLeft = left;
    input.position = position;
    return left === 0;
  }

  /** The state machine. It continues at `phase`, one step per pass of the loop. */
  private resume(): ParseStatus {
    const input = this.input;
    const { maxLineBytes } = this.limits;
    for (;;) {
      switch (this.phase) {
        case Phase.between:
          if (!input.hasMore()) {
            this.args.release();
            return NEED_MORE;
          }
          input.beginCommand();
          this.args.count = 0;
          this.phase = input.chunk[input.position] === ASTERISK ? Phase.count : Phase.inline;
          break;
        case Phase.count: {
          const search = input.readLine(maxLineBytes);
          if (search === LineSearch.missing) return this.pause();
          if (search === LineSearch.tooLong) return this.fail("Protocol error: too big mbulk count string");
          if (!this.startArguments()) return FAILED;
          break;
        }
        case Phase.header: {
          if (!input.inLine) {
            if (this.scanArguments()) return this.finish();
            // Check this only between lines, so that the result does not depend on the fragmentation.
            if (this.exceedsQuery(0)) return FAILED;
          }
          const search = input.readLine(maxLineBytes);
          if (search === LineSearch.missing) return this.pause();
          if (search === LineSearch.tooLong) return this.fail("Protocol error: too big bulk count string");
          if (!this.startBody()) return FAILED;
          break;
        }
        case Phase.body:
          this.bodyLeft = input.skip(this.bodyLeft);
          if (this.bodyLeft > 0) {
            if (!input.gatherRest(this.bodyLeft)) return this.pause();
          } else if (--this.argumentsLeft === 0) {
            return this.finish();
          } else {
            this.phase = Phase.header;
          }
          break;
        case Phase.inline: {
          const search = input.readInline(maxLineBytes);
          if (search === LineSearch.missing) return this.pause();
          if (search === LineSearch.tooLong) return this.fail("Protocol error: too big inline request");
          if (!splitInline(input.line, input.lineFrom, input.lineTo, this.args)) {
            return this.fail("Protocol error: unbalanced quotes in request");
          }
          input.line = NO_BYTES;
          this.phase = Phase.between;
          if (this.args.count > 0) return COMMAND;
          break;
        }
        case Phase.unread:
          this.phase = Phase.between;
          return COMMAND;
        case Phase.failed:
          return FAILED;
      }
    }
  }

  /** Checks the line "*count". Like Redis, skips a command whose count is zero or negative. */
  private startArguments(): boolean {
    const { line, lineFrom, lineTo } = this.input;
    const count = safeIntegerOf(line, lineFrom + 1, lineTo) ?? bigIntegerOf(line, lineFrom + 1, lineTo);
    if (count === undefined || count > this.limits.maxArguments) {
      this.fail("Protocol error: invalid multibulk length");
      return false;
    }
    if (count > this.countLimit) {
      this.fail("Protocol error: unauthenticated multibulk length");
      return false;
    }
    if (count <= 0) {
      this.input.dropCommand();
      this.phase = Phase.between;
    } else {
      this.argumentsLeft = Number(count);
      this.phase = Phase.header;
    }
    return true;
  }

  /** Checks the line "$length" and records the bounds of the argument that follows. */
  private startBody(): boolean {
    const { line, lineFrom, lineTo } = this.input;
    const type = line[lineFrom]!;
    if (type !== DOLLAR) {
      const shown = type === CARRIAGE_RETURN || type === LINE_FEED ? " " : String.fromCharCode(type);
      this.fail(`Protocol error: expected '$', got '${shown}'`);
      return false;
    }
    const length = safeIntegerOf(line, lineFrom + 1, lineTo);
    if (length === undefined || length < 0 || length > this.limits.maxBulkBytes) {
      this.fail("Protocol error: invalid bulk length");
      return false;
    }
    if (length > this.bulkLimit) {
      this.fail("Protocol error: unauthenticated bulk length");
      return false;
    }
    const start = this.input.position + this.input.shift;
    this.args.add(start, start + length);
    this.bodyLeft = length + 2;
    this.phase = Phase.body;
    return !this.exceedsQuery(this.bodyLeft);
  }

  /** Completes `args` for the caller. */
  private finish(): ParseStatus {
    if (this.exceedsQuery(0)) return FAILED;
    this.lastCommandBytes = this.input.commandBytes;
    this.args.buffer = this.input.endCommand();
    this.phase = Phase.between;
    return COMMAND;
  }

  /**
   * Fails if the current command needs too much memory: its bytes up to the input's position, `announced` further
   * bytes, and its offsets.
   */
  private exceedsQuery(announced: number): boolean {
    const needed = this.input.commandBytes + announced + this.args.count * OFFSET_BYTES;
    if (needed <= this.limits.maxQueryBytes) return false;
    this.fail("Protocol error: query exceeds the limit of the query buffer");
    return true;
  }

  /** Drops all input that was not returned yet, and all that follows. `next` then fails with this error. The last command stays valid. */
  refuse(error: string): void {
    this.error = error;
    this.phase = Phase.failed;
    this.input.clear();
  }

  get hasFailed(): boolean {
    return this.phase === Phase.failed;
  }

  /** Stops in the middle of a command. Keeps its offsets, but frees the buffer of the previous command. */
  private pause(): ParseStatus {
    this.args.buffer = NO_BYTES;
    return NEED_MORE;
  }

  private fail(words: string): ParseStatus {
    this.refuse(words);
    this.args.release();
    return FAILED;
  }
}
