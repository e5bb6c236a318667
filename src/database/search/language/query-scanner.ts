// Reads the text of a query piece by piece, and fills in its parameters.

import type { ByteString } from "../../../base/primitives/index";
import { Words, refusal, shown } from "./words";

const MAX_QUERY_BYTES = 1024 * 1024;
const BLANKS = /\s*/y;
const BRACKETS = /\[([^\]]*)\]/y;
const ATTRIBUTES = /=>\s*\{([^}]*)\}/y;

export interface QueryText {
  readonly text: ByteString;
  readonly parameters: Map<ByteString, ByteString>;
  dialect: number;
}

export class QueryScanner {
  private at = 0;
  private readonly text: ByteString;

  constructor(private readonly options: QueryText) {
    const text = options.text;
    this.text = text;
    if (text.length > MAX_QUERY_BYTES) throw refusal(`A query has at most ${MAX_QUERY_BYTES} bytes`);
  }

  get isOver(): boolean {
    return this.next === "";
  }

  /** The next character that is no blank. It stays. */
  get next(): string {
    this.takeHere(BLANKS);
    return this.text.charAt(this.at);
  }

  /** Whether the text goes on with a match of this sticky expression. */
  sees(form: RegExp): boolean {
    const { at } = this;
    const found = this.take(form) !== undefined;
    this.at = at;
    return found;
  }

  /** Skips blanks, and a match of this sticky expression. */
  take(form: RegExp): RegExpExecArray | undefined {
    this.takeHere(BLANKS);
    return this.takeHere(form);
  }

  takeHere(form: RegExp): RegExpExecArray | undefined {
    form.lastIndex = this.at;
    const match = form.exec(this.text) ?? undefined;
    if (match !== undefined) this.at = form.lastIndex;
    return match;
  }

  skip(character: string): boolean {
    return this.next === character && ++this.at > 0;
  }

  expect(form: RegExp): RegExpExecArray {
    const match = this.take(form);
    if (match === undefined) throw this.mistake();
    return match;
  }

  mistake(): Error {
    return refusal(`Syntax error at offset ${this.at} near ${shown(this.text.slice(this.at, this.at + 20))}`);
  }

  /** Replaces `$name` by its value, also after the marks of a bound: `(-$name`. */
  filled(word: ByteString): ByteString {
    const [, marks, name] = /^([(+-]*)\$(.+)$/.exec(word) ?? [];
    if (name === undefined) return word;
    const value = this.options.parameters.get(name);
    if (value === undefined)
      throw refusal(`${this.options.dialect === 1 ? "Syntax error: " : ""}No such parameter ${shown(name)}`);
    return marks! + value;
  }

  /** The words between `[` and `]`. */
  bracketed(): Words {
    const words =
      this.expect(BRACKETS)[1]!
        .replace(/\(\s+/g, "(")
        .match(/[^\t-\r ,]+/g) ?? [];
    return new Words(words.map((word) => this.filled(word)));
  }

  /** The names and values of `=>{$name: value; …}`. There are none if the text goes on in another way. */
  attributes(): Words {
    const pairs = this.take(ATTRIBUTES)?.[1]!.split(";") ?? [];
    return new Words(
      pairs.flatMap((pair) => {
        const [, name, value] = /^\s*\$(\w+)\s*:\s*([^\t-\r ]+)[\t-\r ]*$/.exec(pair) ?? [];
        if (name === undefined && pair.trim() !== "") throw this.mistake();
        return name === undefined ? [] : [name, this.filled(value!)];
      }),
    );
  }
}
