// Reads items from JSON, without holding the file in memory. A file is any number of these, one after the other:
//
//   ITEM                            a line of an export
//   [ITEM, …]                       an array
//   {"Items": [ITEM, …], …}         the output of `aws dynamodb scan` or `query`
//
// An ITEM is in DynamoDB's JSON, {"id": {"N": "1"}}, or in plain JSON, {"id": 1}. It may be wrapped: {"Item": …}.
import { TokenParser, TokenType, Tokenizer } from "@streamparser/json";
import type { ParsedElementInfo } from "@streamparser/json";
import { errorText } from "../../base/primitives/index";
import { BadLine } from "./item-text";
import type { FileItem } from "./item-text";

type JsonObject = Readonly<Record<string, unknown>>;

/** No request can carry more. */
const MAX_ITEM_CHARACTERS = 16 * 1024 * 1024;
/** DynamoDB allows 32 levels, and its JSON needs two for each. */
const MAX_DEPTH = 100;
const NEXT_PAGE = ["LastEvaluatedKey", "NextToken"];
const BESIDE_ITEMS = [
  "Items",
  "Count",
  "ScannedCount",
  "ConsumedCapacity",
  "ResponseMetadata",
  "$metadata",
  ...NEXT_PAGE,
];
const TYPES = ["S", "N", "B", "BOOL", "NULL", "M", "L", "SS", "NS", "BS"];
const ONE_LINE_ITEM = /^\{"Item": ?\{.*\}\}\r?\n$/s;

/** A number with all its digits. A double would round the 38 that DynamoDB keeps. */
class Digits {
  constructor(readonly text: string) {}

  toJSON(): number {
    return Number(this.text);
  }
}

class ExactTokenizer extends Tokenizer {
  protected override parseNumber(text: string): number {
    return new Digits(text) as unknown as number;
  }
}

export async function* jsonItems(
  text: AsyncIterable<string>,
  warn: (sentence: string) => void,
): AsyncGenerator<FileItem> {
  const reader = new JsonReader();
  for await (const piece of text) yield* reader.read(piece);
  reader.end();
  if (reader.hasNextPage)
    warn("ends with a page of a scan that has more pages. Their items are not in this file.");
}

class JsonReader {
  hasNextPage = false;
  private readonly tokenizer = new ExactTokenizer({ separator: "" });
  private readonly parser = new TokenParser({ separator: "" });
  private found: FileItem[] = [];
  private line = 1;
  private isAtLineStart = true;
  /** For each object or array that is open, the line on which it begins. */
  private readonly open: number[] = [];
  private lineOfValue = 1;
  private charactersSinceItem = 0;
  private isPage = false;

  constructor() {
    this.tokenizer.onToken = (token) => {
      const { LEFT_BRACE, LEFT_BRACKET, RIGHT_BRACE, RIGHT_BRACKET } = TokenType;
      const closes = token.token === RIGHT_BRACE || token.token === RIGHT_BRACKET;
      this.lineOfValue = (closes ? this.open.pop() : undefined) ?? this.line;
      if (token.token === LEFT_BRACE || token.token === LEFT_BRACKET) this.open.push(this.line);
      if (this.open.length > MAX_DEPTH) throw new BadLine(this.line, "it is nested deeper than any item");
      this.parser.write(token);
    };
    this.parser.onValue = (element) => this.take(element);
  }

  read(piece: string): FileItem[] {
    for (const part of piece.split(/(?<=\n)/)) {
      this.charactersSinceItem += part.length;
      if (this.charactersSinceItem > MAX_ITEM_CHARACTERS)
        throw new BadLine(this.line, "it is longer than any item");
      if (!this.readLineOfExport(part)) this.parsing(() => this.tokenizer.write(part));
      if (part !== "") this.isAtLineStart = part.endsWith("\n");
      if (part.endsWith("\n")) this.line++;
    }
    return this.found.splice(0);
  }

  end(): void {
    if (this.open.length > 0)
      throw new BadLine(this.open.at(-1)!, "the file ends before this JSON value does");
    this.parsing(() => this.tokenizer.end());
  }

  /** Exports are large, and JSON.parse is several times faster. It would round plain numbers, so it gets only DynamoDB's JSON. */
  private readLineOfExport(part: string): boolean {
    if (!this.isAtLineStart || this.open.length > 0 || !ONE_LINE_ITEM.test(part)) return false;
    let value: JsonObject;
    try {
      value = JSON.parse(part) as JsonObject;
    } catch {
      // The value goes on in the next line, or the tokenizer names its mistake.
      return false;
    }
    if (Object.keys(value).length > 1 || !isTyped(value["Item"] as JsonObject)) return false;
    this.add(value, this.line);
    return true;
  }

  private parsing(step: () => void): void {
    try {
      step();
    } catch (error) {
      if (error instanceof BadLine) throw error;
      const unexpected = /^Unexpected (?:\w+ \()?(".+?")/.exec(errorText(error))?.[1];
      throw new BadLine(
        this.line,
        `it is not valid JSON${unexpected === undefined ? "" : ` at ${unexpected}`}`,
      );
    }
  }

  private take({ value, parent, stack }: ParsedElementInfo): void {
    if (stack.length === 0) return this.takeOutermost(value);
    if (!Array.isArray(parent)) return;
    const isInPage = stack.length === 2 && stack[1]!.key === "Items" && isPage(stack[1]!.value);
    if (stack.length > 1 && !isInPage) return;
    this.isPage = isInPage;
    parent.pop();
    this.add(value, this.lineOfValue);
  }

  private takeOutermost(value: unknown): void {
    if (isPage(value)) this.hasNextPage = NEXT_PAGE.some((name) => isSet(value[name]));
    else if (this.isPage)
      throw new BadLine(
        this.lineOfValue,
        'it begins like the output of a scan, but is none. Wrap an item whose first attribute is "Items" in {"Item": …}',
      );
    else if (!Array.isArray(value)) this.add(value, this.lineOfValue);
    this.isPage = false;
  }

  private add(value: unknown, line: number): void {
    const isWrapped =
      isObject(value) &&
      Object.keys(value).length === 1 &&
      isObject(value["Item"]) &&
      !isTypedValue(value["Item"]);
    const item = isWrapped ? value["Item"] : value;
    // Every item has a key, which is a string or a number in plain JSON.
    const isPlain =
      isObject(item) &&
      Object.values(item).some((each) => typeof each === "string" || each instanceof Digits);
    if (!isObject(item) || !(isPlain || isWrapped || isTyped(item)))
      throw new BadLine(
        line,
        'it is no item. Expected {"Item": {…}}, an array of items, or the output of `aws dynamodb scan`',
      );
    this.found.push({ line, item: isPlain ? typedAttributes(item) : item });
    this.charactersSinceItem = 0;
  }
}

function isSet(value: unknown): boolean {
  return value !== undefined && value !== null;
}

function isObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof Digits);
}

function isPage(value: unknown): value is JsonObject {
  return (
    isObject(value) &&
    Array.isArray(value["Items"]) &&
    Object.keys(value).every((name) => BESIDE_ITEMS.includes(name))
  );
}

function isTyped(item: JsonObject): boolean {
  const values = Object.values(item);
  return values.length > 0 && values.every(isTypedValue);
}

function isTypedValue(value: unknown): boolean {
  if (!isObject(value)) return false;
  const [type = "", other] = Object.keys(value);
  // {"S": {"S": "x"}} is an item with an attribute named S.
  return other === undefined && TYPES.includes(type) && (type === "M" || !isObject(value[type]));
}

function typedAttributes(plain: JsonObject): object {
  return Object.fromEntries(Object.entries(plain).map(([name, value]) => [name, typedValue(value)]));
}

function typedValue(value: unknown): object {
  if (typeof value === "string") return { S: value };
  if (typeof value === "boolean") return { BOOL: value };
  if (value instanceof Digits) return { N: value.text };
  if (Array.isArray(value)) return { L: value.map(typedValue) };
  return isObject(value) ? { M: typedAttributes(value) } : { NULL: true };
}
