// Parses the text of a query. The dialects differ in how far an operator reaches:
//
//   query              dialect 1                 dialects 2 to 4
//   -a b               -(a b)                    (-a) b
//   @f:a b             @f:(a b)                  (@f:a) b
//   a b | "c" d        (a b | "c") d             (a b) | ("c" d)
//
// A part that has only stop words is undefined, and is left out.

import type { ByteString } from "../../../base/primitives/index";
import type { Definition, Field } from "./definition";
import {
  QUOTED,
  WILDCARD,
  circleCondition,
  comparisonCondition,
  knownField,
  nearCondition,
  nearestOf,
  rangeCondition,
  shapeCondition,
  tagCondition,
} from "./field-conditions";
import { ALL, NOTHING } from "./query";
import type { Condition, Query, Synonyms } from "./query";
import { QueryScanner } from "./query-scanner";
import type { QueryOptions } from "./requests";
import { unescaped } from "./text";
import { TextConditions } from "./text-conditions";
import { WORD } from "./tokenizer";
import { Words, refusal } from "./words";

type Part = Condition | undefined;

const MAX_DEPTH = 100;
const sticky = (source: string): RegExp => new RegExp(source, "y");
const TERM = sticky(String.raw`(\*?)(\$?${WORD})(\*?)`);
const PLAIN_TERM = sticky(`(?!ismissing\\()${WORD}`);
const FUZZY = sticky(String.raw`(%{1,3})(\$?${WORD})\1`);
const FIELDS = sticky(String.raw`@(${WORD}(?:\s*\|\s*${WORD})*)\s*(:|[=!<>]=|[<>])`);
const MISSING = sticky(String.raw`ismissing\(\s*@(${WORD})\s*\)`);
const NUMBER = /[^\s)|]+/y;
/** Punctuation that divides words, and means nothing else. */
const PUNCTUATION = /(?:[\s!#&+,./;<>?^`]|=(?!>)|(?<=[\w\x80-\xff])')+/y;
/** Dialect 1 has no phrases in single quotes. */
const PUNCTUATION_OF_DIALECT_1 = /(?:[\s!#&+,./;<>?^`']|=(?!>))+/y;
const END_OF_SEQUENCE = /$|[)|]|=>/y;
const EMPTY_TEXT = /''(?![\w\x80-\xff'])/y;
const ARROW = /=>/y;
const NEEDS_DIALECT_2 = /\(\s*\*\s*\)\s*$/y;

/** Throws a refusal. `check` throws when the time is over. */
export function parseQuery(
  definition: Definition,
  options: QueryOptions,
  synonyms: Synonyms,
  check: () => void,
): Query {
  return new QueryParser(definition, options, synonyms, check).query();
}

class QueryParser {
  private readonly scanner: QueryScanner;
  private readonly terms: TextConditions;
  private readonly distances: ByteString[] = [];
  private readonly punctuation: RegExp;
  private depth = 0;

  constructor(
    private readonly definition: Definition,
    private readonly options: QueryOptions,
    synonyms: Synonyms,
    private readonly check: () => void,
  ) {
    this.scanner = new QueryScanner(options);
    this.punctuation = options.dialect === 1 ? PUNCTUATION_OF_DIALECT_1 : PUNCTUATION;
    this.terms = new TextConditions(definition, options, synonyms, check);
  }

  query(): Query {
    const { definition, scanner, options, distances } = this;
    const named = options.inFields?.map((name) => knownField(definition, name, "TEXT"));
    const parsed = scanner.isOver
      ? undefined
      : this.expression(named ?? definition.fields.filter(({ type }) => type === "TEXT"));
    const nearest = scanner.take(ARROW) && nearestOf(definition, scanner.bracketed(), scanner.attributes());
    if (!scanner.isOver) throw scanner.mistake();
    if (nearest?.name !== undefined) distances.push(nearest.name);
    const children = [
      parsed ?? NOTHING,
      ...options.ranges.map(([name, ...bounds]) =>
        rangeCondition(knownField(definition, name!, "NUMERIC"), new Words(bounds)),
      ),
      ...options.circles.map(([name, ...circle]) =>
        circleCondition(knownField(definition, name!, "GEO"), new Words(circle)),
      ),
      ...(options.inKeys === undefined ? [] : [{ kind: "keys", keys: options.inKeys } as const]),
    ];
    return {
      condition: children.length === 1 ? children[0]! : { kind: "and", children },
      nearest,
      distances,
    };
  }

  private expression(fields: readonly Field[]): Part {
    if (this.options.dialect === 1) return this.sequence(() => this.union(() => this.unary(fields)));
    return this.union(() => this.sequence(() => this.unary(fields)));
  }

  private union(part: () => Part): Part {
    const parts = [part()];
    while (this.scanner.skip("|")) parts.push(part());
    const children = parts.filter((each) => each !== undefined);
    return children.length > 1 ? { kind: "or", children } : children[0];
  }

  private sequence(part: () => Part, goesOn = (): boolean => !this.scanner.sees(END_OF_SEQUENCE)): Part {
    const parts: Part[] = [];
    do {
      parts.push(part());
      this.scanner.takeHere(this.punctuation);
    } while (goesOn());
    const children = parts.filter((each) => each !== undefined);
    const { slop, isInOrder } = this.options;
    return children.length > 1
      ? this.terms.intersection({ kind: "and", children, slop, isInOrder })
      : children[0];
  }

  private unary(fields: readonly Field[]): Part {
    const { scanner } = this;
    this.check();
    if (++this.depth > MAX_DEPTH) throw refusal("The query is nested too deeply");
    if (!scanner.sees(EMPTY_TEXT)) scanner.takeHere(this.punctuation);
    const kind = scanner.skip("-") ? "not" : scanner.skip("~") ? "optional" : undefined;
    const child = kind === undefined ? this.withAttributes(fields) : this.unary(fields);
    this.depth--;
    return kind === undefined || child === undefined ? child : { kind, child };
  }

  private withAttributes(fields: readonly Field[]): Part {
    const firstSounding = this.terms.sounding.length;
    const part = this.primary(fields);
    const words = this.scanner.attributes();
    if (words.isOver) return part;
    let weight = 1;
    const order: { slop?: number; isInOrder?: boolean } = {};
    words.options({
      WEIGHT: (option) => {
        weight = words.number(option, 0, 1e9);
      },
      SLOP: (option) => {
        order.slop = words.integer(option);
      },
      INORDER: (option) => {
        order.isInOrder = words.choice(option, ["TRUE", "FALSE"]) === "TRUE";
      },
      PHONETIC: (option) => {
        if (words.choice(option, ["TRUE", "FALSE"]) === "FALSE")
          for (const term of this.terms.sounding.splice(firstSounding)) term.sound = undefined;
        else if (!this.definition.fields.some(({ phonetic }) => phonetic !== undefined))
          throw refusal("Use `PHONETIC` in field creation in order to query for sounds");
      },
    });
    const ordered = (given: Condition): Condition => {
      if (given.kind === "or") return { ...given, children: given.children.map(ordered) };
      if (given.kind === "weighted") return { ...given, child: ordered(given.child) };
      return given.kind === "and" ? this.terms.intersection({ ...given, ...order }) : given;
    };
    return part && { kind: "weighted", child: ordered(part), weight };
  }

  private primary(fields: readonly Field[]): Part {
    const { scanner } = this;
    if (this.options.dialect === 1 && scanner.sees(NEEDS_DIALECT_2)) throw scanner.mistake();
    if (scanner.skip("(")) {
      const inner = this.expression(fields);
      if (!scanner.skip(")")) throw scanner.mistake();
      return inner;
    }
    if (scanner.next === "@") return this.onFields();
    const missing = scanner.take(MISSING);
    if (missing !== undefined) {
      const field = knownField(this.definition, unescaped(missing[1]!));
      if (field.flags.includes("INDEXMISSING")) return { kind: "missing", field };
      throw refusal("Use `INDEXMISSING` in field creation in order to query for missing values");
    }
    if (this.options.dialect > 1 || !scanner.sees(PLAIN_TERM)) return this.text(fields);
    return this.sequence(
      () => this.text(fields),
      () => scanner.sees(PLAIN_TERM),
    );
  }

  private onFields(): Part {
    const { scanner, definition } = this;
    const [, list, operator] = scanner.expect(FIELDS);
    const names = list!.match(new RegExp(WORD, "g"))!.map(unescaped);
    const first = knownField(definition, names[0]!, operator === ":" ? undefined : "NUMERIC");
    // In dialect 1, any field may stand before brackets. It concerns only the words in them.
    if (
      first.type === "TEXT" ||
      names.length > 1 ||
      (this.options.dialect === 1 && operator === ":" && scanner.next === "(")
    ) {
      const fields = names.map((name) => knownField(definition, name));
      return this.options.dialect === 1 ? this.union(() => this.unary(fields)) : this.unary(fields);
    }
    if (operator !== ":")
      return comparisonCondition(first, operator!, scanner.filled(scanner.expect(NUMBER)[0]));
    if (first.type === "TAG") {
      if (!scanner.skip("{")) throw scanner.mistake();
      return tagCondition(first, scanner);
    }
    const words = scanner.bracketed();
    const near = first.type === "VECTOR" ? nearCondition(first, words, scanner.attributes()) : undefined;
    const condition =
      near ??
      (first.type === "GEO" ? circleCondition : first.type === "GEOSHAPE" ? shapeCondition : rangeCondition)(
        first,
        words,
      );
    if (!words.isOver) throw scanner.mistake();
    if (near?.name !== undefined) this.distances.push(near.name);
    return condition;
  }

  private text(given: readonly Field[]): Part {
    const { scanner } = this;
    for (const { name, type } of given) if (type !== "TEXT") knownField(this.definition, name, "TEXT");
    const fields = given.filter(({ flags }) => !flags.includes("NOINDEX"));
    const filled = (word: string): ByteString => (word.startsWith("$") ? scanner.filled(word) : word);
    const wildcard = scanner.take(WILDCARD);
    if (wildcard !== undefined) return this.terms.wildcard(fields, scanner.filled(wildcard[1]!));
    const fuzzy = scanner.take(FUZZY);
    if (fuzzy !== undefined) return this.terms.fuzzy(fields, filled(fuzzy[2]!), fuzzy[1]!.length);
    const quoted = scanner.take(QUOTED);
    if (quoted !== undefined) return this.terms.phrase(fields, quoted[1] ?? quoted[2]!, false);
    if (!scanner.sees(TERM) && scanner.skip("*")) return ALL;
    const [, before, word, after] = scanner.expect(TERM);
    if (before !== "" || after !== "") return this.terms.affixed(fields, before!, filled(word!), after!);
    if (word!.startsWith("$")) return this.terms.phrase(fields, filled(word!), !this.options.isVerbatim);
    return this.terms.unquoted(fields, word!);
  }
}
