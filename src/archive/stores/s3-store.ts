// An archive in S3, or in a server that speaks its API. Credentials and the region come from the usual variables and files of AWS.
import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from "@aws-sdk/client-s3";
import type { GetObjectCommandInput, GetObjectCommandOutput, S3ServiceException } from "@aws-sdk/client-s3";
import type { ObjectStore, Versioned } from "./object-store";

const PART_BYTES = 8 * 1024 * 1024;
/** S3 allows 10,000. */
const MAX_PARTS = 9000;
const TIMEOUTS = { connectionTimeout: 5000, socketTimeout: 30_000 } as const;
/** A standby has a file of each shard open, and needs them all to go on. So no request may wait for another one's connection. */
const AGENT = { keepAlive: true, maxSockets: Infinity } as const;
/** A download or listing that breaks is tried again after these pauses. They come on top of the client's own quick tries. */
const PAUSES_MS = [0, 200, 1000, 2000, 4000, 8000, 15_000];
/** With another conditional write. */
const CONFLICT = 409;
const PRECONDITION_FAILED = 412;
const NOT_IMPLEMENTED = 501;

export class S3Store implements ObjectStore {
  private readonly client: S3Client;
  private readonly Bucket: string;
  /** Empty, or it ends with a slash. */
  private readonly prefix: string;
  private readonly closing = new AbortController();
  /** Until then, a failure is more likely a wrong address than a passing fault. */
  private hasAnswered = false;
  private takesConditions = true;

  /** `target` is s3://BUCKET/PREFIX. `endpoint` is empty for AWS. */
  constructor(target: string, endpoint: string) {
    const [bucket = "", ...folders] = target.slice("s3://".length).split("/");
    this.Bucket = bucket;
    this.prefix = folders.map((folder) => (folder === "" ? "" : `${folder}/`)).join("");
    // The client is pinned to a version that runs on Node 20. Its note about later ones would fill the log, which is JSON.
    process.env["AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED"] ??= "true";
    this.client = new S3Client({
      // Other servers have no host name for each bucket, and most of them no regions.
      ...(endpoint !== "" && {
        endpoint,
        forcePathStyle: true,
        region: process.env["AWS_REGION"] ?? "us-east-1",
      }),
      followRegionRedirects: true,
      // Not all servers know AWS's newer checksums. All know Content-MD5, and a bucket with Object Lock takes no upload without a checksum.
      requestChecksumCalculation: "WHEN_REQUIRED",
      responseChecksumValidation: "WHEN_REQUIRED",
      requestHandler: { ...TIMEOUTS, httpAgent: AGENT, httpsAgent: AGENT },
    });
    this.client.middlewareStack.add(
      (next) => (call) => {
        const { input } = call;
        if (!("Body" in input && input.Body instanceof Uint8Array)) return next(call);
        const ContentMD5 = createHash("md5").update(input.Body).digest("base64");
        return next({ ...call, input: { ...input, ContentMD5 } });
      },
      { step: "initialize" },
    );
  }

  async put(name: string, content: Iterable<Buffer> | AsyncIterable<Buffer>, bytes: number): Promise<void> {
    const params = { ...this.objectOf(name), Body: Readable.from(content, { objectMode: false }) };
    if (bytes < PART_BYTES) {
      await this.client.send(new PutObjectCommand({ ...params, Body: await buffer(params.Body) }));
      return;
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
    const condition = version === undefined ? { IfNoneMatch: "*" } : { IfMatch: version };
    const isConditional = this.takesConditions && version !== "";
    try {
      const request = { ...this.objectOf(name), Body: bytes, ...(isConditional && condition) };
      await this.client.send(new PutObjectCommand(request));
      return true;
    } catch (error) {
      const status = statusOf(error);
      if (isNoSuchKey(error) || status === CONFLICT) return false;
      if (!isConditional || (status !== NOT_IMPLEMENTED && status !== PRECONDITION_FAILED)) throw error;
      if (status === PRECONDITION_FAILED && (await this.getVersioned(name))?.version !== version)
        return false;
      // This server knows no conditions, or refuses even those that hold. It cannot keep two writers apart, but it can keep an archive.
      this.takesConditions = false;
      return this.replace(name, bytes, version);
    }
  }

  async *list(folder: string, after: string): AsyncGenerator<string> {
    const Prefix = `${this.prefix}${folder}/`;
    const request = { Bucket: this.Bucket, Prefix, ...(after !== "" && { StartAfter: Prefix + after }) };
    let ContinuationToken: string | undefined;
    do {
      const command = new ListObjectsV2Command({ ...request, ContinuationToken });
      const page = await this.persistently(() => this.client.send(command));
      yield* page.Contents?.flatMap(({ Key }) => Key?.slice(Prefix.length) ?? []) ?? [];
      ContinuationToken = page.NextContinuationToken;
    } while (ContinuationToken !== undefined && ContinuationToken !== "");
  }

  async delete(name: string): Promise<void> {
    await this.client.send(new DeleteObjectCommand(this.objectOf(name)));
  }

  /** A bucket that is gone gives errors instead of empty answers. */
  wasEmptiedSince(): Promise<boolean> {
    return Promise.resolve(true);
  }

  close(): void {
    this.closing.abort();
    this.client.destroy();
  }

  private async open(request: GetObjectCommandInput): Promise<GetObjectCommandOutput | undefined> {
    const found = await this.client.send(new GetObjectCommand(request)).catch((error: unknown) => {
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
      const rest = { ...this.objectOf(name), Range: `bytes=${offset}-`, IfMatch: first.ETag };
      answer = await this.persistently(() => this.open(rest));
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
    const status = statusOf(error) ?? 0;
    const isRefusal = status >= 300 && status < 500 && status !== 408 && status !== 429;
    if (isRefusal || !this.hasAnswered || failures >= PAUSES_MS.length) throw error;
    await sleep(PAUSES_MS[failures], undefined, { signal: this.closing.signal });
  }

  private objectOf(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.Bucket, Key: this.prefix + name };
  }
}

function statusOf(error: unknown): number | undefined {
  return (error as Partial<S3ServiceException>).$metadata?.httpStatusCode;
}

function isNoSuchKey(error: unknown): boolean {
  return (error as Error).name === "NoSuchKey";
}
