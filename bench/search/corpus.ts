// Real documents: the entries of Webster's dictionary of 1913, from Debian's package `dict-gcide`. It has about 126,000. Each further
// document joins the halves of two entries, so the words keep their frequencies.
import { existsSync, readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import type { Redis } from "ioredis";
import { BasaltError, SeededRandom, keyHashOfString } from "../../src/base/primitives/index";
import { DEFAULT_STOPWORDS } from "../../src/database/search/index";

export const DICTIONARY = "/usr/share/dictd/gcide.dict.dz";
/** This many documents belong to one user, and have the same rare word. */
const PER_USER = 10;
const SENT_AT_ONCE = 500;
/** Each word adds to this many numbers of a vector. */
const NUMBERS_PER_WORD = 16;

export const SCHEMA = "title TEXT body TEXT user TAG state TAG year NUMERIC".split(" ");

export class Corpus {
  private readonly entries: readonly (readonly string[])[];

  constructor() {
    if (!existsSync(DICTIONARY))
      throw new BasaltError("NOT_INSTALLED", "The package dict-gcide is not installed.");
    // Sources stand in brackets, and the pronunciation between backslashes.
    this.entries = gunzipSync(readFileSync(DICTIONARY))
      .toString("latin1")
      .split(/\n\n(?=\S[^\n]* \\)/)
      .map((entry) => entry.replace(/\[[^\]]*\]|\\[^\\\n]*\\/g, " ").match(/[A-Za-z]+/g) ?? [])
      .filter(({ length }) => length > 2);
  }

  wordsOf(number: number): readonly string[] {
    const { entries } = this;
    // The first documents are spread over the alphabet, so that a tenth is like the whole.
    const own = entries[(number * 7919) % entries.length]!;
    if (number < entries.length) return own;
    const other = new SeededRandom(number).pick(entries);
    return [...own.slice(0, (own.length + 1) >> 1), ...other.slice(other.length >> 1)];
  }

  document(number: number): Record<string, string | number> {
    const [title, ...body] = this.wordsOf(number);
    const user = Math.floor(number / PER_USER);
    return {
      title: title!,
      body: `${body.join(" ")} noted m${user}`,
      user: `u${user}`,
      state: "active",
      year: (number * 31) % 2027,
    };
  }

  /** A random projection of the words. So documents with the same words are near, as with a model, but a million take only seconds. */
  vector(number: number, dimensions: number): Buffer {
    const vector = new Float32Array(dimensions);
    for (const word of this.wordsOf(number))
      for (let [at, hash] = [0, keyHashOfString(word.toLowerCase()) >>> 0]; at < NUMBERS_PER_WORD; at++) {
        hash = (Math.imul(hash, 1_664_525) + 1_013_904_223) >>> 0;
        vector[(hash >>> 8) % dimensions]! += hash >>> 31 === 0 ? 1 : -1;
      }
    return Buffer.from(vector.buffer);
  }

  /** Words of one document each, so common words are asked for more often, and every query finds something. */
  queries(count: number, words: number, documents: number): readonly string[] {
    const random = new SeededRandom(words);
    const queries: string[] = [];
    while (queries.length < count) {
      const own = this.wordsOf(random.below(documents)).map((word) => word.toLowerCase());
      const usable = [...new Set(own)].filter((word) => word.length > 2 && !DEFAULT_STOPWORDS.includes(word));
      if (usable.length >= words)
        queries.push(
          Array.from({ length: words }, () => usable.splice(random.below(usable.length), 1)).join(" "),
        );
    }
    return queries;
  }

  /** Writes the documents from the first up to, but without, the second. */
  async write(client: Redis, [from, to]: readonly [number, number], dimensions = 0): Promise<void> {
    for (let first = from; first < to; first += SENT_AT_ONCE) {
      const pipeline = client.pipeline();
      for (let number = first; number < Math.min(to, first + SENT_AT_ONCE); number++)
        pipeline.hset(`d:${number}`, {
          ...this.document(number),
          ...(dimensions > 0 && { v: this.vector(number, dimensions) }),
        });
      for (const [error] of (await pipeline.exec())!) if (error !== null) throw error;
    }
  }
}
