// Sends the operations of one attempt to the target, in numbered chunks. A few are in flight. The target takes them only in their order, so after
// a refusal or a silence, all that it has not confirmed are sent again.
import type { ByteString } from "../../../base/primitives/index";
import { putsOf, sealed } from "./chunk";
import type { Chunk } from "./chunk";
import type { Rows } from "./key-rows";

const CHUNKS_IN_FLIGHT = 4;

export interface ChunkSenderOptions {
  readonly chunkBytes: number;
  /** Resolves with the number of chunks that the target has committed, or with null. */
  readonly transmit: (number: number, chunk: Chunk) => Promise<number | null>;
  /** Both throw once the attempt is over. */
  readonly beforeRetry: () => Promise<void>;
  readonly check: () => void;
}

export class ChunkSender {
  /** The number of chunks so far. */
  chunks = 0;
  bytes = 0;
  /** The next chunk: encoded operations, their number and their size. */
  private open: Buffer[] = [];
  private openCount = 0;
  private openBytes = 0;
  private readonly unconfirmed: {
    readonly number: number;
    readonly chunk: Chunk;
    answer: Promise<number | null>;
  }[] = [];

  constructor(private readonly options: ChunkSenderOptions) {}

  async add(operations: readonly ByteString[]): Promise<void> {
    for (const operation of operations) {
      if (this.append(Buffer.from(operation, "latin1"), 1)) await this.send();
    }
  }

  /** A page is not divided. */
  async addPage(page: Rows): Promise<void> {
    if (page.keys.length > 0 && this.append(putsOf(page), page.keys.length)) await this.send();
  }

  /** Returns whether the next chunk is full. */
  private append(operations: Buffer, count: number): boolean {
    this.open.push(operations);
    this.openCount += count;
    this.openBytes += operations.length;
    return this.openBytes >= this.options.chunkBytes;
  }

  /** Resolves when the target has committed everything. */
  async flush(): Promise<void> {
    if (this.open.length > 0) await this.send();
    await this.confirmAllBut(0);
  }

  /** The same, but with a chunk even if it is empty. That proves that the target can commit at present. */
  async probe(): Promise<void> {
    await this.send();
    await this.confirmAllBut(0);
  }

  private async send(): Promise<void> {
    await this.confirmAllBut(CHUNKS_IN_FLIGHT - 1);
    const chunk = sealed(this.open.length === 1 ? this.open[0]! : Buffer.concat(this.open), this.openCount);
    this.bytes += this.openBytes;
    this.open = [];
    this.openCount = 0;
    this.openBytes = 0;
    const number = this.chunks++;
    this.unconfirmed.push({ number, chunk, answer: this.options.transmit(number, chunk) });
  }

  private async confirmAllBut(count: number): Promise<void> {
    const { unconfirmed, options } = this;
    options.check();
    while (unconfirmed.length > count) {
      const oldest = unconfirmed[0]!;
      const committed = await oldest.answer;
      options.check();
      if (committed !== null && committed > oldest.number) {
        unconfirmed.splice(0, committed - oldest.number);
        continue;
      }
      await options.beforeRetry();
      for (const each of unconfirmed) each.answer = options.transmit(each.number, each.chunk);
    }
  }
}
