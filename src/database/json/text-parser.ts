// Checks a JSON text (RFC 8259) and makes it canonical, in one pass that builds no tree:
//
//   { "a" : 1.50, "b" : "\u00e9", "a" : 2e0 }      →      {"a":2.0,"b":"é"}
//
// Most of a text is canonical already. So the pass only reads, and copies a run of bytes when something after it must be replaced.
// Repeated names are rare. So the pass only compares the hashes of names, and an object with two equal hashes is rebuilt at its end.
import { isUtf8 } from "node:buffer";
import { textOf, writeText } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import type { Steps } from "../kv/index";
import { TextContainer, eachMember, openText, withoutPauses } from "./containers";
import { doubleText, isJsonInteger, quoted } from "./json-text";
import type { Json } from "./json-text";
import { JsonError, MAX_DEPTH, MAX_DIGITS, Work, checkDocumentBytes, tooDeep } from "./limits";

export interface ParsedJson {
  readonly text: Json;
  /** The levels of arrays and objects. */
  readonly depth: number;
}

/** A text of this size is parsed in one step, which takes about a millisecond. */
const STEP_BYTES = 128 * 1024;
/** An object with more names keeps their hashes in a set. */
const FEW_NAMES = 48;
/** A longer run is copied by a call into Node.js. */
const LOOP_BYTES = 64;
/** Every decimal number with this many digits is the shortest text of its double. */
const EXACT_DIGITS = 15;
const SAFE_INTEGER_DIGITS = 18;
// Imported constants and enums are properties, which V8 loads each time. With these, the parser takes a fifth less time.
const [QUOTE, COMMA, BACKSLASH, OPENING_BRACE, CLOSING_BRACE] = [0x22, 0x2c, 0x5c, 0x7b, 0x7d];
/** A bracket differs from its brace only in this bit. */
const BRACE_BIT = 0x20;
const [SPACE, PLUS, MINUS, POINT, SLASH, ZERO, COLON] = [0x20, 0x2b, 0x2d, 0x2e, 0x2f, 0x30, 0x3a];
const [LOWER_A, LOWER_E, LOWER_F, LOWER_T, LOWER_U] = [0x61, 0x65, 0x66, 0x74, 0x75];
/** The canonical form of each ASCII character inside a string. */
const ASCII_TEXTS = Array.from({ length: 0x80 }, (_, code) => quoted(String.fromCharCode(code)).slice(1, -1));
/** By the letter after the backslash. */
const SHORT_ESCAPES = new Map(
  ASCII_TEXTS.filter(({ length }) => length === 2).map((text) => [text.charCodeAt(1), text]),
);
/** As in `\u00e9`. */
const LONG_ESCAPE_BYTES = 6;

/** The tokens that may come next. */
const [VALUE, VALUE_OR_END, NAME, NAME_OR_END, AFTER_NAME, AFTER_VALUE] = [0, 1, 2, 3, 4, 5];

/** An open array or object. */
interface Frame {
  readonly outer: Frame | undefined;
  readonly depth: number;
  readonly isObject: boolean;
  /** Where it begins in the output. */
  readonly start: number;
  /** Where its names begin among the hashes of all open objects. */
  readonly firstHash: number;
  manyHashes: Set<number> | undefined;
  mayRepeat: boolean;
}

/** The output of short texts. It is used again, so their parser must not pause. */
const SHARED_OUTPUT = Buffer.allocUnsafeSlow(STEP_BYTES);

/** Parses the bytes [start, end). Throws a JsonError. */
export function* parseJson(input: Buffer, start = 0, end = input.length): Steps<ParsedJson> {
  if (end - start <= STEP_BYTES) return parseShortJson(input, start, end);
  yield "long";
  return yield* new TextParser(input, start, end, Buffer.allocUnsafeSlow(end - start)).steps();
}

/** The same at once, for a text of at most 128 KiB. */
export function parseShortJson(input: Buffer, start = 0, end = input.length): ParsedJson {
  const parser = new TextParser(input, start, end, SHARED_OUTPUT);
  return parser.advance(end) ? parser.result() : withoutPauses(parser.steps());
}

class TextParser {
  private frame: Frame | undefined;
  private at: number;
  private next = VALUE;
  /** The input before `copied` has become the output before `written`. From there up to `at`, it is canonical. */
  private copied: number;
  private written = 0;
  private depth = 0;
  /** Of all bytes inside strings. */
  private bits = 0;
  /** A step has ended inside a string. */
  private isInString = false;
  /** Of that string so far. */
  private hash = 0;
  private readonly hashes: number[] = [];
  private hashCount = 0;
  /** Where the object begins that has just ended and may repeat a name. */
  private suspectAt: number | undefined;

  /** The output always has room for the rest of the input. */
  constructor(
    private readonly input: Buffer,
    private readonly start: number,
    private readonly end: number,
    private output: Buffer,
  ) {
    this.at = start;
    this.copied = start;
  }

  *steps(): Steps<ParsedJson> {
    const work = new Work();
    for (;;) {
      if (this.suspectAt !== undefined) yield* this.removeRepetitions(this.suspectAt, work);
      const { at } = this;
      if (this.advance(Math.min(this.end, at + STEP_BYTES))) return this.result();
      checkDocumentBytes(this.outputAt(this.at));
      if (work.isSpent(2 * (this.at - at))) yield "pause";
    }
  }

  result(): ParsedJson {
    const { input, start, end, depth } = this;
    if (this.frame !== undefined || this.next !== AFTER_VALUE || this.isInString) throw this.unexpected(end);
    checkDocumentBytes(this.outputAt(end));
    if (this.bits >= 0x80 && !isUtf8(input.subarray(start, end)))
      throw new JsonError("invalid JSON: the text is not UTF-8");
    if (this.copied === start) return { text: textOf(input, start, end), depth };
    this.copyUpTo(end);
    return { text: textOf(this.output, 0, this.written), depth };
  }

  /** Reads about as far as `stop`, or up to a suspect object. Returns true if nothing is left to do. */
  advance(stop: number): boolean {
    const { input } = this;
    let { at, next } = this;
    if (this.isInString) at = this.string(at, stop, this.hash, next === AFTER_NAME);
    while (at < stop) {
      const byte = input[at]!;
      if (byte === QUOTE && next <= NAME_OR_END) {
        at = this.string(at + 1, stop, 0, next >= NAME);
        next = next >= NAME ? AFTER_NAME : AFTER_VALUE;
      } else if (byte === COLON && next === AFTER_NAME) {
        next = VALUE;
        at++;
      } else if (byte === COMMA && next === AFTER_VALUE && this.frame !== undefined) {
        next = this.frame.isObject ? NAME : VALUE;
        at++;
      } else if (byte === SPACE || byte === 0x0a || byte === 0x0d || byte === 0x09) {
        this.copyUpTo(at);
        this.copied = ++at;
      } else if ((byte | BRACE_BIT) === CLOSING_BRACE) {
        this.close(at++, next);
        next = AFTER_VALUE;
        if (this.suspectAt !== undefined) break;
      } else if (next > VALUE_OR_END) {
        throw this.unexpected(at);
      } else if ((byte | BRACE_BIT) === OPENING_BRACE) {
        this.open(at++, byte === OPENING_BRACE);
        next = byte === OPENING_BRACE ? NAME_OR_END : VALUE_OR_END;
      } else {
        if (byte <= COLON) at = this.number(at);
        else at = this.word(at, byte === LOWER_T ? "true" : byte === LOWER_F ? "false" : "null");
        next = AFTER_VALUE;
      }
    }
    this.at = at;
    this.next = next;
    return at === this.end && this.suspectAt === undefined;
  }

  // ── Arrays and objects ────────────────────────────────────────────────────────────────────────────────────────────

  private open(at: number, isObject: boolean): void {
    const { frame: outer, hashCount: firstHash } = this;
    const depth = outer === undefined ? 1 : outer.depth + 1;
    if (depth > MAX_DEPTH) throw tooDeep();
    if (depth > this.depth) this.depth = depth;
    const start = this.outputAt(at);
    this.frame = { outer, depth, isObject, start, firstHash, manyHashes: undefined, mayRepeat: false };
  }

  private close(at: number, next: number): void {
    const { frame } = this;
    const mayEnd = next === AFTER_VALUE || next === NAME_OR_END || next === VALUE_OR_END;
    if (!mayEnd || frame?.isObject !== (this.input[at] === CLOSING_BRACE)) throw this.unexpected(at);
    this.frame = frame.outer;
    this.hashCount = frame.firstHash;
    if (frame.mayRepeat) this.suspectAt = frame.start;
  }

  private noteName(hash: number): void {
    const { hashes, hashCount } = this;
    const frame = this.frame!;
    if (hashCount - frame.firstHash < FEW_NAMES) {
      for (let at = frame.firstHash; at < hashCount; at++) if (hashes[at] === hash) frame.mayRepeat = true;
      hashes[this.hashCount++] = hash;
    } else if (!frame.mayRepeat) {
      frame.manyHashes ??= new Set(hashes.slice(frame.firstHash, hashCount));
      const many = frame.manyHashes;
      frame.mayRepeat = many.size === many.add(hash).size;
    }
  }

  /** A repeated name keeps its first place and its last value. */
  private *removeRepetitions(start: number, work: Work): Steps {
    this.suspectAt = undefined;
    this.copyUpTo(this.at);
    const object = yield* openText(textOf(this.output, start, this.written), work);
    const byName = new Map<Json, Json>();
    yield* eachMember(object, work, ({ name, value }) => void byName.set(name, value));
    if (byName.size === object.length) return;
    const text = new TextContainer(true, [...byName.keys()], [...byName.values()]).close();
    writeText(text, this.output, start);
    this.written = start + text.length;
  }

  // ── Other values. Each method returns where its token ends. ───────────────────────────────────────────────────────

  /** Begins after the quote. A long string takes several steps. */
  private string(at: number, stop: number, hash: number, isName: boolean): number {
    const { input } = this;
    let bits = 0;
    while (at < stop) {
      const byte = input[at]!;
      if (byte === QUOTE) break;
      if (byte < SPACE) throw this.unexpected(at);
      if (byte === BACKSLASH) {
        this.hash = hash;
        at = this.escape(at);
        hash = this.hash;
      } else {
        bits |= byte;
        hash = hashWith(hash, byte);
        at++;
      }
    }
    this.bits |= bits;
    this.hash = hash;
    this.isInString = at >= stop;
    if (at >= stop) return at;
    // V8 stores integers of 31 bits without an allocation.
    if (isName) this.noteName(hash & 0x3fff_ffff);
    return at + 1;
  }

  private escape(at: number): number {
    const letter = this.byteAt(at + 1);
    let text = SHORT_ESCAPES.get(letter);
    let end = at + 2;
    if (letter === SLASH) {
      text = "/";
      this.replace(at, end, text);
    } else if (text === undefined) {
      let code = this.escapedCode(at);
      end = at + LONG_ESCAPE_BYTES;
      // Beyond 16 bits, a character is a pair of surrogates.
      if (code >> 11 === 0x1b) {
        const low = this.escapedCode(end);
        if (code >> 10 !== 0x36 || low >> 10 !== 0x37) throw this.unexpected(at);
        code = 0x10000 + ((code & 0x3ff) << 10) + (low & 0x3ff);
        end += LONG_ESCAPE_BYTES;
      }
      text = ASCII_TEXTS[code] ?? utf8Of(code);
      this.replace(at, end, text);
    }
    for (let i = 0; i < text.length; i++) this.hash = hashWith(this.hash, text.charCodeAt(i));
    return end;
  }

  private escapedCode(at: number): number {
    if (this.byteAt(at) !== BACKSLASH || this.byteAt(at + 1) !== LOWER_U) throw this.unexpected(at);
    let code = 0;
    for (let i = at + 2; i < at + LONG_ESCAPE_BYTES; i++) {
      const byte = this.byteAt(i);
      const letter = (byte | 0x20) - LOWER_A;
      if ((byte ^ ZERO) > 9 && (letter < 0 || letter > 5)) throw this.unexpected(at);
      code = 16 * code + (byte < COLON ? byte - ZERO : 10 + letter);
    }
    return code;
  }

  private word(at: number, word: string): number {
    for (let letter = 0; letter < word.length; letter++)
      if (this.byteAt(at + letter) !== word.charCodeAt(letter)) throw this.unexpected(at);
    return at + word.length;
  }

  private number(start: number): number {
    const { input } = this;
    const first = input[start] === MINUS ? start + 1 : start;
    const beginsWithZero = this.byteAt(first) === ZERO;
    const point = beginsWithZero ? first + 1 : this.endOfDigits(first);
    const mark = this.byteAt(point) === POINT ? this.endOfDigits(point + 1) : point;
    let end = mark;
    if ((this.byteAt(mark) | 0x20) === LOWER_E) {
      const sign = this.byteAt(mark + 1);
      end = this.endOfDigits(sign === PLUS || sign === MINUS ? mark + 2 : mark + 1);
    }
    const isCanonical =
      end === point
        ? end - first <= SAFE_INTEGER_DIGITS && !(beginsWithZero && first > start)
        : end === mark &&
          end - first <= EXACT_DIGITS + 1 &&
          (end === point + 2 || (input[end - 1] !== ZERO && !(beginsWithZero && input[point + 1] === ZERO)));
    if (!isCanonical) this.replace(start, end, numberText(textOf(input, start, end), end === point));
    return end;
  }

  /** There must be at least one. */
  private endOfDigits(from: number): number {
    let at = from;
    while ((this.byteAt(at) ^ ZERO) < 10)
      if (++at - from > MAX_DIGITS)
        throw new JsonError(`a JSON number may have at most ${MAX_DIGITS} digits in a row`);
    if (at === from) throw this.unexpected(at);
    return at;
  }

  // ── Input and output ──────────────────────────────────────────────────────────────────────────────────────────────

  private byteAt(at: number): number {
    return at < this.end ? this.input[at]! : 0;
  }

  /** The place of a byte of the current run. */
  private outputAt(at: number): number {
    return this.written + at - this.copied;
  }

  private copyUpTo(to: number): void {
    const { input, output } = this;
    let { copied, written } = this;
    if (to - copied > LOOP_BYTES) written += input.copy(output, written, copied, to);
    else while (copied < to) output[written++] = input[copied++]!;
    this.copied = to;
    this.written = written;
  }

  private replace(from: number, to: number, text: ByteString): void {
    this.copyUpTo(from);
    const needed = this.written + text.length + this.end - to;
    if (needed > this.output.length) {
      const { output } = this;
      this.output = Buffer.allocUnsafeSlow(Math.ceil(needed * 1.5));
      output.copy(this.output, 0, 0, this.written);
    }
    writeText(text, this.output, this.written);
    this.written += text.length;
    this.copied = to;
  }

  private unexpected(at: number): JsonError {
    return new JsonError(
      at >= this.end ? "invalid JSON: the text ends too early" : `invalid JSON at offset ${at - this.start}`,
    );
  }
}

function hashWith(hash: number, byte: number): number {
  return ((hash << 7) - hash + byte) | 0;
}

function numberText(given: ByteString, isWhole: boolean): Json {
  const value = Number(given);
  if (!Number.isFinite(value)) throw new JsonError("invalid JSON: a number is out of range");
  return isWhole && value !== 0 && isJsonInteger(BigInt(given)) ? given : doubleText(value);
}

/** For a character beyond ASCII. */
function utf8Of(code: number): ByteString {
  const last = 0x80 | (code & 0x3f);
  if (code < 0x800) return String.fromCharCode(0xc0 | (code >> 6), last);
  const middle = 0x80 | ((code >> 6) & 0x3f);
  if (code < 0x10000) return String.fromCharCode(0xe0 | (code >> 12), middle, last);
  return String.fromCharCode(0xf0 | (code >> 18), 0x80 | ((code >> 12) & 0x3f), middle, last);
}
