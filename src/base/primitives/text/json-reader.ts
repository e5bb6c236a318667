// Parses a large JSON text in steps of about a millisecond, and refuses one that is too deep or too wide before it takes memory.
//
// A scan follows the brackets and commas. When a step has seen enough values, it stops at a comma, and `JSON.parse` gets the members that are
// complete by then. The arrays and objects around them stay open:
//
//   {"a": 1, "b": [10, 20, ▲ 30], "c": 2}      step 1 parses {"a": 1}, {"b": []} and [10, 20]; step 2 parses [30] and {"c": 2}
//
// So `JSON.parse` still checks and converts every member, and a text that needs only one step is parsed as a whole. Pure.
import { BasaltError } from "../errors";

export interface JsonLimits {
  readonly depth: number;
  /** Of one array. */
  readonly elements: number;
  /** Of one object. */
  readonly names: number;
  /** The members of all arrays and objects together. An empty one counts as if it had one. */
  readonly values: number;
}

export class JsonLimitError extends BasaltError {
  constructor(readonly limit: keyof JsonLimits) {
    super("JSON_LIMIT", `The JSON exceeds its limit on ${limit}.`);
  }
}

type Container = unknown[] | Record<string, unknown>;

/** An open array or object. */
interface Frame {
  readonly open: number;
  members: number;
  /** The comma or bracket before the current member. */
  memberAt: number;
  /** The members that are parsed. Absent until a step has ended inside the frame. */
  built: Container | undefined;
  /** Where the text after them begins. */
  restAt: number;
}

const [QUOTE, BACKSLASH, COMMA, OPENING_BRACE, CLOSING_BRACE] = [0x22, 0x5c, 0x2c, 0x7b, 0x7d];
/** A bracket differs from its brace only in this bit. */
const BRACE_BIT = 0x20;
const STEP_VALUES = 8192;
const STEP_BYTES = 1024 * 1024;
/** The memory of a parsed value, beside its text. */
const VALUE_BYTES = 40;
const BLANK = /^[ \t\r\n]*$/;

export class JsonReader {
  /** Set when `step` has returned true. */
  value: unknown;
  private readonly frames: Frame[] = [];
  private at = 0;
  private values = 0;

  constructor(
    private readonly bytes: Buffer,
    private readonly limits: JsonLimits,
    private readonly stepValues = STEP_VALUES,
  ) {}

  /** An estimate of the memory that the values so far take, beside their texts. */
  get valueBytes(): number {
    return this.values * VALUE_BYTES;
  }

  /** Returns true at the end. Throws a SyntaxError or a JsonLimitError. */
  step(): boolean {
    const { bytes, frames, limits } = this;
    const [lastValue, lastByte] = [this.values + this.stepValues, this.at + STEP_BYTES];
    for (let { at } = this; at < bytes.length; at++) {
      const byte = bytes[at]!;
      if (byte === QUOTE) {
        for (at++; at < bytes.length && bytes[at] !== QUOTE; at++) if (bytes[at] === BACKSLASH) at++;
      } else if (byte === COMMA) {
        const frame = frames.at(-1);
        if (frame === undefined) break;
        const isObject = bytes[frame.open] === OPENING_BRACE;
        if (++frame.members > (isObject ? limits.names : limits.elements))
          throw new JsonLimitError(isObject ? "names" : "elements");
        if (++this.values > limits.values) throw new JsonLimitError("values");
        frame.memberAt = at;
        if (this.values >= lastValue || at >= lastByte) return this.pauseAt(at);
      } else if ((byte | BRACE_BIT) === OPENING_BRACE) {
        if (frames.length === limits.depth) throw new JsonLimitError("depth");
        frames.push({ open: at, members: 1, memberAt: at, built: undefined, restAt: at + 1 });
        this.values++;
      } else if ((byte | BRACE_BIT) === CLOSING_BRACE) {
        const frame = frames.pop();
        if (frame?.built !== undefined && this.close(frame, at)) return true;
        if (frames.length === 0) break;
      }
    }
    if (frames[0]?.built !== undefined) throw new SyntaxError("Unexpected end of JSON input");
    this.value = JSON.parse(bytes.toString());
    return true;
  }

  /** Parses everything before this comma. */
  private pauseAt(comma: number): false {
    const { frames } = this;
    for (const [depth, frame] of frames.entries()) {
      if (frame.built === undefined) this.begin(frame, frames[depth - 1]);
      if (frames[depth + 1]?.built === undefined && frame.memberAt > frame.open)
        this.parseRest(frame, frame.memberAt);
    }
    this.at = comma + 1;
    return false;
  }

  /** Makes the frame's container the last member of its parent. */
  private begin(frame: Frame, parent: Frame | undefined): void {
    frame.built = this.bytes[frame.open] === OPENING_BRACE ? {} : [];
    if (parent === undefined) return this.expectBlank(0, frame.open);
    const [name] = Object.keys(
      this.parsed(parent, parent.memberAt + 1, `${this.textOf(parent.memberAt + 1, frame.open)}[]`),
    );
    addMember(parent.built!, name!, frame.built);
  }

  /** Returns true if the text is complete. */
  private close(frame: Frame, bracket: number): boolean {
    if (this.bytes[bracket] !== this.bytes[frame.open]! + 2) throw unexpectedAt(bracket);
    this.parseRest(frame, bracket);
    const parent = this.frames.at(-1);
    if (parent !== undefined) parent.restAt = bracket + 1;
    else {
      this.expectBlank(bracket + 1, this.bytes.length);
      this.value = frame.built;
    }
    return parent === undefined;
  }

  /** Adds the members up to a comma or the closing bracket. */
  private parseRest(frame: Frame, end: number): void {
    const built = frame.built!;
    let from = frame.restAt;
    frame.restAt = end;
    if (from > frame.open + 1) {
      const comma = this.bytes.subarray(from, end).indexOf(COMMA);
      this.expectBlank(from, comma < 0 ? end : from + comma);
      if (comma < 0) return;
      from += comma + 1;
    }
    const text = this.textOf(from, end);
    if (BLANK.test(text)) throw unexpectedAt(end);
    const members = this.parsed(frame, from, text);
    if (Array.isArray(members)) for (const member of members) addMember(built, "", member);
    else for (const name of Object.keys(members)) addMember(built, name, members[name]);
  }

  private parsed({ open }: Frame, from: number, members: string): Container {
    try {
      return JSON.parse(this.bytes[open] === OPENING_BRACE ? `{${members}}` : `[${members}]`) as Container;
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      throw unexpectedAt(from + Number(/ at position (\d+)/.exec(error.message)?.[1] ?? 1) - 1);
    }
  }

  private expectBlank(from: number, to: number): void {
    if (!BLANK.test(this.textOf(from, to))) throw unexpectedAt(from);
  }

  private textOf(from: number, to: number): string {
    return this.bytes.toString("utf8", from, to);
  }
}

function addMember(container: Container, name: string, value: unknown): void {
  if (Array.isArray(container)) container.push(value);
  else if (name !== "__proto__") container[name] = value;
  else
    Object.defineProperty(container, name, { value, enumerable: true, writable: true, configurable: true });
}

function unexpectedAt(position: number): SyntaxError {
  return new SyntaxError(`Unexpected text at position ${position}`);
}
