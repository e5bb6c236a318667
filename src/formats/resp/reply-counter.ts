// Finds and counts complete replies without decoding them, for load generators and forwarded commands. It allocates nothing
// and keeps no chunks.
//
// For nested replies, it only tracks the number of elements that are still missing:
//
//   *2      1 missing, minus this head, plus 2 elements  →  2 missing
//   :1                                                   →  1 missing
//   $-1                                                  →  0 missing: one reply is complete
//
// Top-level errors are counted separately, and the text of the first one is kept.
import { BasaltError } from "../../base/primitives/index";
import {
  ASTERISK,
  BAR,
  COLON,
  COMMA,
  DIGIT_0,
  DOLLAR,
  EQUALS,
  EXCLAMATION,
  GREATER,
  HASH,
  LEFT_PARENTHESIS,
  LINE_FEED,
  MINUS,
  PERCENT,
  PLUS,
  TILDE,
  UNDERSCORE,
} from "./ascii";

const enum Mode {
  /** At a type byte. */
  type,
  /** In a line whose content does not matter. */
  line,
  /** In a line with a length or a count. */
  length,
  /** In the bytes of a bulk string. */
  body,
}

export class ReplyCounter {
  /** The number of complete replies, including errors but not out-of-band pushes. */
  replies = 0;
  /** The number of replies that were errors. */
  errors = 0;
  /** The text of the first error, without its type byte. */
  firstError = "";

  private mode = Mode.type;
  private type = 0;
  private topType = 0;
  private outstanding = 0;
  private value = 0;
  private negative = false;

  /** Reads a chunk and returns the number of replies that it completed. */
  push(chunk: Buffer): number {
    const before = this.replies;
    for (let at = 0; at < chunk.length;) at = this.next(chunk, at);
    return this.replies - before;
  }

  /**
   * Reads the bytes from `start` to the end of the next reply, or to the end of the chunk if the reply is longer. Returns
   * the offset behind them. `replies` has grown if the reply is complete.
   */
  next(chunk: Buffer, start: number): number {
    const before = this.replies;
    const end = chunk.length;
    let at = start;
    while (at < end && this.replies === before) {
      switch (this.mode) {
        case Mode.type:
          this.begin(chunk[at++]!);
          break;
        case Mode.line: {
          const from = at;
          while (at < end && chunk[at] !== LINE_FEED) at++;
          if (this.topType === MINUS && this.errors === 0)
            this.firstError += chunk.toString("latin1", from, at);
          if (at === end) break;
          at++;
          this.complete(1);
          break;
        }
        case Mode.length: {
          const byte = chunk[at++]!;
          if (byte >= DIGIT_0 && byte <= DIGIT_0 + 9) this.value = this.value * 10 + (byte - DIGIT_0);
          else if (byte === MINUS) this.negative = true;
          else if (byte === LINE_FEED) this.measure();
          break;
        }
        case Mode.body: {
          const step = Math.min(this.value, end - at);
          at += step;
          this.value -= step;
          if (this.value === 0) this.complete(1);
          break;
        }
      }
    }
    return at;
  }

  private begin(type: number): void {
    if (this.outstanding === 0) {
      this.outstanding = 1;
      this.topType = type;
    }
    this.type = type;
    switch (type) {
      case PLUS:
      case MINUS:
      case COLON:
      case COMMA:
      case HASH:
      case LEFT_PARENTHESIS:
      case UNDERSCORE:
        this.mode = Mode.line;
        return;
      case DOLLAR:
      case EXCLAMATION:
      case EQUALS:
      case ASTERISK:
      case PERCENT:
      case TILDE:
      case GREATER:
      case BAR:
        this.mode = Mode.length;
        this.value = 0;
        this.negative = false;
        return;
      default:
        throw new BasaltError(
          "BAD_REPLY",
          `The server sent bytes that are not RESP: a reply begins with ${type}.`,
        );
    }
  }

  /** Called at the end of a line with a length or a count. */
  private measure(): void {
    if (this.negative) {
      this.complete(1);
      return;
    }
    switch (this.type) {
      case DOLLAR:
      case EXCLAMATION:
      case EQUALS:
        this.value += 2;
        this.mode = Mode.body;
        return;
      case BAR:
        // An attribute: pairs that precede the actual reply, which is still missing.
        this.complete(-2 * this.value);
        return;
      case PERCENT:
        this.complete(1 - 2 * this.value);
        return;
      default:
        this.complete(1 - this.value);
    }
  }

  /** Subtracts `elements` from the number of missing elements. A negative number adds. */
  private complete(elements: number): void {
    this.mode = Mode.type;
    this.outstanding -= elements;
    if (this.outstanding > 0 || this.topType === GREATER) return;
    this.replies++;
    if (this.topType === MINUS || this.topType === EXCLAMATION) {
      if (this.errors === 0) this.firstError = this.firstError.trimEnd();
      this.errors++;
    }
  }
}
