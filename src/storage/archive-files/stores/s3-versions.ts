// In a bucket with versioning, each write or deletion of a name leaves a version behind, and some servers refuse the 10,001st.
// A busy archive's window gets that many in three hours, which is too soon for a lifecycle rule. So the writer deletes them itself.
import { DeleteObjectsCommand, ListObjectVersionsCommand } from "@aws-sdk/client-s3";
import type { S3Client } from "@aws-sdk/client-s3";
import { errorText } from "../../../base/primitives/index";
import { statusOf } from "./s3-client";

const WRITES_PER_SWEEP = 100;
/** More than come between two sweeps, so those of earlier processes go, too. */
const VERSIONS_PER_SWEEP = 300;

export class OldVersions {
  /** Empty unless the last sweep has failed. */
  warning = "";
  private readonly writes = new Map<string, number>();

  constructor(
    private readonly client: S3Client,
    private readonly Bucket: string,
  ) {}

  /** Sends a request that makes a new version of a key. Use it only for the few keys that are written again and again. */
  async write(Key: string, send: () => Promise<{ VersionId?: string | undefined }>): Promise<void> {
    const { VersionId = "null" } = await send().catch(async (error: unknown) => {
      if (!isVersionLimit(error)) throw error;
      await this.sweep(Key);
      if (this.warning !== "") throw new Error(`${errorText(error)}. ${this.warning}`, { cause: error });
      return send();
    });
    if (VersionId === "null") return;
    const count = this.writes.get(Key) ?? 0;
    this.writes.set(Key, count + 1);
    // The second write is the first that leaves a version behind.
    if (count % WRITES_PER_SWEEP === 1) await this.sweep(Key);
  }

  /** Most stores have no limit. So a failure is only a warning. */
  private async sweep(Key: string): Promise<void> {
    const { client, Bucket } = this;
    try {
      const { Versions = [], DeleteMarkers = [] } = await client.send(
        new ListObjectVersionsCommand({ Bucket, Prefix: Key, MaxKeys: VERSIONS_PER_SWEEP }),
      );
      const Objects = [...Versions, ...DeleteMarkers]
        .filter((each) => each.Key === Key && each.IsLatest === false && each.VersionId !== undefined)
        .map(({ VersionId }) => ({ Key, VersionId }));
      if (Objects.length === 0) return;
      const { Errors: [refusal] = [] } = await client.send(
        new DeleteObjectsCommand({ Bucket, Delete: { Objects, Quiet: true } }),
      );
      if (refusal !== undefined) throw new Error(refusal.Message ?? refusal.Code);
      this.warning = "";
    } catch (error) {
      this.warning =
        `Old versions of the archive's window cannot be deleted: ${errorText(error).replace(/\.$/, "")}. ` +
        "If this store limits their number, allow ListBucketVersions and DeleteObjectVersion, or use a bucket without versioning.";
    }
  }
}

/** The servers agree on no code for it. */
function isVersionLimit(error: unknown): boolean {
  const { name, message } = error as Error;
  return statusOf(error) !== undefined && /versions/i.test(`${name} ${message}`);
}
