// An archive's store in memory. `arrives` decides when each request takes effect, and whether it fails.
import type { ObjectStore } from "../../../src/archive/stores/object-store";

/** Small pages and pieces make readers cross their borders. */
const PAGE_NAMES = 5;
const PIECE_BYTES = 1000;

export class MemoryObjects implements ObjectStore {
  constructor(
    readonly objects = new Map<string, Buffer>(),
    private readonly arrives: () => Promise<void> = () => Promise.resolve(),
  ) {}

  async put(name: string, content: Iterable<Buffer> | AsyncIterable<Buffer>): Promise<void> {
    const parts: Buffer[] = [];
    for await (const part of content) parts.push(part);
    await this.arrives();
    this.objects.set(name, Buffer.concat(parts));
    // The answer can be lost, too.
    await this.arrives();
  }

  async get(name: string): Promise<AsyncIterable<Buffer> | undefined> {
    await this.arrives();
    const bytes = this.objects.get(name);
    return bytes && piecesOf(bytes);
  }

  async *list(folder: string, after: string): AsyncGenerator<string> {
    for (let last: string | undefined = after; last !== undefined;) {
      await this.arrives();
      const from: string = last;
      const names = [...this.objects.keys()].flatMap((name) =>
        name.startsWith(`${folder}/`) ? name.slice(folder.length + 1) : [],
      );
      const page = names
        .filter((name) => name > from)
        .sort()
        .slice(0, PAGE_NAMES);
      yield* page;
      last = page.at(PAGE_NAMES - 1);
    }
  }

  async delete(name: string): Promise<void> {
    await this.arrives();
    this.objects.delete(name);
  }

  close(): void {
    // It has no connections.
  }
}

async function* piecesOf(bytes: Buffer): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += PIECE_BYTES)
    yield await Promise.resolve(bytes.subarray(at, at + PIECE_BYTES));
}
