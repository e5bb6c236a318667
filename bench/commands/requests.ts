// Makes the requests of a case from its template. A template has commands, separated by "; ", with placeholders in braces:
//
//   RPUSH {key} {new}; LPOP {key}   →   RPUSH queue:1000:3 n4711, LPOP queue:1000:3
import { BasaltError } from "../../src/base/primitives/index";
import { FIXTURES, memberOf, numbers, placeOf, scrambled, textOf } from "./fixtures";
import type { Fixture, FixtureName, Words } from "./fixtures";

export interface Recipe {
  readonly request: string;
  /** Is sent once before the case. Its last reply becomes `{answer}`. */
  readonly before?: string;
  readonly after?: string;
  /** Is sent instead of `request` when a key has had as many requests as its size. It undoes their growth. */
  readonly renewal?: string;
  /** Requests must not overtake one another, so they use one connection at a time. */
  readonly isSerial?: true;
  readonly maxSize?: number;
}

export interface Spread {
  readonly shards: number;
  /** From 0 on. */
  shardOf(key: string): number;
}

export interface Case extends Recipe {
  /** The command as the table names it, and perhaps a variant: `copy hash`. */
  readonly name: string;
  readonly family: string;
  readonly fixture: FixtureName;
  /** In elements or bytes. */
  readonly size: number;
  /** The keys take turns among these shards. So even the largest value exists once in each. */
  readonly spread?: Spread | undefined;
}

interface Draw {
  readonly size: number;
  /** The number of the request. It never repeats on a server. */
  readonly number: number;
  readonly key: string;
  readonly other: string;
  /** An element that exists. */
  readonly index: number;
  readonly answer: Words;
}

const ONE_SHARD: Spread = { shards: 1, shardOf: () => 0 };
const FEW = 10;
/** Above all ids and scores that fixtures have. */
const LATE = 1_000_000;
const LIBRARY = `#!lua name=bench
redis.register_function{function_name='read', flags={'no-writes'}, callback=function(keys) return redis.call('GET', keys[1]) end}`;

const few = ({ index, size }: Draw): number[] => numbers(FEW).map((at) => (index + at * 7) % size);

const PLACEHOLDERS: Readonly<Record<string, (draw: Draw) => string | number | Words>> = {
  key: ({ key }) => key,
  /** A second value of the same kind, which shares half of its elements with the first. */
  other: ({ other }) => other,
  size: ({ size }) => size,
  last: ({ size }) => size - 1,
  index: ({ index }) => index,
  bit: ({ index, number }) => index * 8 + (number % 8),
  member: ({ index }) => memberOf(index),
  /** For documents, whose array and object each have half of the elements. */
  halfIndex: ({ index }) => index >> 1,
  halfMember: ({ index }) => memberOf(index >> 1),
  id: ({ index }) => `${index + 1}-1`,
  members: (draw) => few(draw).map(memberOf),
  /** Keys or fields, each with a short value. */
  pairs: (draw) => few(draw).flatMap((at) => [memberOf(at), textOf(16, draw.number + at)]),
  allPairs: ({ size }) => numbers(size).flatMap((at) => [memberOf(at), "1"]),
  new: ({ number }) => `n${number}`,
  rising: ({ number }) => LATE + number,
  /** 0 or 1. */
  coin: ({ number }) => scrambled(~number) >>> 31,
  short: ({ number }) => textOf(16, number),
  value: ({ number, size }) => textOf(size, number),
  place: ({ number }) => placeOf(number),
  library: () => LIBRARY,
  answer: ({ answer }) => answer,
};

export function fixtureOf({ fixture }: Case): Fixture {
  return FIXTURES[fixture];
}

export function databaseOf(each: Case): number {
  return fixtureOf(each).fillsDatabase ? Math.round(Math.log10(each.size)) : 0;
}

/** Small values come in numbers, so that no server gains from a single hot key. */
export function keysOf(each: Case): string[] {
  const { fixture, size, spread = ONE_SHARD } = each;
  const count = fixtureOf(each).hasOneKey
    ? 1
    : Math.max(spread.shards, Math.min(64, Math.floor(8000 / size)));
  const keys: string[] = [];
  for (let at = 0; keys.length < count; at++) {
    const key = `${fixture}:${size}:${at}`;
    if (spread.shardOf(key) === keys.length % spread.shards) keys.push(key);
  }
  return keys;
}

function otherKeyOf({ fixture, size }: Case): string {
  return `${fixture}:${size}:other`;
}

/** The commands that write each key of a case. */
export function dataOf(each: Case): ReadonlyMap<string, () => Words[]> {
  const [fixture, other] = [fixtureOf(each), otherKeyOf(each)];
  const data = new Map(keysOf(each).map((key) => [key, () => fixture.load(key, each.size, 0)]));
  if (each.request.includes("{other}")) data.set(other, () => fixture.load(other, each.size, each.size / 2));
  return data;
}

export class Requests {
  answer: Words = [];
  private readonly keys: readonly string[];
  private count = 0;

  /** `nextNumber` counts the requests of all cases on a server. */
  constructor(
    private readonly of: Case,
    private readonly nextNumber: () => number,
  ) {
    this.keys = keysOf(of);
  }

  next(): Words[] {
    const { renewal, request, size } = this.of;
    const visit = Math.floor(this.count / this.keys.length);
    const commands = this.filled(renewal !== undefined && visit % size === size - 1 ? renewal : request);
    this.count++;
    return commands;
  }

  filled(template: string): Words[] {
    const { answer, keys, of } = this;
    const number = this.nextNumber();
    const key = keys[this.count % keys.length]!;
    const draw = {
      size: of.size,
      number,
      key,
      other: otherKeyOf(of),
      index: scrambled(number) % of.size,
      answer,
    };
    return template.split("; ").map((command) => command.split(" ").flatMap((word) => wordsOf(word, draw)));
  }
}

function wordsOf(word: string, draw: Draw): string | Words {
  if (!word.includes("{")) return word;
  const whole = /^\{(\w+)\}$/.exec(word);
  if (whole === null) return word.replace(/\{(\w+)\}/g, (_, name: string) => String(valueOf(name, draw)));
  const value = valueOf(whole[1]!, draw);
  return typeof value === "number" ? String(value) : value;
}

function valueOf(name: string, draw: Draw): string | number | Words {
  const placeholder = PLACEHOLDERS[name];
  if (placeholder === undefined) throw new BasaltError("BAD_TEMPLATE", `There is no placeholder {${name}}.`);
  return placeholder(draw);
}
