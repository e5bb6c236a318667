// An archive in a folder. In a cluster of several machines, all must have mounted it at the same path.
import { randomUUID } from "node:crypto";
import { mkdir, open, readdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { CANNOT_SYNC_FOLDER } from "../../config/index";
import type { ObjectStore } from "./object-store";

const READ_BYTES = 1024 * 1024;
/** Node has four threads for files and for signatures. A file system that hangs must not take all of them. */
const PARALLEL_CALLS = 2;

export class FolderStore implements ObjectStore {
  private running = 0;
  private readonly waiting: (() => void)[] = [];

  constructor(private readonly root: string) {}

  async put(name: string, content: Iterable<Buffer> | AsyncIterable<Buffer>): Promise<void> {
    const path = join(this.root, name);
    const partial = `${path}.${randomUUID()}.partial`;
    await this.makeFolder(dirname(path));
    const file = await this.call(() => open(partial, "wx", 0o600));
    try {
      for await (const bytes of content) await this.call(() => file.appendFile(bytes));
      await this.call(() => file.sync());
      await this.call(() => rename(partial, path));
    } catch (error) {
      await this.call(() => rm(partial, { force: true }));
      throw error;
    } finally {
      await this.call(() => file.close());
    }
    await this.syncFolder(dirname(path));
  }

  async get(name: string): Promise<AsyncIterable<Buffer> | undefined> {
    const file = await this.call(() => open(join(this.root, name)).catch(unlessMissing));
    return file?.createReadStream({ highWaterMark: READ_BYTES });
  }

  async *list(folder: string, after: string): AsyncGenerator<string> {
    const names = await this.call(() => readdir(join(this.root, folder)).catch(unlessMissing));
    yield* names?.filter((name) => name > after).sort() ?? [];
  }

  delete(name: string): Promise<void> {
    return this.call(() => rm(join(this.root, name), { force: true }));
  }

  close(): void {
    // Calls of the file system cannot be ended.
  }

  /** The name of each new folder is part of its parent. */
  private async makeFolder(folder: string): Promise<void> {
    const outermost = await this.call(() => mkdir(folder, { recursive: true, mode: 0o700 }));
    if (outermost === undefined) return;
    for (let each = folder; each !== dirname(outermost); each = dirname(each))
      await this.syncFolder(dirname(each));
  }

  private syncFolder(folder: string): Promise<void> {
    return this.call(async () => {
      const handle = await open(folder);
      await handle.sync().finally(() => handle.close());
    }).catch((error: unknown) => {
      if (!CANNOT_SYNC_FOLDER.includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    });
  }

  private async call<T>(run: () => Promise<T>): Promise<T> {
    if (this.running < PARALLEL_CALLS) this.running++;
    else await new Promise<void>((resume) => this.waiting.push(resume));
    try {
      return await run();
    } finally {
      const next = this.waiting.shift();
      if (next === undefined) this.running--;
      next?.();
    }
  }
}

function unlessMissing(error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
}
