// An archive's store in memory. `arrives` decides when each request takes effect, and whether it fails.
import { createHash } from "node:crypto";
import type { Listed, ObjectStore, Versioned } from "../../../src/storage/archive-files/stores/object-store";

/** Small pages and pieces make readers cross their borders. */
const PAGE_NAMES = 5;
const PIECE_BYTES = 1000;

export class MemoryObjects implements ObjectStore {
  constructor(
    readonly objects = new Map<string, Buffer>(),
    private readonly arrives: (request: "put" | "get" | "delete") => Promise<void> = () => Promise.resolve(),
    private readonly pageNames = PAGE_NAMES,
    private readonly cold: ReadonlySet<string> = new Set(),
  ) {}

  async put(name: string, content: Iterable<Buffer> | AsyncIterable<Buffer>): Promise<void> {
    const parts: Buffer[] = [];
    for await (const part of content) parts.push(part);
    await this.arrives("put");
    this.objects.set(name, Buffer.concat(parts));
    // The answer can be lost, too.
    await this.arrives("put");
  }

  async replace(name: string, bytes: Buffer, version: string | undefined): Promise<boolean> {
    await this.arrives("put");
    const isExpected = this.versioned(name)?.version === version;
    if (isExpected) this.objects.set(name, bytes);
    await this.arrives("put");
    return isExpected;
  }

  async getVersioned(name: string): Promise<Versioned | undefined> {
    await this.arrives("get");
    return this.versioned(name);
  }

  wasEmptiedSince(): Promise<boolean> {
    return Promise.resolve(true);
  }

  async get(name: string): Promise<AsyncIterable<Buffer> | undefined> {
    await this.arrives("get");
    const bytes = this.objects.get(name);
    return bytes && piecesOf(bytes);
  }

  async *list(folder: string, after: string): AsyncGenerator<string> {
    for await (const { name } of this.listTree(`${folder}/`, `${folder}/${after}`))
      yield name.slice(folder.length + 1);
  }

  async *listTree(prefix: string, after = ""): AsyncGenerator<Listed> {
    // A listing of all shards is long.
    const pageNames = this.pageNames * (after === "" ? 10 : 1);
    for (let last: string | undefined = after; last !== undefined;) {
      await this.arrives("get");
      const from: string = last;
      const page = [...this.objects.keys()]
        .filter((name) => name.startsWith(prefix) && name > from)
        .sort()
        .slice(0, pageNames);
      yield* page.map((name) => ({ name, isCold: this.cold.has(name) }));
      last = page.at(pageNames - 1);
    }
  }

  async delete(name: string): Promise<void> {
    await this.arrives("delete");
    this.objects.delete(name);
  }

  close(): void {
    // It has no connections.
  }

  private versioned(name: string): Versioned | undefined {
    const bytes = this.objects.get(name);
    return bytes && { bytes, version: createHash("md5").update(bytes).digest("hex") };
  }
}

async function* piecesOf(bytes: Buffer): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += PIECE_BYTES)
    yield await Promise.resolve(bytes.subarray(at, at + PIECE_BYTES));
}
