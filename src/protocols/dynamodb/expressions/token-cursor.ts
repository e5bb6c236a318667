// The steps through tokens that the parsers of expressions and of PartiQL share.
import type { DynamoError } from "../store/index";

export abstract class TokenCursor {
  protected at = 0;
  private depth = 0;
  protected abstract readonly maxDepth: number;

  /** The next token in capitals, if it may be a keyword or symbol. */
  protected abstract word(): string | undefined;
  protected abstract tooDeep(): DynamoError;
  abstract unexpected(expected: string): DynamoError;

  /** Takes the next token if it is one of these. Keywords may be in any case. */
  take<const Word extends string>(...words: readonly Word[]): Word | undefined {
    const next = this.word();
    const word = words.find((each) => each === next);
    if (word !== undefined) this.at++;
    return word;
  }

  expect<const Word extends string>(...words: readonly Word[]): Word {
    const word = this.take(...words);
    if (word === undefined) throw this.unexpected(words.join(" or "));
    return word;
  }

  /** One element or more, with commas between them. */
  list<Each>(parse: () => Each): [Each, ...Each[]] {
    const all: [Each, ...Each[]] = [parse()];
    while (this.take(",")) all.push(parse());
    return all;
  }

  /** Every recursion of a parser passes through here. */
  nested<Inner>(parse: () => Inner): Inner {
    if (++this.depth > this.maxDepth) throw this.tooDeep();
    const inner = parse();
    this.depth--;
    return inner;
  }

  enclosed<Inner>(parse: () => Inner, open = "(", close = ")"): Inner {
    this.expect(open);
    const inner = this.nested(parse);
    this.expect(close);
    return inner;
  }
}
