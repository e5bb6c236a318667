// Computes a digest for DEBUG DIGEST. Parts whose order does not matter are combined by exclusive or.
import { createHash } from "node:crypto";
import { bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { u32String } from "../../../../storage/engine/index";

export const DIGEST_BYTES = 20;

export class Digest {
  private readonly hash = createHash("sha1");
  private unordered: Buffer | undefined;

  addBytes(bytes: ByteString): this {
    this.hash.update(bytesOf(bytes));
    return this;
  }

  /** Adds texts with their lengths. Otherwise "ab" and "c" would give the same digest as "a" and "bc". */
  addInOrder(...texts: readonly ByteString[]): this {
    for (const text of texts) this.addBytes(u32String(text.length)).addBytes(text);
    return this;
  }

  /** Adds the texts of one element, whose place among the others does not matter. */
  addUnordered(...texts: readonly ByteString[]): void {
    this.unordered ??= Buffer.alloc(DIGEST_BYTES);
    combine(this.unordered, new Digest().addInOrder(...texts).finish());
  }

  finish(): Buffer {
    return (this.unordered === undefined ? this.hash : this.hash.update(this.unordered)).digest();
  }
}

export function combine(sum: Buffer, digest: Buffer): void {
  for (let i = 0; i < DIGEST_BYTES; i++) sum[i]! ^= digest[i]!;
}
