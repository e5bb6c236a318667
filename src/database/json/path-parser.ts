// Parses paths. docs/json.md shows their syntax. A legacy path is the same without its beginning: `a.b` and `.a.b` mean `$.a.b`.
import { bytesOf } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { isContainer, quoted } from "./json-text";
import type { Json } from "./json-text";
import { JsonError, MAX_PATH_BYTES, MAX_PATH_NESTING } from "./limits";
import { parseShortJson } from "./text-parser";

export interface JsonPath {
  readonly text: ByteString;
  /** It does not begin with `$`. Commands then reply for one match, not with an array. */
  readonly isLegacy: boolean;
  readonly segments: readonly Segment[];
}

export interface Segment {
  /** It follows `..`, so it applies to all values inside, too. */
  readonly isDeep: boolean;
  readonly selectors: readonly Selector[];
}

export type Selector =
  | { readonly kind: "name"; readonly name: Json }
  | { readonly kind: "index"; readonly index: number }
  | {
      readonly kind: "slice";
      readonly start: number | undefined;
      readonly end: number | undefined;
      readonly step: number;
    }
  | { readonly kind: "all" }
  | { readonly kind: "filter"; readonly condition: Condition };

export type Condition =
  | { readonly kind: "&&" | "||"; readonly parts: readonly Condition[] }
  | { readonly kind: "!"; readonly part: Condition }
  | { readonly kind: "exists"; readonly query: Query }
  | { readonly kind: Comparison; readonly left: Operand; readonly right: Operand };

const COMPARISONS = ["==", "!=", "<=", ">=", "=~", "<", ">"] as const;
export type Comparison = (typeof COMPARISONS)[number];

/** A path inside a filter. It begins at the root (`$`) or at the tested value (`@`). */
export interface Query {
  readonly isAbsolute: boolean;
  readonly segments: readonly Segment[];
}

export type Operand = Json | Query;

const NAME = /[^.[\]]+/y;
const NAME_IN_FILTER = /[^.[\]()=!<>&|, \t\r\n]+/y;
const INTEGER = /[-+]?\d+/y;
const SCALAR = /true|false|null|-?\d[\d.eE+-]*/y;
const STRING = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'/sy;
const BLANKS = /[ \t\r\n]*/y;

export function isLegacyPath(text: ByteString): boolean {
  return !/^\$(?:$|[.[])/.test(text);
}

/** Throws a JsonError. */
export function parsePath(text: ByteString): JsonPath {
  if (text.length > MAX_PATH_BYTES)
    throw new JsonError(`a JSON path may have at most ${MAX_PATH_BYTES} bytes`);
  const isLegacy = isLegacyPath(text);
  return { text, isLegacy, segments: text === "." ? [] : new PathParser(text, isLegacy ? 0 : 1).whole() };
}

class PathParser {
  private nesting = 0;

  constructor(
    private readonly text: ByteString,
    private at: number,
  ) {}

  whole(): Segment[] {
    const first = this.at === 0 && !/^[.[]/.test(this.text) ? [this.named(false)] : [];
    const segments = [...first, ...this.segments()];
    if (this.at < this.text.length) throw this.unexpected();
    return segments;
  }

  private segments(): Segment[] {
    const segments: Segment[] = [];
    for (;;) {
      const isDeep = this.takes("..");
      const hasDot = isDeep || this.takes(".");
      if (this.takes("["))
        segments.push({ isDeep, selectors: this.inside("]", () => this.list(",", () => this.selector())) });
      else if (hasDot) segments.push(this.named(isDeep));
      else return segments;
    }
  }

  private named(isDeep: boolean): Segment {
    const name = this.match(this.nesting > 0 ? NAME_IN_FILTER : NAME);
    if (name === undefined) throw this.unexpected();
    return {
      isDeep,
      selectors: [name === "*" ? { kind: "all" } : { kind: "name", name: jsonOf(quoted(name)) }],
    };
  }

  private selector(): Selector {
    if (this.takesToken("*")) return { kind: "all" };
    if (this.takesToken("?")) return { kind: "filter", condition: this.condition() };
    const name = this.string();
    if (name !== undefined) return { kind: "name", name };
    const start = this.integer();
    if (this.takesToken(":")) {
      const end = this.integer();
      return { kind: "slice", start, end, step: (this.takesToken(":") ? this.integer() : undefined) ?? 1 };
    }
    if (start === undefined) throw this.unexpected();
    return { kind: "index", index: start };
  }

  private condition(): Condition {
    const joined = (kind: "&&" | "||", read: () => Condition): Condition => {
      const parts = this.list(kind, read);
      return parts.length === 1 ? parts[0]! : { kind, parts };
    };
    return joined("||", () =>
      joined("&&", () => (this.takesToken("!") ? { kind: "!", part: this.test() } : this.test())),
    );
  }

  private test(): Condition {
    if (this.takesToken("(")) return this.inside(")", () => this.condition());
    const left = this.operand();
    const kind = COMPARISONS.find((operator) => this.takesToken(operator));
    if (kind !== undefined) return { kind, left, right: this.operand() };
    if (typeof left === "string") throw this.unexpected();
    return { kind: "exists", query: left };
  }

  private operand(): Operand {
    const isAbsolute = this.takesToken("$");
    if (isAbsolute || this.takes("@")) return { isAbsolute, segments: this.segments() };
    const { text, at } = this;
    if (isContainer(text.slice(at, at + 1))) return jsonOf(this.bracketed());
    const scalar = this.string() ?? this.match(SCALAR);
    if (scalar === undefined) throw this.unexpected();
    return jsonOf(scalar);
  }

  /** The text of an array or object. */
  private bracketed(): ByteString {
    const { text, at } = this;
    for (let depth = 0; this.at < text.length;) {
      if (this.match(STRING) !== undefined) continue;
      const byte = text[this.at]!;
      if (`"'`.includes(byte)) throw this.unexpected();
      this.at++;
      if (isContainer(byte)) depth++;
      else if ("]}".includes(byte) && --depth === 0) break;
    }
    return text.slice(at, this.at);
  }

  /** A backslash that begins no escape of JSON stands for itself, as the `\d` of a regular expression needs. */
  private string(): Json | undefined {
    const inner = this.match(STRING)?.slice(1, -1);
    const asJson = (part: string): string =>
      part === "\\'" ? "'" : /^\\["\\/bfnrtu]$/.test(part) ? part : quoted(part).slice(1, -1);
    return inner === undefined ? undefined : jsonOf(`"${inner.replace(/\\.|[^ !#-\xff]/gs, asJson)}"`);
  }

  private integer(): number | undefined {
    this.match(BLANKS);
    const digits = this.match(INTEGER);
    return digits === undefined ? undefined : Number(digits);
  }

  private list<T>(separator: string, read: () => T): T[] {
    const items = [read()];
    while (this.takesToken(separator)) items.push(read());
    return items;
  }

  private inside<T>(closing: string, read: () => T): T {
    if (++this.nesting > MAX_PATH_NESTING)
      throw new JsonError(`a JSON path may have at most ${MAX_PATH_NESTING} levels of brackets`);
    const result = read();
    if (!this.takesToken(closing)) throw this.unexpected();
    this.nesting--;
    return result;
  }

  private takesToken(token: string): boolean {
    this.match(BLANKS);
    return this.takes(token);
  }

  private takes(token: string): boolean {
    const isThere = this.text.startsWith(token, this.at);
    if (isThere) this.at += token.length;
    return isThere;
  }

  private match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.at;
    const found = pattern.exec(this.text)?.[0];
    this.at += found?.length ?? 0;
    return found;
  }

  private unexpected(): JsonError {
    return new JsonError(`invalid JSON path at offset ${this.at}`);
  }
}

function jsonOf(text: ByteString): Json {
  return /^"[ !#-[\]-~]*"$/.test(text) ? text : parseShortJson(bytesOf(text)).text;
}
