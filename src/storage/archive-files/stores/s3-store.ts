// An archive in S3, or in a server that speaks its API.
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
} from "@aws-sdk/client-s3";
import type {
  GetObjectCommandInput,
  GetObjectCommandOutput,
  ListObjectsV2CommandInput,
  S3Client,
} from "@aws-sdk/client-s3";
import { withoutConditions } from "./object-store";
import type { Listed, ObjectStore, Versioned } from "./object-store";
import { s3Client, statusOf } from "./s3-client";
import { OldVersions } from "./s3-versions";

type Condition = "If-Match" | "If-None-Match";

const PART_BYTES = 8 * 1024 * 1024;
/** S3 allows 10,000. */
const MAX_PARTS = 9000;
/** A download or listing that breaks is tried again after these pauses. They come on top of the client's own quick tries. */
const PAUSES_MS = [0, 200, 1000, 2000, 4000, 8000, 15_000];
/** R2 and Google take one write a second for each name. A write that is throttled is tried again after these pauses. */
const THROTTLED_PAUSES_MS = [1000, 1000, 2000];
const THROTTLED = [429, 503];
/** These classes need RestoreObject before a read. */
const COLD_CLASSES = ["GLACIER", "DEEP_ARCHIVE"];
const NOT_FOUND = 404;
/** With another conditional write. */
const CONFLICT = 409;
const PRECONDITION_FAILED = 412;
const NOT_IMPLEMENTED = 501;

export class S3Store implements ObjectStore {
  sentBytes = 0;
  private readonly client: S3Client;
  private readonly Bucket: string;
  /** Empty, or it ends with a slash. */
  private readonly prefix: string;
  private readonly closing = new AbortController();
  /** Until then, a failure is more likely a wrong address than a passing fault. */
  private hasAnswered = false;
  private readonly oldVersions: OldVersions;
  /** What the server has shown of each condition. One that has worked is never given up. */
  private readonly conditions = new Map<Condition, "works" | "refused">();
  /** Ceph and DigitalOcean put an ETag in quotes, but accept it in If-Match only without them. */
  private stripsQuotes = false;
  private hasSeenColdClass = false;

  /** `target` is s3://BUCKET/PREFIX. `endpoint` is empty for AWS. */
  constructor(target: string, endpoint: string) {
    const [bucket = "", ...folders] = target.slice("s3://".length).split("/");
    this.Bucket = bucket;
    this.prefix = folders.map((folder) => (folder === "" ? "" : `${folder}/`)).join("");
    this.client = s3Client(endpoint, (bytes) => {
      this.sentBytes += bytes;
    });
    this.oldVersions = new OldVersions(this.client, bucket);
  }

  get warnings(): readonly string[] {
    const refused = [...this.conditions].flatMap(([name, state]) => (state === "refused" ? name : []));
    const { warning } = this.oldVersions;
    return [
      ...(refused.length === 0 ? [] : [withoutConditions(refused)]),
      ...(warning === "" ? [] : [warning]),
    ];
  }

  async put(name: string, content: Iterable<Buffer> | AsyncIterable<Buffer>, bytes: number): Promise<void> {
    const params = { ...this.objectOf(name), Body: Readable.from(content, { objectMode: false }) };
    if (bytes < PART_BYTES) {
      const request = { ...params, Body: await buffer(params.Body) };
      return this.write(name, () => this.client.send(new PutObjectCommand(request)));
    }
    const { Upload } = await import("@aws-sdk/lib-storage");
    const partSize = Math.max(PART_BYTES, Math.ceil(bytes / MAX_PARTS));
    await new Upload({ client: this.client, params, partSize }).done();
  }

  async get(name: string): Promise<AsyncIterable<Buffer> | undefined> {
    const first = await this.persistently(() => this.open(this.objectOf(name)));
    return first && this.piecesOf(name, first);
  }

  async getVersioned(name: string): Promise<Versioned | undefined> {
    const found = await this.open(this.objectOf(name));
    return found && { bytes: await buffer(found.Body as Readable), version: found.ETag ?? "" };
  }

  async replace(name: string, bytes: Buffer, version: string | undefined): Promise<boolean> {
    const header = version === undefined ? "If-None-Match" : "If-Match";
    const request = { ...this.objectOf(name), Body: bytes };
    const put = (condition: object): Promise<void> =>
      this.write(name, () => this.client.send(new PutObjectCommand({ ...request, ...condition })));
    const hasWorked = this.conditions.get(header) === "works";
    const forms = hasWorked ? [this.stripsQuotes] : header === "If-Match" ? [false, true] : [false];
    for (const stripsQuotes of this.conditions.get(header) === "refused" || version === "" ? [] : forms) {
      const IfMatch = stripsQuotes ? version?.replaceAll('"', "") : version;
      try {
        await put(IfMatch === undefined ? { IfNoneMatch: "*" } : { IfMatch });
        this.conditions.set(header, "works");
        this.stripsQuotes ||= stripsQuotes;
        return true;
      } catch (error) {
        const status = statusOf(error);
        if (isNoSuchKey(error) || status === CONFLICT) return false;
        if (status === NOT_IMPLEMENTED && !hasWorked) break;
        if (status !== PRECONDITION_FAILED) throw error;
        if (hasWorked || (await this.getVersioned(name))?.version !== version) return false;
      }
    }
    // This server knows no such condition, or refuses even one that holds. It cannot keep two writers apart, but it can keep an archive.
    this.conditions.set(header, "refused");
    await put({});
    return true;
  }

  async *list(folder: string, after: string): AsyncGenerator<string> {
    const Prefix = `${this.prefix}${folder}/`;
    for await (const { name } of this.listed({ Prefix, ...(after !== "" && { StartAfter: Prefix + after }) }))
      yield name.slice(folder.length + 1);
  }

  /** Not all servers know the header that asks for restored copies. So it is sent only to one that has cold classes. */
  listTree(prefix: string): AsyncIterable<Listed> {
    return this.listed({
      Prefix: this.prefix + prefix,
      ...(this.hasSeenColdClass && { OptionalObjectAttributes: ["RestoreStatus"] }),
    });
  }

  async delete(name: string): Promise<void> {
    try {
      await this.write(name, () => this.client.send(new DeleteObjectCommand(this.objectOf(name))));
    } catch (error) {
      // Google answers so for an object that is not there.
      if (statusOf(error) !== NOT_FOUND || (error as Error).name === "NoSuchBucket") throw error;
    }
  }

  /** A bucket that is gone gives errors instead of empty answers. */
  wasEmptiedSince(): Promise<boolean> {
    return Promise.resolve(true);
  }

  close(): void {
    this.closing.abort();
    this.client.destroy();
  }

  private async *listed(request: Omit<ListObjectsV2CommandInput, "Bucket">): AsyncGenerator<Listed> {
    let ContinuationToken: string | undefined;
    do {
      const command = new ListObjectsV2Command({ ...request, Bucket: this.Bucket, ContinuationToken });
      const page = await this.persistently(() => this.client.send(command));
      for (const { Key, StorageClass = "", RestoreStatus } of page.Contents ?? []) {
        const isCold = COLD_CLASSES.includes(StorageClass) && RestoreStatus?.IsRestoreInProgress !== false;
        this.hasSeenColdClass ||= isCold;
        if (Key !== undefined) yield { name: Key.slice(this.prefix.length), isCold };
      }
      ContinuationToken = page.NextContinuationToken;
    } while (ContinuationToken !== undefined && ContinuationToken !== "");
  }

  /** Only the names outside of folders are written again and again. */
  private async write(name: string, send: () => Promise<{ VersionId?: string | undefined }>): Promise<void> {
    for (let failures = 0; ; failures++) {
      try {
        await (name.includes("/") ? send() : this.oldVersions.write(this.prefix + name, send));
        return;
      } catch (error) {
        if (!THROTTLED.includes(statusOf(error) ?? 0) || failures === THROTTLED_PAUSES_MS.length) throw error;
        await sleep(THROTTLED_PAUSES_MS[failures], undefined, { signal: this.closing.signal });
      }
    }
  }

  private async open(request: GetObjectCommandInput): Promise<GetObjectCommandOutput | undefined> {
    const found = await this.client.send(new GetObjectCommand(request)).catch((error: unknown) => {
      if ((error as Error).name === "InvalidObjectState")
        throw new Error("it is in a cold storage class. Restore it in the store first", { cause: error });
      if (!isNoSuchKey(error)) throw error;
      return undefined;
    });
    this.hasAnswered = true;
    return found;
  }

  /** A download that breaks goes on from its offset. */
  private async *piecesOf(name: string, first: GetObjectCommandOutput): AsyncGenerator<Buffer> {
    let answer: GetObjectCommandOutput | undefined = first;
    let offset = 0;
    for (let failures = 0; answer !== undefined; failures++) {
      try {
        // A server may ignore the range.
        let skipped = answer.ContentRange === undefined ? 0 : offset;
        for await (const piece of answer.Body as AsyncIterable<Buffer>) {
          const fresh = piece.subarray(Math.max(0, offset - skipped));
          skipped += piece.length;
          offset += fresh.length;
          if (fresh.length > 0) failures = 0;
          yield fresh;
        }
        return;
      } catch (error) {
        await this.pauseAfter(error, failures);
      }
      const rest = { ...this.objectOf(name), Range: `bytes=${offset}-` };
      answer = await this.persistently(() => this.open(rest));
      if (answer === undefined || answer.ETag === first.ETag) continue;
      (answer.Body as Readable).destroy();
      throw new Error("it was replaced during its download");
    }
    throw new Error("it was deleted during its download");
  }

  private async persistently<T>(request: () => Promise<T>): Promise<T> {
    for (let failures = 0; ; failures++) {
      try {
        return await request();
      } catch (error) {
        await this.pauseAfter(error, failures);
      }
    }
  }

  /** Throws the error unless another try may help. */
  private async pauseAfter(error: unknown, failures: number): Promise<void> {
    const status = statusOf((error as Error).cause ?? error) ?? 0;
    const isRefusal = status >= 300 && status < 500 && status !== 408 && status !== 429;
    if (isRefusal || !this.hasAnswered || failures >= PAUSES_MS.length) throw error;
    await sleep(PAUSES_MS[failures], undefined, { signal: this.closing.signal });
  }

  private objectOf(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.Bucket, Key: this.prefix + name };
  }
}

function isNoSuchKey(error: unknown): boolean {
  return (error as Error).name === "NoSuchKey";
}
