// The common parts of all expressions: tokens, paths, values, and errors. A syntax error is thrown at once. Any other mistake is kept until the
// end, because DynamoDB reports it only if the syntax is right.
import { MAX_LEVELS, invalid, typeOf } from "../store/index";
import type { AttributeValue, DynamoError, Operand, Path, Term, ValueType } from "../store/index";
import type { Placeholders } from "./placeholders";
import { isReserved } from "./reserved-words";
import { TokenCursor } from "./token-cursor";

const MAX_EXPRESSION_BYTES = 4096;
const MAX_OPERATORS = 300;
/** Of parentheses and functions. More are never needed for `MAX_OPERATORS` operators. */
export const MAX_DEPTH = 300;

const TOKEN = /[#:]\w+|[a-zA-Z]\w*|\d+|<>|<=|>=|\S/gu;
const WORD = /^[a-zA-Z]/;
const KEYWORDS: ReadonlySet<string> = new Set(["AND", "OR", "NOT", "BETWEEN", "IN", "SET", "ADD", "DELETE"]);

export const CONDITION_FUNCTIONS = [
  "attribute_exists",
  "attribute_not_exists",
  "attribute_type",
  "begins_with",
  "contains",
] as const;
export const UPDATE_FUNCTIONS = ["if_not_exists", "list_append"] as const;

/** Stands in for an operand that is wrong, so that parsing can go on. */
export const NO_OPERAND = { kind: "path", path: [""] } as const;

export function shownPath(path: Path): string {
  return `[${path.map((step) => (typeof step === "number" ? `[${step}]` : step)).join(", ")}]`;
}

export class Parser extends TokenCursor {
  private readonly tokens: readonly RegExpExecArray[];
  protected readonly maxDepth = MAX_DEPTH;
  private operators = 0;
  private mistake: string | undefined;

  constructor(
    /** Such as "FilterExpression". */
    private readonly field: string,
    private readonly source: string,
    private readonly placeholders: Placeholders,
  ) {
    super();
    const bytes = Buffer.byteLength(source);
    if (bytes === 0) throw this.error("The expression can not be empty;");
    if (bytes > MAX_EXPRESSION_BYTES)
      throw this.error(`Expression size has exceeded the maximum allowed size; expression size: ${bytes}`);
    this.tokens = [...source.matchAll(TOKEN)];
  }

  /** "" at the end. */
  peek(ahead = 0): string {
    return this.tokens[this.at + ahead]?.[0] ?? "";
  }

  /** Takes the name of a function, if a call begins here. */
  functionName(): string | undefined {
    if (!this.isAtName() || this.peek(1) !== "(") return undefined;
    this.countOperator();
    return this.tokens[this.at++]![0];
  }

  countOperator(): void {
    this.operators++;
  }

  pathOrValue(): Operand & Term {
    if (!this.peek().startsWith(":")) return { kind: "path", path: this.path() };
    const value = this.value();
    return value === undefined ? NO_OPERAND : { kind: "value", value };
  }

  /** undefined if the placeholder is not defined. */
  value(): AttributeValue | undefined {
    const key = this.peek();
    if (!/^:\w/.test(key)) throw this.unexpected();
    this.at++;
    const value = this.placeholders.value(key);
    if (value === undefined)
      this.note(`An expression attribute value used in expression is not defined; attribute value: ${key}`);
    return value;
  }

  path(): Path {
    const path: [string, ...(string | number)[]] = [this.name()];
    for (let mark = this.take(".", "["); mark !== undefined; mark = this.take(".", "["))
      path.push(mark === "." ? this.name() : this.index());
    if (path.length > MAX_LEVELS)
      this.note(`The document path has too many nesting levels; nesting levels: ${path.length}`);
    return path;
  }

  /** Notes a mistake if one path begins with another, or if two take the same value for a list and for a map. */
  checkDisjoint(paths: readonly Path[]): void {
    const earlier = new Map<string, Path[]>();
    for (const path of paths) {
      const others = earlier.get(path[0]) ?? [];
      for (const other of others) {
        const fork = other.findIndex((step, at) => step !== path[at]);
        const overlaps = fork < 0 || fork === path.length;
        if (!overlaps && typeof other[fork] === typeof path[fork]) continue;
        return this.note(
          `Two document paths ${overlaps ? "overlap" : "conflict"} with each other; must remove or rewrite one of these paths; path one: ${shownPath(other)}, path two: ${shownPath(path)}`,
        );
      }
      others.push(path);
      earlier.set(path[0], others);
    }
  }

  checkCount(name: string, operands: readonly unknown[], count: number): void {
    if (operands.length !== count)
      this.note(
        `Incorrect number of operands for operator or function; operator or function: ${name}, number of operands: ${operands.length}`,
      );
  }

  checkIsPath(name: string, operand: Operand | Term): void {
    if (operand.kind !== "path")
      this.note(`Operator or function requires a document path; operator or function: ${name}`);
  }

  /** The type of a path is not known before the item is. */
  checkType(name: string, operand: Operand | Term, ...allowed: readonly ValueType[]): void {
    const type = operand.kind === "value" ? typeOf(operand.value) : operand.kind === "size" ? "N" : undefined;
    if (type !== undefined && !allowed.includes(type))
      this.note(
        `Incorrect operand type for operator or function; operator or function: ${name}, operand type: ${type}`,
      );
  }

  note(mistake: string): void {
    this.mistake ??= mistake;
  }

  /** Throws a DynamoError if tokens are left, or if there was a mistake. */
  end(): void {
    if (this.peek() !== "") throw this.unexpected();
    if (this.operators > MAX_OPERATORS)
      this.note(`The expression contains too many operators; operator count: ${this.operators}`);
    if (this.mistake !== undefined) throw this.error(this.mistake);
  }

  unexpected(): DynamoError {
    const { tokens, at, source } = this;
    const last = tokens[at + 1] ?? tokens.at(-1);
    const near = source.slice((tokens[at - 1] ?? tokens[at])?.index, last ? last.index + last[0].length : 0);
    return this.error(`Syntax error; token: "${this.peek() || "<EOF>"}", near: "${near}"`);
  }

  protected word(): string {
    return this.peek().toUpperCase();
  }

  protected tooDeep(): DynamoError {
    return this.error(`The expression is nested too deeply; maximum depth: ${MAX_DEPTH}`);
  }

  private error(message: string): DynamoError {
    return invalid(`Invalid ${this.field}: ${message}`);
  }

  private isAtName(): boolean {
    return WORD.test(this.peek()) && !KEYWORDS.has(this.word());
  }

  private name(): string {
    const token = this.peek();
    const isPlaceholder = /^#\w/.test(token);
    if (!isPlaceholder && !this.isAtName()) throw this.unexpected();
    this.at++;
    const name = isPlaceholder ? this.placeholders.name(token) : token;
    if (name === undefined)
      this.note(
        `An expression attribute name used in the document path is not defined; attribute name: ${token}`,
      );
    if (!isPlaceholder && isReserved(token))
      this.note(`Attribute name is a reserved keyword; reserved keyword: ${token}`);
    return name ?? token;
  }

  private index(): number {
    const token = this.peek();
    if (!/^(?:0|[1-9]\d*)$/.test(token)) throw this.unexpected();
    this.at++;
    this.expect("]");
    if (Number(token) >= 2 ** 31)
      this.note(`List index is not within the allowable range; index: [${token}]`);
    return Number(token);
  }
}

export function parseProjection(source: string, placeholders: Placeholders): readonly Path[] {
  const parser = new Parser("ProjectionExpression", source, placeholders);
  const paths = parser.list(() => parser.path());
  parser.checkDisjoint(paths);
  parser.end();
  return paths;
}
