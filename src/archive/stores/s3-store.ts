// An archive in S3, or in a server that speaks its API. Credentials and the region come from the usual variables and files of AWS.
import { Readable } from "node:stream";
import {
  DeleteObjectCommand,
  GetObjectCommand,
  NoSuchKey,
  S3Client,
  paginateListObjectsV2,
} from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import type { ObjectStore } from "./object-store";

const PART_BYTES = 8 * 1024 * 1024;
/** S3 allows 10,000. */
const MAX_PARTS = 9000;
const TIMEOUTS = { connectionTimeout: 5000, socketTimeout: 30_000 } as const;

export class S3Store implements ObjectStore {
  private readonly client: S3Client;
  private readonly Bucket: string;
  /** Empty, or it ends with a slash. */
  private readonly prefix: string;

  /** `target` is s3://BUCKET/PREFIX. `endpoint` is empty for AWS. */
  constructor(target: string, endpoint: string) {
    const [bucket = "", ...folders] = target.slice("s3://".length).split("/");
    this.Bucket = bucket;
    this.prefix = folders.map((folder) => (folder === "" ? "" : `${folder}/`)).join("");
    this.client = new S3Client({
      // Other servers have no host name for each bucket, and most of them no regions.
      ...(endpoint !== "" && {
        endpoint,
        forcePathStyle: true,
        region: process.env["AWS_REGION"] ?? "us-east-1",
      }),
      followRegionRedirects: true,
      // The files have checksums of their own, and not all servers know those of AWS.
      requestChecksumCalculation: "WHEN_REQUIRED",
      responseChecksumValidation: "WHEN_REQUIRED",
      requestHandler: TIMEOUTS,
    });
  }

  async put(name: string, content: Iterable<Buffer> | AsyncIterable<Buffer>, bytes: number): Promise<void> {
    const params = { ...this.objectOf(name), Body: Readable.from(content, { objectMode: false }) };
    const partSize = Math.max(PART_BYTES, Math.ceil(bytes / MAX_PARTS));
    await new Upload({ client: this.client, params, partSize }).done();
  }

  async get(name: string): Promise<AsyncIterable<Buffer> | undefined> {
    try {
      return (await this.client.send(new GetObjectCommand(this.objectOf(name)))).Body as Readable;
    } catch (error) {
      if (error instanceof NoSuchKey) return undefined;
      throw error;
    }
  }

  async *list(folder: string, after: string): AsyncGenerator<string> {
    const Prefix = `${this.prefix}${folder}/`;
    const request = { Bucket: this.Bucket, Prefix, ...(after !== "" && { StartAfter: Prefix + after }) };
    for await (const { Contents = [] } of paginateListObjectsV2({ client: this.client }, request))
      yield* Contents.flatMap(({ Key }) => Key?.slice(Prefix.length) ?? []);
  }

  async delete(name: string): Promise<void> {
    await this.client.send(new DeleteObjectCommand(this.objectOf(name)));
  }

  close(): void {
    this.client.destroy();
  }

  private objectOf(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.Bucket, Key: this.prefix + name };
  }
}
