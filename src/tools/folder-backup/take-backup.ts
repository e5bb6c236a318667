// `basalt backup`: lets the cluster pin all shards, and reads them from their nodes into a folder.
import { createHash, randomUUID } from "node:crypto";
import { open, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { SHARED_FILE } from "../../cluster/control/index";
import { LOST_AND_FOUND, badOption, makeFolder } from "../../base/config/index";
import type { KeyBorders } from "../../database/routing/index";
import type { AdminClient, AdminMethods } from "../admin-client/index";
import { writeManifest } from "./backup-files";
import type { Manifest, RowFile } from "./backup-files";

export interface BackupJob {
  readonly client: AdminClient;
  /** Any node of the cluster. */
  readonly address: string;
  readonly folder: string;
  /** Hears how many bytes are written. */
  readonly written: (bytes: number) => void;
}

type Begun = AdminMethods["beginBackup"]["response"];

const TIMEOUT_MS = 60_000;
const END_TIMEOUT_MS = 2000;
/** One sync of a whole file would delay the syncs of a node, if they share a disk. */
const SYNC_EVERY_BYTES = 4 * 1024 * 1024;

/** After a failure, the folder is empty again. */
export async function takeBackup(job: BackupJob): Promise<Manifest> {
  const { client, address, folder } = job;
  makeFolder(folder);
  if ((await readdir(folder)).some((name) => name !== LOST_AND_FOUND))
    throw badOption(`${folder} is not empty. Each backup needs a folder of its own.`);
  const id = randomUUID();
  const begun = await client.call(address, "beginBackup", { id }, TIMEOUT_MS);
  const { level, clockMs, clockCounter } = begun;
  const files = await new Download(job, begun).all();
  const shards = begun.shards.map(({ shard, keys, facts }) => {
    return {
      ...files.get(shard)!,
      keys: JSON.parse(keys) as KeyBorders,
      facts: Buffer.from(facts).toString("hex"),
    };
  });
  const manifest = { id, level, clockMs, clockCounter, shared: files.get(SHARED_FILE)!, shards };
  writeManifest(folder, manifest);
  return manifest;
}

/** Reads from all nodes at once, and from each one file after the other. */
class Download {
  private readonly files = new Map<number, RowFile>();
  private readonly created: string[] = [];
  private bytes = 0;
  private failure: Error | undefined;

  constructor(
    private readonly job: BackupJob,
    private readonly begun: Begun,
  ) {}

  async all(): Promise<ReadonlyMap<number, RowFile>> {
    const addresses = new Set(this.begun.shards.map(({ address }) => address));
    await Promise.all([...addresses].map((address) => this.fromNode(address)));
    if (this.failure === undefined) return this.files;
    for (const path of this.created) await rm(path);
    throw this.failure;
  }

  private async fromNode(node: string): Promise<void> {
    const { views, shards } = this.begun;
    // A node that is alone may not have noted its address yet.
    const address = node || this.job.address;
    const own = shards.filter((each) => each.address === node).map(({ shard }) => shard);
    try {
      for (const shard of own.includes(1) ? [SHARED_FILE, ...own] : own) await this.save(address, shard);
    } catch (error) {
      this.failure ??= error as Error;
    }
    // Without this call, the node releases its views after a minute.
    await this.job.client.call(address, "endBackup", { views }, END_TIMEOUT_MS).catch(() => undefined);
  }

  private async save(address: string, shard: number): Promise<void> {
    const { client, folder, written } = this.job;
    const name = shard === SHARED_FILE ? "shared.rows" : `shard-${shard}.rows`;
    const file = await open(join(folder, name), "wx");
    this.created.push(join(folder, name));
    const hash = createHash("sha256");
    let offset = 0;
    try {
      while (this.failure === undefined) {
        const { piece } = await client.call(
          address,
          "readBackup",
          { views: this.begun.views, shard, offset },
          TIMEOUT_MS,
        );
        if (piece.length === 0) break;
        await file.appendFile(piece);
        hash.update(piece);
        if ((offset % SYNC_EVERY_BYTES) + piece.length >= SYNC_EVERY_BYTES) await file.datasync();
        offset += piece.length;
        this.bytes += piece.length;
        written(this.bytes);
      }
      await file.sync();
    } finally {
      await file.close();
    }
    this.files.set(shard, { name, bytes: offset, sha256: hash.digest("hex") });
  }
}
