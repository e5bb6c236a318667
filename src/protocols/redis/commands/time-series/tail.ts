// The newest samples of a series, which lie in its header. Each is its distance from the one before, and its value. So an addition only
// appends bytes, and decodes nothing but the newest sample.
import { ByteReader, bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { DOUBLE_BYTES, doubleText, readDouble, varintText } from "./sample-codec";
import type { Sample, Samples } from "./sample-codec";

/** Each addition writes the whole tail. Each move of the tail writes the whole open chunk. */
export const MAX_TAIL_SAMPLES = 32;

export class Tail {
  count = 0;
  firstMs = 0;
  newest: Sample | undefined = undefined;
  encoded: ByteString = "";

  /** Reads the rest of `text`, whose bytes `input` has. Damaged bytes set `input.failed`. */
  static read(input: ByteReader, text: ByteString): Tail {
    const tail = new Tail();
    tail.encoded = text.slice(input.at);
    for (let timeMs = 0; input.remaining > 0 && !input.failed; tail.count++) {
      const distanceMs = input.varint(Number.MAX_SAFE_INTEGER - timeMs);
      timeMs += distanceMs;
      if (tail.count === 0) tail.firstMs = timeMs;
      else input.failed ||= distanceMs === 0;
      if (input.remaining > DOUBLE_BYTES) input.skip(DOUBLE_BYTES);
      else tail.newest = { timeMs, value: readDouble(input) };
    }
    return tail;
  }

  static of({ times, values }: Samples): Tail {
    const tail = new Tail();
    times.forEach((timeMs, at) => tail.append(timeMs, values[at]!));
    return tail;
  }

  /** The time is after the newest one. */
  append(timeMs: number, value: number): void {
    if (this.count++ === 0) this.firstMs = timeMs;
    this.encoded += varintText(timeMs - (this.newest?.timeMs ?? 0)) + doubleText(value);
    this.newest = { timeMs, value };
  }

  decode(): Samples {
    const input = new ByteReader(bytesOf(this.encoded));
    const samples: Samples = { times: [], values: [] };
    for (let timeMs = 0; input.remaining > 0;) {
      timeMs += input.varint();
      samples.times.push(timeMs);
      samples.values.push(readDouble(input));
    }
    return samples;
  }
}
