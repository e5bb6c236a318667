// `basalt restore`: sends the rows of a checked backup to their owners in an empty cluster, compares their sums, and opens the cluster.
import { BasaltError, SLOT_COUNT } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { NO_ROWS, TABLE_ROWS, addRows, chunkOf, rowsOf } from "../../cluster/control/index";
import type { Chunk, RowSum } from "../../cluster/control/index";
import { KeySet } from "../../database/routing/index";
import type { KeyBorders } from "../../database/routing/index";
import { slotOfRow } from "../../storage/engine/index";
import type { AdminMethods } from "../admin-client/index";
import type { Manifest, RowFile } from "./backup-files";
import { PIECE_BYTES } from "./restore-client";
import type { RestoreClient } from "./restore-client";

export interface RestoreJob {
  readonly client: Pick<RestoreClient, "connect" | "call" | "send">;
  readonly manifest: Manifest;
  readonly chunksOf: (file: RowFile) => AsyncIterable<Chunk> | Iterable<Chunk>;
  /** Hears how many bytes of the backup are sent. */
  readonly sent: (bytes: number) => void;
}

type Begun = AdminMethods["beginRestore"]["response"];

/** A shard of the new cluster. */
interface Owner {
  readonly shard: number;
  readonly keys: KeySet;
  /** Puts that wait for their chunk, and their size. */
  puts: ByteString[];
  bytes: number;
  chunks: number;
  sum: RowSum;
  /** Its latest chunk. It never rejects. */
  sending: Promise<void>;
}

const CHUNK_BYTES = 512 * 1024;
/** For all shards together. */
const MAX_WAITING_BYTES = 32 * 1024 * 1024;

/** Resolves with the number of shards of the cluster. */
export async function restoreBackup(job: RestoreJob): Promise<number> {
  const { client, chunksOf, manifest } = job;
  const { id, level, clockMs, clockCounter } = manifest;
  const shared: { readonly key: ByteString; readonly put: ByteString }[] = [];
  for await (const chunk of chunksOf(manifest.shared)) {
    for (const { key, start, end } of rowsOf(chunk))
      shared.push({ key, put: chunk.operations.toString("latin1", start, end) });
  }
  await client.connect();
  const begun = await client.call("beginRestore", { id, level }).catch((error: unknown) => {
    // These refusals leave the cluster as it was.
    if (
      !(error instanceof BasaltError) ||
      ["ALREADY_EXISTS", "INVALID_ARGUMENT", "OUT_OF_RANGE", "UNIMPLEMENTED"].includes(error.code)
    )
      throw error;
    const advice = "The cluster may serve no keys until a restore has finished: run the command again.";
    throw new BasaltError(error.code, `${error.message} ${advice}`, { cause: error });
  });
  const restore = { move: begun.move, attempt: begun.attempt };
  try {
    if (!begun.isLoaded) {
      await new Loader(job, begun).load();
      // Backwards, so that the version of all users or libraries follows them.
      const puts = shared.filter(({ key }) => !key.startsWith(TABLE_ROWS)).map(({ put }) => put);
      for (const chunk of chunksFrom(puts.reverse())) await client.send("shareRows", restore, chunk);
    }
    const tables = chunkOf(shared.filter(({ key }) => key.startsWith(TABLE_ROWS)).map(({ put }) => put));
    const facts = [...new Set(manifest.shards.map((each) => each.facts))].map((hex) =>
      Buffer.from(hex, "hex"),
    );
    await client.send("finishRestore", { ...restore, clockMs, clockCounter, facts }, tables);
  } catch (error) {
    if (!(error instanceof BasaltError)) throw error;
    throw new BasaltError(
      error.code,
      `${error.message} The cluster serves no keys until a restore has finished: run the command again.`,
      { cause: error },
    );
  }
  return begun.shards.length;
}

function* chunksFrom(puts: readonly ByteString[]): Generator<Chunk> {
  for (let from = 0, end = 0; end < puts.length; from = end) {
    for (let bytes = 0; end < puts.length && bytes < CHUNK_BYTES; end++) bytes += puts[end]!.length;
    yield chunkOf(puts.slice(from, end));
  }
}

/** Sorts the rows by their new owners. Each owner has one chunk on its way, while the next one fills. */
class Loader {
  private readonly owners: readonly Owner[];
  private readonly ownersOfOrdered: readonly Owner[];
  private readonly bySlot = new Array<Owner>(SLOT_COUNT);
  private waitingBytes = 0;
  private failure: Error | undefined;

  constructor(
    private readonly job: RestoreJob,
    private readonly begun: Begun,
  ) {
    this.owners = begun.shards.map(({ shard, keys }) => {
      const set = KeySet.from(JSON.parse(keys) as KeyBorders);
      return { shard, keys: set, puts: [], bytes: 0, chunks: 0, sum: NO_ROWS, sending: Promise.resolve() };
    });
    for (const owner of this.owners)
      for (const [start, end] of owner.keys.slotRanges) this.bySlot.fill(owner, start, end);
    this.ownersOfOrdered = this.owners.filter(({ keys }) => keys.ordered.length > 0);
  }

  async load(): Promise<void> {
    const { chunksOf, manifest, sent } = this.job;
    let bytes = 0;
    for (const file of manifest.shards) {
      for await (const chunk of chunksOf(file)) {
        for (const full of this.sort(chunk)) await this.send(full);
        if (this.waitingBytes > MAX_WAITING_BYTES) await this.sendAll();
        bytes += chunk.operations.length;
        sent(bytes);
      }
    }
    await this.sendAll();
    await Promise.all(this.owners.map((owner) => this.compare(owner)));
  }

  /** Returns the owners that have enough rows for a chunk. */
  private sort(chunk: Chunk): ReadonlySet<Owner> {
    const full = new Set<Owner>();
    const text = chunk.operations.toString("latin1");
    for (const { key, start, end } of rowsOf(chunk)) {
      const slot = slotOfRow(key);
      const owner =
        slot === undefined ? this.ownersOfOrdered.find(({ keys }) => keys.hasRow(key)) : this.bySlot[slot];
      if (owner === undefined)
        throw new BasaltError("BAD_BACKUP", "The backup has a row that belongs to no key.");
      owner.puts.push(text.slice(start, end));
      owner.bytes += end - start;
      if (owner.bytes >= CHUNK_BYTES) full.add(owner);
    }
    this.waitingBytes += text.length;
    return full;
  }

  private async send(owner: Owner): Promise<void> {
    const { move, attempt } = this.begun;
    const chunk = chunkOf(owner.puts);
    this.waitingBytes -= owner.bytes;
    owner.puts = [];
    owner.bytes = 0;
    owner.sum = addRows(owner.sum, chunk);
    await this.settled([owner]);
    const sending = this.job.client.send(
      "loadRows",
      { move, attempt, shard: owner.shard, number: owner.chunks++ },
      chunk,
    );
    owner.sending = sending.catch((error: unknown) => {
      this.failure ??= error as Error;
    });
    if (chunk.operations.length > PIECE_BYTES) await this.settled([owner]);
  }

  private async sendAll(): Promise<void> {
    for (const owner of this.owners) if (owner.bytes > 0) await this.send(owner);
    await this.settled(this.owners);
  }

  private async settled(owners: readonly Owner[]): Promise<void> {
    await Promise.all(owners.map(({ sending }) => sending));
    if (this.failure !== undefined) throw this.failure;
  }

  private async compare({ shard, sum: sent }: Owner): Promise<void> {
    const { move, attempt } = this.begun;
    const found = await this.job.client.call("sumRows", { move, attempt, shard });
    if (found.rows === sent.rows && found.sum === sent.sum) return;
    throw new BasaltError(
      "DATA_LOSS",
      `The ${found.rows} rows of shard ${shard} differ from the ${sent.rows} that were sent to it.`,
    );
  }
}
