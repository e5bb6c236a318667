// Checks a JSON text (RFC 8259) and makes it canonical, in one pass that builds no tree:
//
//   { "a" : 1.50, "b" : "\u00e9", "a" : 2e0 }      →      {"a":2.0,"b":"é"}
//
// Repeated names are rare. So the pass only compares the hashes of names, and an object with two equal hashes is rebuilt at its end.
import { isUtf8 } from "node:buffer";
import { textOf, writeText } from "../base/index";
import type { ByteString } from "../base/index";
import type { Steps } from "../kv/index";
import { TextContainer, eachMember, openText, withoutPauses } from "./containers";
import {
  BACKSLASH,
  BRACE_BIT,
  CLOSING_BRACE,
  COMMA,
  OPENING_BRACE,
  QUOTE,
  doubleText,
  isJsonInteger,
  quoted,
} from "./json-text";
import type { Json } from "./json-text";
import { JsonError, MAX_DEPTH, Work, checkDocumentBytes, tooDeep } from "./limits";

export interface ParsedJson {
  readonly text: Json;
  /** The levels of arrays and objects. */
  readonly depth: number;
}

/** A text of this size is parsed in one step, which takes less than a millisecond. */
const STEP_BYTES = 128 * 1024;
/** An object with more names keeps their hashes in a set. */
const FEW_NAMES = 48;
/** Every decimal number with this many digits is the shortest text of its double. */
const EXACT_DIGITS = 15;
const SAFE_INTEGER_DIGITS = 18;
const [SPACE, PLUS, MINUS, POINT, ZERO, COLON, LOWER_E] = [0x20, 0x2b, 0x2d, 0x2e, 0x30, 0x3a, 0x65];
const [LOWER_F, LOWER_T] = [0x66, 0x74];
const ESCAPES =
  /^(?:\\["\\/bfnrt]|\\u[dD][89abAB][\da-fA-F]{2}\\u[dD][c-fC-F][\da-fA-F]{2}|\\u(?![dD][89a-fA-F])[\da-fA-F]{4})/;
/** Two escapes that make one character. */
const LONGEST_ESCAPE = 12;

/** The tokens that may come next. */
const enum Next {
  value,
  valueOrEnd,
  name,
  nameOrEnd,
  colon,
  commaOrEnd,
}

/** An open array or object. */
interface Frame {
  readonly isObject: boolean;
  /** Where it begins in the output. */
  readonly start: number;
  readonly hashes: number[];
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
  private readonly frames: Frame[] = [];
  private at: number;
  private written = 0;
  private next = Next.value;
  private depth = 0;
  private isAscii = true;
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
  }

  *steps(): Steps<ParsedJson> {
    do {
      checkDocumentBytes(this.written);
      if (this.suspectAt !== undefined) yield* this.removeRepetitions(this.suspectAt);
      yield "pause";
    } while (!this.advance(Math.min(this.end, this.at + STEP_BYTES)));
    return this.result();
  }

  result(): ParsedJson {
    if (this.frames.length > 0 || this.next !== Next.commaOrEnd) throw this.unexpected(this.end);
    if (!this.isAscii && !isUtf8(this.input.subarray(this.start, this.end)))
      throw new JsonError("invalid JSON: the text is not UTF-8");
    checkDocumentBytes(this.written);
    return { text: textOf(this.output, 0, this.written), depth: this.depth };
  }

  /** Reads the tokens that begin before `stop`, or up to a suspect object. Returns true if nothing is left to do. */
  advance(stop: number): boolean {
    const { input } = this;
    while (this.at < stop) {
      const byte = input[this.at]!;
      const { next } = this;
      if (byte === QUOTE && next <= Next.nameOrEnd) {
        const from = this.written;
        this.string();
        if (next >= Next.name) this.noteName(from);
        this.next = next >= Next.name ? Next.colon : Next.commaOrEnd;
      } else if (byte === COLON && next === Next.colon) {
        this.copyByte(byte, Next.value);
      } else if (byte === COMMA && next === Next.commaOrEnd && this.frames.length > 0) {
        this.copyByte(byte, this.frames[this.frames.length - 1]!.isObject ? Next.name : Next.value);
      } else if (byte === SPACE || byte === 0x0a || byte === 0x0d || byte === 0x09) {
        this.at++;
      } else if ((byte | BRACE_BIT) === CLOSING_BRACE) {
        this.close(byte);
        if (this.suspectAt !== undefined) return false;
      } else if (next > Next.valueOrEnd) {
        throw this.unexpected(this.at);
      } else if ((byte | BRACE_BIT) === OPENING_BRACE) {
        this.open(byte);
      } else {
        if (byte > COLON) this.word(byte === LOWER_T ? "true" : byte === LOWER_F ? "false" : "null");
        else this.number();
        this.next = Next.commaOrEnd;
      }
    }
    return this.at === this.end;
  }

  private copyByte(byte: number, next: Next): void {
    this.output[this.written++] = byte;
    this.at++;
    this.next = next;
  }

  private open(byte: number): void {
    const isObject = byte === OPENING_BRACE;
    const depth = this.frames.push({
      isObject,
      start: this.written,
      hashes: [],
      manyHashes: undefined,
      mayRepeat: false,
    });
    if (depth > MAX_DEPTH) throw tooDeep();
    if (depth > this.depth) this.depth = depth;
    this.copyByte(byte, isObject ? Next.nameOrEnd : Next.valueOrEnd);
  }

  private close(byte: number): void {
    const { next } = this;
    const frame = this.frames.pop();
    const mayEnd = next === Next.commaOrEnd || next === Next.nameOrEnd || next === Next.valueOrEnd;
    if (!mayEnd || frame?.isObject !== (byte === CLOSING_BRACE)) throw this.unexpected(this.at);
    this.copyByte(byte, Next.commaOrEnd);
    if (frame.mayRepeat) this.suspectAt = frame.start;
  }

  private string(): void {
    const { input, output, end } = this;
    let { at, written } = this;
    let bits = 0;
    output[written++] = input[at++]!;
    for (;;) {
      const byte = at < end ? input[at]! : 0;
      if (byte === QUOTE) break;
      if (byte < SPACE) throw this.unexpected(at);
      if (byte === BACKSLASH) {
        const escape = ESCAPES.exec(textOf(input, at, Math.min(end, at + LONGEST_ESCAPE)))?.[0];
        if (escape === undefined) throw this.unexpected(at);
        written = writeCharacter(escape, output, written);
        at += escape.length;
      } else {
        bits |= byte;
        output[written++] = byte;
        at++;
      }
    }
    if (bits >= 0x80) this.isAscii = false;
    output[written] = QUOTE;
    this.at = at + 1;
    this.written = written + 1;
  }

  private noteName(from: number): void {
    const { output, written } = this;
    const frame = this.frames[this.frames.length - 1]!;
    let hash = 0;
    for (let at = from + 1; at < written - 1; at++) hash = Math.imul(hash ^ output[at]!, 0x01000193) + 1;
    // V8 stores integers of 31 bits without an allocation.
    hash >>= 1;
    const { hashes } = frame;
    if (hashes.length < FEW_NAMES) {
      for (let at = 0; at < hashes.length; at++) if (hashes[at] === hash) frame.mayRepeat = true;
      hashes.push(hash);
    } else if (!frame.mayRepeat) {
      const many = (frame.manyHashes ??= new Set(hashes));
      frame.mayRepeat = many.size === many.add(hash).size;
    }
  }

  /** A repeated name keeps its first place and its last value. */
  private *removeRepetitions(start: number): Steps {
    const work = new Work();
    const object = yield* openText(textOf(this.output, start, this.written), work);
    const byName = new Map<Json, Json>();
    yield* eachMember(object, work, ({ name, value }) => void byName.set(name, value));
    this.suspectAt = undefined;
    if (byName.size === object.length) return;
    const text = new TextContainer(true, [...byName.keys()], [...byName.values()]).close();
    writeText(text, this.output, start);
    this.written = start + text.length;
  }

  private word(word: string): void {
    const { at } = this;
    for (let letter = 0; letter < word.length; letter++) {
      if (this.byteAt(at + letter) !== word.charCodeAt(letter)) throw this.unexpected(at);
      this.output[this.written++] = word.charCodeAt(letter);
    }
    this.at += word.length;
  }

  private number(): void {
    const { input, at: start } = this;
    const first = input[start] === MINUS ? start + 1 : start;
    const point = this.byteAt(first) === ZERO ? first + 1 : this.endOfDigits(first);
    const mark = this.byteAt(point) === POINT ? this.endOfDigits(point + 1) : point;
    let end = mark;
    if ((this.byteAt(mark) | 0x20) === LOWER_E) {
      const sign = this.byteAt(mark + 1);
      end = this.endOfDigits(sign === PLUS || sign === MINUS ? mark + 2 : mark + 1);
    }
    this.at = end;
    const beginsWithZero = input[first] === ZERO;
    const isCanonical =
      end === point
        ? end - first <= SAFE_INTEGER_DIGITS && !(beginsWithZero && first > start)
        : end === mark &&
          end - first <= EXACT_DIGITS + 1 &&
          (end === point + 2 || (input[end - 1] !== ZERO && !(beginsWithZero && input[point + 1] === ZERO)));
    if (!isCanonical) return this.rewriteNumber(textOf(input, start, end), end === point);
    for (let at = start; at < end; at++) this.output[this.written++] = input[at]!;
  }

  private rewriteNumber(given: ByteString, isWhole: boolean): void {
    const value = Number(given);
    if (!Number.isFinite(value)) throw new JsonError("invalid JSON: a number is out of range");
    const text = isWhole && value !== 0 && isJsonInteger(BigInt(given)) ? given : doubleText(value);
    const needed = this.written + text.length + this.end - this.at;
    if (needed > this.output.length) this.output = Buffer.concat([this.output], Math.ceil(needed * 1.5));
    writeText(text, this.output, this.written);
    this.written += text.length;
  }

  /** There must be at least one. */
  private endOfDigits(from: number): number {
    let at = from;
    while ((this.byteAt(at) ^ ZERO) < 10) at++;
    if (at === from) throw this.unexpected(at);
    return at;
  }

  private byteAt(at: number): number {
    return at < this.end ? this.input[at]! : 0;
  }

  private unexpected(at: number): JsonError {
    return new JsonError(
      at >= this.end ? "invalid JSON: the text ends too early" : `invalid JSON at offset ${at - this.start}`,
    );
  }
}

/** Writes the canonical form of an escaped character, which is never longer. Returns the offset after it. */
function writeCharacter(escape: string, output: Buffer, at: number): number {
  if (escape[1] === "u") {
    const character = JSON.parse(`"${escape}"`) as string;
    return at + output.write(character > "\\" ? character : quoted(character).slice(1, -1), at);
  }
  if (escape[1] !== "/") output[at++] = BACKSLASH;
  output[at] = escape.charCodeAt(1);
  return at + 1;
}
