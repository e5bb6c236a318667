// An archive in a folder. In a cluster of several machines, all must have mounted it at the same path.
import { createHash, randomUUID } from "node:crypto";
import { link, mkdir, open, readFile, readdir, rename, rm, stat } from "node:fs/promises";
import type { FileHandle } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { CANNOT_SYNC_FOLDER } from "../../../base/config/index";
import type { FileCall } from "./file-calls";
import type { Listed, ObjectStore, Versioned } from "./object-store";

type Content = Iterable<Buffer> | AsyncIterable<Buffer>;

/** Most files are small. */
const FIRST_READ_BYTES = 16 * 1024;
const READ_BYTES = 1024 * 1024;
/** One sync of a whole base would delay the syncs of the log, if they share a disk. */
const SYNC_EVERY_BYTES = 4 * 1024 * 1024;
const NO_LINKS = ["EPERM", "ENOTSUP", "ENOSYS"];

export class FolderStore implements ObjectStore {
  constructor(
    private readonly root: string,
    private readonly call: FileCall,
  ) {}

  /** It never makes the root, which may be missing because its file system is not mounted. */
  async put(name: string, content: Content): Promise<void> {
    const path = join(this.root, name);
    await this.makeFolder(join(this.root, dirname(name)), join(this.root, "."));
    await this.withPartial(path, content, (partial) => this.call(() => rename(partial, path)));
    await this.syncFolder(dirname(path));
  }

  async get(name: string): Promise<AsyncIterable<Buffer> | undefined> {
    const file = await this.call(() => open(join(this.root, name)).catch(unlessMissing));
    return file && this.piecesOf(file);
  }

  async getVersioned(name: string): Promise<Versioned | undefined> {
    const bytes = await this.call(() => readFile(join(this.root, name)).catch(unlessMissing));
    return bytes && { bytes, version: createHash("sha256").update(bytes).digest("hex") };
  }

  /**
   * A compare-and-swap without a lock, which a dead writer would keep. Each writer makes its partial file, deletes those of the others,
   * compares, and renames. Of two writers, the later one either sees the earlier one's content, or has deleted its partial file. Both may
   * lose. A new file is linked instead, so that one writer wins.
   */
  async replace(name: string, bytes: Buffer, version: string | undefined): Promise<boolean> {
    const path = join(this.root, name);
    if (version === undefined) await this.makeFolder(this.root);
    const isReplaced = await this.withPartial(path, [bytes], async (partial) => {
      const isLinked = version === undefined ? await this.linkIfAbsent(partial, path) : undefined;
      if (isLinked !== undefined) return isLinked;
      for await (const other of this.list("", "")) {
        if (other.startsWith(`${name}.`) && other.endsWith(".partial") && other !== basename(partial))
          await this.delete(other);
      }
      if ((await this.getVersioned(name))?.version !== version) return false;
      return (await this.call(() => rename(partial, path).then(() => true, unlessMissing))) ?? false;
    });
    await this.syncFolder(this.root);
    return isReplaced;
  }

  async *list(folder: string, after: string): AsyncGenerator<string> {
    const names = await this.call(() => readdir(join(this.root, folder)).catch(unlessMissing));
    yield* names?.filter((name) => name > after).sort() ?? [];
  }

  async *listTree(prefix: string, folder = ""): AsyncGenerator<Listed> {
    const path = join(this.root, folder);
    const entries = await this.call(() => readdir(path, { withFileTypes: true }).catch(unlessMissing));
    for (const entry of entries?.sort((one, other) => (one.name < other.name ? -1 : 1)) ?? []) {
      const name = join(folder, entry.name);
      if (!name.startsWith(prefix)) continue;
      const isLinked = entry.isSymbolicLink();
      const found = isLinked
        ? await this.call(() => stat(join(this.root, name)).catch(unlessMissing))
        : entry;
      if (found?.isDirectory() === true) yield* this.listTree(prefix, name);
      else if (found !== undefined) yield { name, isCold: false };
    }
  }

  delete(name: string): Promise<void> {
    return this.call(() => rm(join(this.root, name), { force: true }));
  }

  /** A mount point without its file system has not changed since before it was mounted. */
  async wasEmptiedSince(ms: number): Promise<boolean> {
    const folder = await this.call(() => stat(this.root).catch(unlessMissing));
    return folder !== undefined && folder.mtimeMs >= ms;
  }

  close(): void {
    // Calls of the file system cannot be ended.
  }

  /**
   * Makes a folder and its parents below `top`, and syncs their names. Node's recursive `mkdir` would never end in a file
   * system that refuses new names as missing, such as /proc.
   */
  private async makeFolder(path: string, top?: string): Promise<void> {
    if (path === top || (await this.call(() => stat(path).catch(unlessMissing))) !== undefined) return;
    await this.makeFolder(dirname(path), top);
    await this.call(() => mkdir(path, 0o700).catch(unless("EEXIST")));
    await this.syncFolder(dirname(path));
  }

  /** Writes and syncs a file beside `path`. It is deleted unless `publish` renames it. */
  private async withPartial<T>(
    path: string,
    content: Content,
    publish: (partial: string) => Promise<T>,
  ): Promise<T> {
    const partial = `${path}.${randomUUID()}.partial`;
    const file = await this.call(() => open(partial, "wx", 0o600));
    try {
      try {
        let unsyncedBytes = 0;
        for await (const bytes of content) {
          await this.call(() => file.appendFile(bytes));
          unsyncedBytes += bytes.length;
          if (unsyncedBytes < SYNC_EVERY_BYTES) continue;
          await this.call(() => file.datasync());
          unsyncedBytes = 0;
        }
        await this.call(() => file.sync());
      } finally {
        await this.call(() => file.close());
      }
      return await publish(partial);
    } finally {
      await this.call(() => rm(partial, { force: true }));
    }
  }

  /** undefined if the file system has no hard links. */
  private linkIfAbsent(partial: string, path: string): Promise<boolean | undefined> {
    return this.call(() => link(partial, path)).then(
      () => true,
      (error: unknown) => {
        unless("EEXIST", "ENOENT", ...NO_LINKS)(error);
        return NO_LINKS.includes((error as NodeJS.ErrnoException).code ?? "") ? undefined : false;
      },
    );
  }

  private async *piecesOf(file: FileHandle): AsyncGenerator<Buffer> {
    try {
      for (let length = FIRST_READ_BYTES; ; length = READ_BYTES) {
        const { buffer, bytesRead } = await this.call(() => file.read(Buffer.allocUnsafe(length)));
        if (bytesRead === 0) return;
        yield buffer.subarray(0, bytesRead);
      }
    } finally {
      await this.call(() => file.close());
    }
  }

  private syncFolder(folder: string): Promise<void> {
    return this.call(async () => {
      const handle = await open(folder);
      await handle.sync().finally(() => handle.close());
    }).catch(unless(...CANNOT_SYNC_FOLDER));
  }
}

function unless(...codes: readonly string[]): (error: unknown) => undefined {
  return (error) => {
    if (!codes.includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  };
}

const unlessMissing = unless("ENOENT");
