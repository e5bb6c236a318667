// The unpacked bytes of a file, in pieces. Bytes can be put back, so that one reader goes on where another has ended.
import type { Pieces } from "../dump-reading";
import { unpacked } from "./unpacking";

export class FilePieces {
  private readonly source: AsyncGenerator<Buffer, void, void>;
  private returned: Buffer[] = [];

  constructor({ path, name }: { readonly path: string; readonly name: string }) {
    this.source = unpacked(path, name);
  }

  readonly next: Pieces = async (wantedBytes) => {
    const parts = this.returned;
    this.returned = [];
    for (let bytes = parts.reduce((sum, { length }) => sum + length, 0); bytes <= wantedBytes;) {
      const { done, value } = await this.source.next();
      if (done === true) break;
      bytes += value.length;
      parts.push(value);
    }
    return parts.length > 1 ? Buffer.concat(parts) : parts[0];
  };

  putBack(bytes: Buffer): void {
    if (bytes.length > 0) this.returned.unshift(bytes);
  }

  /** The next bytes, which stay unread. There are at least `count`, unless the file ends. */
  async peek(count: number): Promise<Buffer> {
    const bytes = (await this.next(count)) ?? Buffer.alloc(0);
    this.putBack(bytes);
    return bytes;
  }

  async close(): Promise<void> {
    await this.source.return();
  }
}
