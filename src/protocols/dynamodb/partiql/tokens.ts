// Splits a PartiQL statement into tokens, and hands them to the parsers one by one.
import { TokenCursor } from "../expressions/token-cursor";
import { invalid } from "../store/index";
import type { AttributeValue, DynamoError } from "../store/index";

export interface Token {
  /** A `name` stands in double quotes, and a `string` in single ones. */
  readonly kind: "word" | "name" | "string" | "number" | "symbol" | "end";
  /** Without quotes. */
  readonly text: string;
  readonly at: number;
}

/** Of brackets and NOT. An item may have 32 levels. */
export const MAX_DEPTH = 64;

const TOKEN =
  /\s+|--[^\n]*|\/\*[^]*?\*\/|(?<word>[A-Za-z_$][\w$]*)|"(?<name>(?:[^"]|"")*)"|'(?<string>(?:[^']|'')*)'|(?<number>(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?)|(?<symbol><<|>>|<=|>=|<>|!=|[-+*=<>()[\]{},.:;?])/y;
const KINDS = ["word", "name", "string", "number", "symbol"] as const;
/** As names, these need double quotes. */
const KEYWORDS = new Set(
  "AND BETWEEN BY DELETE FALSE FROM IN INSERT INTO IS LIKE LIMIT MISSING NOT NULL OR ORDER REMOVE RETURNING SELECT SET TRUE UPDATE WHERE".split(
    " ",
  ),
);

export function malformedStatement(why: string): DynamoError {
  return invalid(`Statement wasn't well formed, can't be processed: ${why}`);
}

function tokensOf(source: string): readonly Token[] {
  if (/\p{Surrogate}/u.test(source)) throw malformedStatement("It is not valid Unicode");
  const tokens: Token[] = [];
  for (let at = 0; at < source.length; at = TOKEN.lastIndex) {
    TOKEN.lastIndex = at;
    const groups = TOKEN.exec(source)?.groups;
    if (groups === undefined) throw malformedStatement(`Unexpected character at position ${at + 1}`);
    const kind = KINDS.find((each) => groups[each] !== undefined);
    if (kind === undefined) continue;
    const quote = kind === "name" ? '"' : "'";
    tokens.push({ kind, text: groups[kind]!.replaceAll(quote + quote, quote), at });
  }
  return [...tokens, { kind: "end", text: "", at: source.length }];
}

export class Tokens extends TokenCursor {
  private readonly tokens: readonly Token[];
  protected readonly maxDepth = MAX_DEPTH;
  private usedParameters = 0;

  /** Throws a DynamoError, as do most methods. */
  constructor(
    source: string,
    private readonly parameters: readonly AttributeValue[],
  ) {
    super();
    this.tokens = tokensOf(source);
    if (
      this.tokens.filter(({ kind, text }) => kind === "symbol" && text === "?").length !== parameters.length
    )
      throw invalid("Number of parameters in request and statement don't match.");
  }

  peek(ahead = 0): Token {
    return this.tokens[Math.min(this.at + ahead, this.tokens.length - 1)]!;
  }

  next(): Token {
    const token = this.peek();
    this.at++;
    return token;
  }

  /** Whether a token is this keyword or symbol. */
  sees(word: string, ahead = 0): boolean {
    return this.word(ahead) === word;
  }

  protected word(ahead = 0): string | undefined {
    const { kind, text } = this.peek(ahead);
    return kind === "word" || kind === "symbol" ? text.toUpperCase() : undefined;
  }

  protected tooDeep(): DynamoError {
    return malformedStatement(`It has more than ${MAX_DEPTH} levels`);
  }

  /** Takes the name of a function, if a call of one of these begins here. */
  takeFunction<const Name extends string>(...names: readonly Name[]): Name | undefined {
    return this.sees("(", 1) ? this.take(...names) : undefined;
  }

  get seesName(): boolean {
    const { kind, text } = this.peek();
    return kind === "word" ? !KEYWORDS.has(text.toUpperCase()) : kind === "name" && text !== "";
  }

  name(): string {
    if (!this.seesName) throw this.unexpected("a name");
    return this.next().text;
  }

  nextParameter(): AttributeValue {
    return this.parameters[this.usedParameters++]!;
  }

  unexpected(expected: string): DynamoError {
    const { kind, text, at } = this.peek();
    const found = kind === "end" ? "the end" : `'${text.slice(0, 50)}'`;
    return malformedStatement(`Expected ${expected} at position ${at + 1}, but found ${found}`);
  }
}
