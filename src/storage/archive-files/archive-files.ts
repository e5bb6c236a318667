// The files of an archive. Each is a series of frames that are checked, and encrypted if there is a key. README.md has the format.
//
// AES-GCM does both jobs. Without a key, it only authenticates the frames, which is the fastest strong checksum that Node has.
import { createCipheriv, createDecipheriv, createHmac } from "node:crypto";
import { BasaltError, Layout, errorText } from "../../base/primitives/index";
import type { Listed, ObjectStore } from "./stores/object-store";

export interface Encryption {
  readonly key: Buffer;
  readonly randomBytes: (length: number) => Buffer;
}

export interface VersionedFile {
  readonly version: string;
  readonly content: () => Promise<Buffer>;
}

export interface Wait {
  readonly text: string;
}

export class DamagedFile extends BasaltError {
  constructor(
    readonly file: string,
    message: string,
  ) {
    super("ARCHIVE_DAMAGED", message);
  }
}

type Frames = Iterable<Buffer> | AsyncIterable<Buffer>;

const MAGIC = "BASALTAR";
const FORMAT = 1;
const KEY_ID_BYTES = 8;
const SALT_BYTES = 16;
const HEAD = Layout.of({
  magic: Layout.bytes(MAGIC.length),
  format: Layout.u8,
  keyId: Layout.bytes(KEY_ID_BYTES),
  salt: Layout.bytes(SALT_BYTES),
});
const HEAD_BYTES = MAGIC.length + 1 + KEY_ID_BYTES + SALT_BYTES;
const NO_KEY_ID = "\0".repeat(KEY_ID_BYTES);
const NO_SALT = "\0".repeat(SALT_BYTES);
const LENGTH_BYTES = 4;
const TAG_BYTES = 16;
/** More than the largest log entry. A damaged length must not take all memory. */
const MAX_FRAME_BYTES = 32 * 1024 * 1024;
/** It ends a file, so a file that is cut between two frames is noticed. */
const LAST_FRAME = Buffer.alloc(0);
const CIPHER = "aes-256-gcm";
/** A page of S3's listings. */
const NAMES_PER_WAIT = 1000;

/** Failures of the store are BasaltErrors ARCHIVE_STORE. Reading can also fail with ARCHIVE_MISSING, ARCHIVE_DAMAGED and ARCHIVE_KEY. */
export class ArchiveFiles {
  /** Is called whenever the store has answered, also with one piece of a file. */
  onAnswer: () => void = () => undefined;
  private readonly keyId: string;
  /** Oldest first. */
  private readonly waits = new Set<Wait>();

  /** `target` names the archive in errors. */
  constructor(
    private readonly store: ObjectStore,
    readonly target: string,
    private readonly encryption?: Encryption,
  ) {
    this.keyId = encryption === undefined ? NO_KEY_ID : this.keyOf("id").toString("latin1", 0, KEY_ID_BYTES);
  }

  /** The request that has waited longest for the store, as the start of a sentence. The same request gives the same object. */
  get oldestWait(): Wait | undefined {
    const [oldest] = this.waits;
    return oldest;
  }

  /** As `ObjectStore.warnings`. */
  get warnings(): readonly string[] {
    return this.store.warnings ?? [];
  }

  /** As `ObjectStore.sentBytes`. */
  get sentBytes(): number {
    return this.store.sentBytes ?? 0;
  }

  /** No frame may be empty. `bytes` is their approximate size. */
  async write(name: string, frames: Frames, bytes: number): Promise<void> {
    let wait = this.beginWait("written", name);
    const watched = async function* (this: ArchiveFiles): AsyncGenerator<Buffer> {
      for await (const piece of this.sealed(name, frames)) {
        // A store that takes more bytes has answered.
        if (this.waits.delete(wait)) wait = this.beginWait("written", name);
        yield piece;
      }
    };
    await this.store
      .put(name, watched.call(this), bytes)
      .catch(this.failure("written", name))
      .finally(() => this.waits.delete(wait));
  }

  /** A frame is handed out only after its check. */
  async *read(name: string): AsyncGenerator<Buffer, void, void> {
    const pieces = await this.request("read", name, this.store.get(name));
    if (pieces === undefined) throw this.missing(name);
    yield* this.framesOf(name, pieces[Symbol.asyncIterator]());
  }

  /** A file of one frame. Its version is known even if `content` then fails. undefined if there is no such file. */
  async readVersioned(name: string): Promise<VersionedFile | undefined> {
    const found = await this.request("read", name, this.store.getVersioned(name));
    if (found === undefined) return undefined;
    const content = async (): Promise<Buffer> => {
      const frames: Buffer[] = [];
      for await (const frame of this.framesOf(name, [found.bytes].values())) frames.push(frame);
      return Buffer.concat(frames);
    };
    return { version: found.version, content };
  }

  /** As `ObjectStore.replace`, for a file of one frame. */
  async replace(name: string, content: Buffer, version: string | undefined): Promise<boolean> {
    const pieces: Buffer[] = [];
    for await (const piece of this.sealed(name, [content])) pieces.push(piece);
    return this.request("written", name, this.store.replace(name, Buffer.concat(pieces), version));
  }

  /** As `ObjectStore.list`. */
  list(folder: string, after = ""): AsyncGenerator<string, void, void> {
    return this.listing(folder, this.store.list(folder, after));
  }

  /** As `ObjectStore.listTree`. */
  listTree(prefix: string): AsyncGenerator<Listed, void, void> {
    return this.listing("", this.store.listTree(prefix));
  }

  delete(name: string): Promise<void> {
    return this.request("deleted", name, this.store.delete(name));
  }

  /** As `ObjectStore.wasEmptiedSince`. */
  wasEmptiedSince(ms: number): Promise<boolean> {
    return this.request("read", "", this.store.wasEmptiedSince(ms));
  }

  close(): void {
    this.store.close();
  }

  pathOf(name: string): string {
    return `${this.target.replace(/\/+$/, "")}/${name}`;
  }

  missing(name: string): BasaltError {
    return new BasaltError("ARCHIVE_MISSING", `${this.pathOf(name)} is missing.`);
  }

  damaged(name: string, problem: string): BasaltError {
    return new DamagedFile(name, `${this.pathOf(name)} is damaged: ${problem}.`);
  }

  private async *listing<T>(
    folder: string,
    all: AsyncIterable<T> | Iterable<T>,
  ): AsyncGenerator<T, void, void> {
    let wait = this.beginWait("listed", folder);
    try {
      let count = 0;
      for await (const each of all) {
        if (count++ % NAMES_PER_WAIT === 0 && this.waits.delete(wait)) {
          wait = this.beginWait("listed", folder);
          this.onAnswer();
        }
        yield each;
      }
    } catch (error) {
      this.failure("listed", folder)(error);
    } finally {
      this.waits.delete(wait);
    }
  }

  private async *framesOf(
    name: string,
    pieces: AsyncIterator<Buffer, unknown> | Iterator<Buffer, unknown>,
  ): AsyncGenerator<Buffer, void, void> {
    let rest: Buffer = Buffer.alloc(0);
    const take = async (length: number): Promise<Buffer> => {
      const parts = [rest];
      for (let bytes = rest.length; bytes < length; bytes += parts.at(-1)!.length) {
        const piece = await this.request("read", name, Promise.resolve(pieces.next()));
        if (piece.done === true) throw this.damaged(name, "it ends too early");
        parts.push(piece.value);
      }
      const all = parts.length === 1 ? rest : Buffer.concat(parts);
      rest = all.subarray(length);
      return all.subarray(0, length);
    };
    try {
      const key = this.keyOfHead(name, await take(HEAD_BYTES));
      for (let number = 0; ; number++) {
        const length = (await take(LENGTH_BYTES)).readUInt32BE();
        const frame =
          length > MAX_FRAME_BYTES ? undefined : this.opened(key, number, await take(length + TAG_BYTES));
        if (frame === undefined) throw this.damaged(name, "a checksum is wrong");
        if (length === 0) return;
        yield frame;
      }
    } finally {
      await pieces.return?.();
    }
  }

  private async *sealed(name: string, frames: Frames): AsyncGenerator<Buffer> {
    const salt = this.encryption?.randomBytes(SALT_BYTES).toString("latin1") ?? NO_SALT;
    yield HEAD.toMessage({ magic: MAGIC, format: FORMAT, keyId: this.keyId, salt });
    const key = this.keyOf(salt + name);
    let number = 0;
    for await (const frame of frames) yield* this.sealedFrame(key, number++, frame);
    yield Buffer.concat(this.sealedFrame(key, number, LAST_FRAME));
  }

  private sealedFrame(key: Buffer, number: number, frame: Buffer): readonly Buffer[] {
    const cipher = createCipheriv(CIPHER, key, nonceOf(number));
    if (this.encryption === undefined) cipher.setAAD(frame);
    const content = this.encryption === undefined ? frame : cipher.update(frame);
    cipher.final();
    return [Layout.u32.toMessage(frame.length), content, cipher.getAuthTag()];
  }

  /** undefined if the tag does not fit. */
  private opened(key: Buffer, number: number, sealed: Buffer): Buffer | undefined {
    const content = sealed.subarray(0, -TAG_BYTES);
    const decipher = createDecipheriv(CIPHER, key, nonceOf(number)).setAuthTag(sealed.subarray(-TAG_BYTES));
    if (this.encryption === undefined) decipher.setAAD(content);
    const frame = this.encryption === undefined ? content : decipher.update(content);
    try {
      decipher.final();
      return frame;
    } catch {
      return undefined;
    }
  }

  private keyOfHead(name: string, bytes: Buffer): Buffer {
    const { magic, format, keyId, salt } = HEAD.ofMessage(bytes)!;
    if (magic !== MAGIC) throw this.damaged(name, "it is no file of an archive");
    if (format !== FORMAT)
      throw this.damaged(name, `it has format ${format}, which may be from a later release`);
    if (keyId === this.keyId) return this.keyOf(salt + name);
    const problem =
      this.encryption === undefined
        ? "is encrypted. Give its key with --key-file"
        : keyId === NO_KEY_ID
          ? "is not encrypted. Leave out --key-file"
          : "was encrypted with another key";
    throw new BasaltError("ARCHIVE_KEY", `${this.pathOf(name)} ${problem}.`);
  }

  /** The name is part of a file's key, so no file can stand in for another. */
  private keyOf(purpose: string): Buffer {
    return createHmac("sha256", this.encryption?.key ?? "")
      .update(purpose, "latin1")
      .digest();
  }

  private request<T>(verb: string, name: string, answer: Promise<T>): Promise<T> {
    const wait = this.beginWait(verb, name);
    const heard = (value: T): T => {
      this.onAnswer();
      return value;
    };
    return answer.then(heard, this.failure(verb, name)).finally(() => this.waits.delete(wait));
  }

  private beginWait(verb: string, name: string): Wait {
    const wait = { text: `${this.pathOf(name)} cannot be ${verb}` };
    this.waits.add(wait);
    return wait;
  }

  private failure(verb: string, name: string): (cause: unknown) => never {
    return (cause) => {
      // The source of the frames has failed, not the store.
      if (cause instanceof BasaltError) throw cause;
      const { code, name: kind } = cause as NodeJS.ErrnoException;
      const reason = errorText(cause).replace(/\.$/, "") || (code ?? kind);
      throw new BasaltError("ARCHIVE_STORE", `${this.pathOf(name)} cannot be ${verb}: ${reason}.`, { cause });
    };
  }
}

function nonceOf(frame: number): Buffer {
  return Layout.u64.format(0, 0, 0, 0).toMessage(frame);
}
