// Returns the same string again for bytes that were seen a moment ago, such as the keys that every call of a script names.
//
// That saves a call into Node for each string of more than 16 bytes. V8 also keeps the hash of a string, so a `Map` finds it faster.
import type { ByteString } from "./bytes";
import { textOf } from "./short-bytes";

const WORD_BYTES = 4;
const MAX_WORDS = 16;
const PLACE_BITS = 8;

export class RecentTexts {
  private readonly view: DataView;
  private readonly texts = new Array<ByteString>(1 << PLACE_BITS).fill("");
  /** The bytes of each text again, because words are compared faster than characters. The last word may overlap the one before it. */
  private readonly words = new Int32Array(MAX_WORDS << PLACE_BITS);

  constructor(private readonly bytes: Buffer) {
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** The same as `textOf`. */
  of(start: number, end: number): ByteString {
    const { bytes, view, words } = this;
    const length = end - start;
    if (length < WORD_BYTES || length > MAX_WORDS * WORD_BYTES) return textOf(bytes, start, end);
    // Keys usually differ at their ends.
    const lastAt = end - WORD_BYTES;
    const last = view.getInt32(lastAt, true);
    const place = Math.imul(last ^ length, 0x9e37_79b1) >>> (32 - PLACE_BITS);
    const known = this.texts[place]!;
    let word = place * MAX_WORDS;
    let difference = (known.length ^ length) | (words[word]! ^ last);
    words[word++] = last;
    for (let at = start; at < lastAt; at += WORD_BYTES, word++) {
      const next = view.getInt32(at, true);
      difference |= words[word]! ^ next;
      words[word] = next;
    }
    if (difference === 0) return known;
    const text = textOf(bytes, start, end);
    this.texts[place] = text;
    return text;
  }
}
