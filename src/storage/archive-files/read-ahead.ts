// Reads files in their order, and opens the following ones meanwhile. A request to S3 takes tens of milliseconds, and most segments are small.
import type { ShardFile } from "./file-names";

const MAX_FILES = 48;
/** A file that is opened holds its first frame, and the buffers of its connection. */
const MAX_BYTES = 16 * 1024 * 1024;
const BYTES_OF_LARGE_FILE = 2 * 1024 * 1024;

/**
 * The content of each file can be read until the next file is asked for. It throws the errors of that file. Readers that run side by side
 * divide the memory by `maxBytes`, and with it the connections.
 */
export async function* readAhead<T>(
  all: readonly ShardFile[],
  read: (file: ShardFile) => AsyncGenerator<T, void, void>,
  maxBytes = MAX_BYTES,
): AsyncGenerator<readonly [ShardFile, AsyncIterable<T>], void, void> {
  const opened: OpenFile<T>[] = [];
  const maxFiles = (MAX_FILES * maxBytes) / MAX_BYTES;
  try {
    for (let next = 0; next < all.length || opened.length > 0; await opened.shift()!.close()) {
      const hasRoom = (): boolean =>
        opened.length < maxFiles && opened.reduce((sum, each) => sum + each.heldBytes, 0) < maxBytes;
      for (; next < all.length && hasRoom(); next++) opened.push(new OpenFile(all[next]!, read(all[next]!)));
      yield [opened[0]!.file, opened[0]!];
    }
  } finally {
    // A request that hangs must not hold up a reader that has its answer.
    for (const each of opened) void each.close();
  }
}

class OpenFile<T> implements AsyncIterable<T> {
  readonly heldBytes: number;
  private readonly first: Promise<IteratorResult<T, void>>;

  constructor(
    readonly file: ShardFile,
    private readonly parts: AsyncGenerator<T, void, void>,
  ) {
    this.heldBytes = Math.min(file.link?.bytes ?? 0, BYTES_OF_LARGE_FILE);
    this.first = parts.next();
    // The reader meets the error when it comes to this file.
    this.first.catch(() => undefined);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T> {
    const first = await this.first;
    if (first.done === true) return;
    yield first.value;
    yield* this.parts;
  }

  /** The file is read or not needed, so a failure to close it loses nothing. */
  close(): Promise<unknown> {
    return this.parts.return().catch(() => undefined);
  }
}
