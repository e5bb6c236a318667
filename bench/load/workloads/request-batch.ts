// The requests that a connection sends at once, in a buffer that belongs to that connection and is reused. `compose`
// writes new key digits and values into the buffer, so no request allocates memory. Call it only after all replies to
// the previous batch have arrived. By then, every byte of the buffer has been sent.
import type { SeededRandom } from "../../../src/base/primitives/index";
import type { KeySource } from "./key-source";
import { KEY_DIGITS } from "./request-template";
import type { RequestTemplate } from "./request-template";

const DIGIT_0 = 0x30;
const DISTINCT_VALUES = 1024;
/** In a compressible value, this text alternates with as many random bytes. */
const MARKUP = Buffer.from('</td><td class="cell" data-key="');

/** Windows into one buffer of random bytes. Compressible values lie far apart, so that several compress no better than one. */
export class ValuePool {
  private readonly values: Buffer[] = [];

  constructor(
    valueBytes: number,
    private readonly random: SeededRandom,
    compressible = false,
  ) {
    const starts = compressible ? 2 ** 22 : 2 ** 16;
    const pool = random.bytes(valueBytes + starts);
    for (let at = 0; compressible && at < pool.length; at += 2 * MARKUP.length) MARKUP.copy(pool, at);
    for (let count = 0; count < DISTINCT_VALUES; count++) {
      const start = random.below(starts);
      this.values.push(pool.subarray(start, start + valueBytes));
    }
  }

  next(): Buffer {
    return this.values[this.random.next32() & (DISTINCT_VALUES - 1)]!;
  }
}

/**
 * Numbers that no other load uses. They start at the time in microseconds. A million per second are far more than a load
 * sends.
 */
export class NewNumbers {
  private following: number;

  constructor(nowMs: number) {
    this.following = (nowMs * 1000) % 10 ** KEY_DIGITS;
  }

  next(): number {
    return this.following++;
  }
}

/** Sources that the batches of all connections share. */
export interface RequestSources {
  readonly templates: readonly RequestTemplate[];
  /** The share of each template, in the order of `templates`. */
  readonly weights: readonly number[];
  readonly keys: KeySource;
  /** Number of key digits that can differ from 0. */
  readonly keyDigits: number;
  readonly newNumbers: NewNumbers;
  readonly values: ValuePool;
  readonly random: SeededRandom;
}

export interface RequestBatch {
  /** Returns the requests. It is the same memory at every call. */
  compose(): Buffer;
  /** Total size of correct replies to the last composed batch. NaN if it varies. */
  readonly replyBytes: number;
  /** Replies to the last batch that do not count as operations. */
  readonly extraReplies?: number;
  /** A closed loop does not record the latency of the last batch. */
  readonly isUntimed?: boolean;
  /** The index of the last request's template, if there are several. */
  readonly kind?: number;
}

export function requestBatch(sources: RequestSources, pipeline: number): RequestBatch {
  return sources.templates.length === 1
    ? new UniformBatch(sources, pipeline)
    : new MixedBatch(sources, pipeline);
}

/** For a single template. The layout never changes, so only digits and values are overwritten. */
class UniformBatch implements RequestBatch {
  readonly replyBytes: number;
  private readonly bytes: Buffer;
  private readonly keyDigitsAt: Uint32Array;
  private readonly newDigitsAt: Uint32Array;
  private readonly valueAt: Uint32Array;

  constructor(
    private readonly sources: RequestSources,
    pipeline: number,
  ) {
    const template = sources.templates[0]!;
    const keyDigitsAt: number[] = [];
    const newDigitsAt: number[] = [];
    const valueAt: number[] = [];
    this.bytes = Buffer.alloc(template.bytes.length * pipeline);
    for (let request = 0; request < pipeline; request++) {
      const start = request * template.bytes.length;
      this.bytes.set(template.bytes, start);
      for (const at of template.keyDigitsAt) keyDigitsAt.push(start + at);
      for (const at of template.newDigitsAt) newDigitsAt.push(start + at);
      for (const at of template.valueAt) valueAt.push(start + at);
    }
    this.keyDigitsAt = Uint32Array.from(keyDigitsAt);
    this.newDigitsAt = Uint32Array.from(newDigitsAt);
    this.valueAt = Uint32Array.from(valueAt);
    this.replyBytes = (template.replyBytes ?? NaN) * pipeline;
  }

  compose(): Buffer {
    const { keys, keyDigits, newNumbers, values } = this.sources;
    const { bytes, keyDigitsAt, newDigitsAt, valueAt } = this;
    for (let index = 0; index < keyDigitsAt.length; index++) {
      patchDigits(bytes, keyDigitsAt[index]!, keys.next(), keyDigits);
    }
    for (let index = 0; index < newDigitsAt.length; index++) {
      patchDigits(bytes, newDigitsAt[index]!, newNumbers.next(), KEY_DIGITS);
    }
    for (let index = 0; index < valueAt.length; index++) bytes.set(values.next(), valueAt[index]);
    return bytes;
  }
}

/** For several templates. Each request is chosen at random, copied, and filled in. */
class MixedBatch implements RequestBatch {
  replyBytes = 0;
  kind = 0;
  private readonly bytes: Buffer;
  /** Template i is chosen if a random 32-bit number is below thresholds[i] but not below thresholds[i - 1]. */
  private readonly thresholds: readonly number[];
  /** Views of the buffer by length. Only few lengths occur. */
  private readonly views = new Map<number, Buffer>();

  constructor(
    private readonly sources: RequestSources,
    private readonly pipeline: number,
  ) {
    this.bytes = Buffer.alloc(
      Math.max(...sources.templates.map((template) => template.bytes.length)) * pipeline,
    );
    const total = sources.weights.reduce((sum, weight) => sum + weight, 0);
    let below = 0;
    this.thresholds = sources.weights.map((weight) => {
      below += (weight / total) * 2 ** 32;
      return below;
    });
  }

  compose(): Buffer {
    const { templates, keys, keyDigits, newNumbers, values, random } = this.sources;
    const bytes = this.bytes;
    let at = 0;
    let replyBytes = 0;
    for (let request = 0; request < this.pipeline; request++) {
      const drawn = random.next32();
      let choice = 0;
      while (choice < templates.length - 1 && drawn >= this.thresholds[choice]!) choice++;
      const template = templates[choice]!;
      this.kind = choice;
      bytes.set(template.bytes, at);
      for (let index = 0; index < template.keyDigitsAt.length; index++) {
        patchDigits(bytes, at + template.keyDigitsAt[index]!, keys.next(), keyDigits);
      }
      for (let index = 0; index < template.newDigitsAt.length; index++) {
        patchDigits(bytes, at + template.newDigitsAt[index]!, newNumbers.next(), KEY_DIGITS);
      }
      for (let index = 0; index < template.valueAt.length; index++) {
        bytes.set(values.next(), at + template.valueAt[index]!);
      }
      at += template.bytes.length;
      replyBytes += template.replyBytes ?? NaN;
    }
    this.replyBytes = replyBytes;
    let view = this.views.get(at);
    if (view === undefined) {
      view = bytes.subarray(0, at);
      this.views.set(at, view);
    }
    return view;
  }
}

/** Writes the lowest `digits` decimal digits of `number` to the end of the key's digits. */
export function patchDigits(bytes: Buffer, digitsAt: number, number: number, digits: number): void {
  let rest = number;
  const first = digitsAt + KEY_DIGITS - digits;
  for (let at = digitsAt + KEY_DIGITS - 1; at >= first; at--) {
    const tenth = Math.floor(rest / 10);
    bytes[at] = DIGIT_0 + (rest - tenth * 10);
    rest = tenth;
  }
}
