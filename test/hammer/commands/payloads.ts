// The values that commands store: mostly small, some large (300 KB), a few very large (40 MB). At most two commands
// with a very large value are under way at a time; others get a smaller value instead.
import type { ByteString, SeededRandom } from "../../../src/base/primitives/index";

/** A word of a command. Long ones are Buffers, so that they are not copied more often than necessary. */
export type Word = ByteString | Buffer;

const LARGE_BYTES = 300_000;
export const VERY_LARGE_BYTES = 40_000_000;
const LARGE_CHANCE = 0.05;
const VERY_LARGE_CHANCE = 0.03;
const VERY_LARGE_UNDER_WAY = 2;
/** Different values begin at different places of the same bytes. */
const OFFSETS = 4096;

export class Payloads {
  private readonly bytes: Buffer;
  private veryLargeUnderWay = 0;

  constructor(random: SeededRandom) {
    const block = random.bytes(OFFSETS + 1);
    this.bytes = Buffer.alloc(VERY_LARGE_BYTES + OFFSETS, block);
  }

  value(random: SeededRandom, mayBeVeryLarge: boolean): Word {
    const size = random.fraction();
    const offset = random.below(OFFSETS);
    if (size < VERY_LARGE_CHANCE && mayBeVeryLarge && this.veryLargeUnderWay < VERY_LARGE_UNDER_WAY) {
      return this.bytes.subarray(offset, offset + VERY_LARGE_BYTES);
    }
    if (size < LARGE_CHANCE) return this.bytes.subarray(offset, offset + random.between(1000, LARGE_BYTES));
    // Numbers are strings, too: INCR and its relatives need some.
    if (size < 0.5) return String(random.below(1000));
    return this.bytes.toString("latin1", offset, offset + random.below(60));
  }

  /** Counts the very large values of a command as under way until `release`. */
  hold(words: readonly Word[]): () => void {
    const held = words.filter(({ length }) => length >= VERY_LARGE_BYTES).length;
    this.veryLargeUnderWay += held;
    return () => {
      this.veryLargeUnderWay -= held;
    };
  }
}
