// Parses the text of a query. The dialects differ in how far an operator reaches:
//
//   query              dialect 1                 dialects 2 to 4
//   -a b               -(a b)                    (-a) b
//   @f:a b             @f:(a b)                  (@f:a) b
//   a b | "c" d        (a b | "c") d             (a b) | ("c" d)
//
// A part that has only stop words is undefined, and is left out.

import type { ByteString } from "../../base/index";
import type { Definition, Field } from "./definition";
import {
  QUOTED,
  WILDCARD,
  affixPattern,
  checkEmptyIsIndexed,
  circleCondition,
  comparisonCondition,
  knownField,
  nearCondition,
  nearestOf,
  rangeCondition,
  shapeCondition,
  tagCondition,
  wildcardPattern,
} from "./field-conditions";
import { ALL, NOTHING } from "./query";
import type { Condition, Intersection, Pattern, Query, Term } from "./query";
import { QueryScanner } from "./query-scanner";
import type { QueryOptions } from "./requests";
import { WORD, lowerCase, soundOf, stemOf, unescaped, wordsOf } from "./text";
import { Words, refusal } from "./words";

/** Groups of words that mean the same. */
export type Synonyms = readonly (readonly [group: ByteString, words: readonly ByteString[]])[];

type Part = Condition | undefined;

const MAX_DEPTH = 100;
/** A word counts once for each field in which it is searched. */
const MAX_LOOKUPS = 250_000;
const sticky = (source: string): RegExp => new RegExp(source, "y");
const TERM = sticky(String.raw`(\*?)(\$?${WORD})(\*?)`);
const PLAIN_TERM = sticky(`(?!ismissing\\()${WORD}`);
const FUZZY = sticky(String.raw`(%{1,3})(\$?${WORD})\1`);
const FIELDS = sticky(String.raw`@(${WORD}(?:\s*\|\s*${WORD})*)\s*(:|[=!<>]=|[<>])`);
const MISSING = sticky(String.raw`ismissing\(\s*@(${WORD})\s*\)`);
const NUMBER = /[^\s)|]+/y;
/** Punctuation that divides words, and means nothing else. */
const PUNCTUATION = /(?:[\s!#&+,./;<>?^`]|=(?!>)|(?<=[\w\x80-\xff])')+/y;
const END_OF_SEQUENCE = /$|[)|]|=>/y;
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
  /** Made for the first word. */
  private stopwords: ReadonlySet<ByteString> | undefined;
  private readonly language: string;
  private readonly distances: ByteString[] = [];
  /** All terms with a sound. */
  private readonly sounding: Term[] = [];
  private depth = 0;
  private lookups = 0;

  constructor(
    private readonly definition: Definition,
    private readonly options: QueryOptions,
    private readonly synonyms: Synonyms,
    private readonly check: () => void,
  ) {
    this.scanner = new QueryScanner(options);
    this.language = options.language ?? definition.language;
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
      this.scanner.takeHere(PUNCTUATION);
    } while (goesOn());
    const children = parts.filter((each) => each !== undefined);
    const { slop, isInOrder } = this.options;
    return children.length > 1 ? this.intersection({ kind: "and", children, slop, isInOrder }) : children[0];
  }

  private intersection(made: Intersection): Intersection {
    if ((made.slop !== undefined || made.isInOrder === true) && this.definition.options.includes("NOOFFSETS"))
      throw refusal("An index with NOOFFSETS has no phrases, SLOP or INORDER");
    return made;
  }

  private unary(fields: readonly Field[]): Part {
    const { scanner } = this;
    this.check();
    if (++this.depth > MAX_DEPTH) throw refusal("The query is nested too deeply");
    scanner.takeHere(PUNCTUATION);
    const kind = scanner.skip("-") ? "not" : scanner.skip("~") ? "optional" : undefined;
    const child = kind === undefined ? this.withAttributes(fields) : this.unary(fields);
    this.depth--;
    return kind === undefined || child === undefined ? child : { kind, child };
  }

  private withAttributes(fields: readonly Field[]): Part {
    const firstSounding = this.sounding.length;
    const part = this.primary(fields);
    const words = this.scanner.attributes();
    if (words.isOver) return part;
    let weight = 1;
    const order: { slop?: number; isInOrder?: boolean } = {};
    words.options({
      WEIGHT: (option) => (weight = words.number(option, 0, 1e9)),
      SLOP: (option) => (order.slop = words.integer(option)),
      INORDER: (option) => (order.isInOrder = words.choice(option, ["TRUE", "FALSE"]) === "TRUE"),
      PHONETIC: (option) => {
        if (words.choice(option, ["TRUE", "FALSE"]) === "FALSE")
          for (const term of this.sounding.splice(firstSounding)) term.sound = undefined;
        else if (!this.definition.fields.some(({ phonetic }) => phonetic !== undefined))
          throw refusal("Use `PHONETIC` in field creation in order to query for sounds");
      },
    });
    const ordered = (given: Condition): Condition => {
      if (given.kind === "or") return { ...given, children: given.children.map(ordered) };
      if (given.kind === "weighted") return { ...given, child: ordered(given.child) };
      return given.kind === "and" ? this.intersection({ ...given, ...order }) : given;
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
    const term = (pattern: Pattern): Condition => this.term(fields, pattern);
    const filled = (word: string): ByteString =>
      lowerCase(word.startsWith("$") ? scanner.filled(word) : unescaped(word));
    const wildcard = scanner.take(WILDCARD);
    if (wildcard !== undefined) return term(wildcardPattern(lowerCase(scanner.filled(wildcard[1]!))));
    const fuzzy = scanner.take(FUZZY);
    if (fuzzy !== undefined)
      return term({ kind: "fuzzy", text: filled(fuzzy[2]!), distance: fuzzy[1]!.length });
    const quoted = scanner.take(QUOTED);
    if (quoted !== undefined) return this.phrase(fields, quoted[1] ?? quoted[2]!, false);
    if (!scanner.sees(TERM) && scanner.skip("*")) return ALL;
    const [, before, word, after] = scanner.expect(TERM);
    if (before !== "" || after !== "") return term(affixPattern(before!, filled(word!), after!));
    return this.phrase(fields, scanner.filled(word!), !this.options.isVerbatim);
  }

  private term(fields: readonly Field[], pattern: Pattern): Term {
    this.check();
    if ((this.lookups += fields.length) > MAX_LOOKUPS)
      throw refusal(`The query has too many words: at most ${MAX_LOOKUPS}, counted once for each field`);
    return { kind: "term", fields, pattern };
  }

  /** Words that follow one another in one field. A single word may be expanded. */
  private phrase(fields: readonly Field[], text: ByteString, expands: boolean): Part {
    const exact = (word: ByteString, where = fields): Term => this.term(where, { kind: "exact", text: word });
    if (text === "") {
      checkEmptyIsIndexed(fields);
      return exact("");
    }
    this.stopwords ??= new Set(this.options.keepsStopwords ? [] : this.definition.stopwords);
    const words = wordsOf(text, this.language, this.stopwords);
    const [word] = words;
    if (word === undefined) return undefined;
    if (words.length > 1) {
      const inField = (field: Field): Condition =>
        this.intersection({
          kind: "and",
          children: words.map((each) => exact(each, [field])),
          slop: 0,
          isInOrder: true,
        });
      return { kind: "or", children: fields.map(inField) };
    }
    if (!expands) return exact(word);
    const stemmed: Term = {
      ...exact(word),
      stem: stemOf(word, this.language),
      sound: fields.some(({ phonetic }) => phonetic !== undefined) ? soundOf(word) : undefined,
    };
    if (stemmed.sound !== undefined) this.sounding.push(stemmed);
    const others = new Set(this.synonyms.flatMap(([, group]) => (group.includes(word) ? group : [])));
    others.delete(word);
    return others.size === 0
      ? stemmed
      : { kind: "or", children: [stemmed, ...[...others].map((each) => exact(each))] };
  }
}
