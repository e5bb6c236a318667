// The connections of an export to Redis or Valkey. They last only as long as that server's process. So a marker that is written
// over them never covers keys that a restart has lost.
import { BasaltError } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { badOption } from "../../../base/config/index";
import type { KeyRecord } from "../../../formats/rdb/index";
import { ReplyError } from "../../../formats/resp/index";
import type { Reply } from "../../../formats/resp/index";
import type { ProgressLine } from "../../terminal/index";
import type { DatabaseMap } from "../database-map";
import { KeyLoader } from "../key-loader";
import type { Recipient, Refusal } from "../key-loader";
import { keyCount } from "../key-scan";
import { otherWriter } from "../other-writer";
import { shownAddress } from "../redis-address";
import type { RedisAddress } from "../redis-address";
import { RedisConnection, infoField } from "../redis-connection";
import type { Words } from "../redis-connection";
import { kindOfServer } from "../servers/source-servers";
import { MARKER, checkpointIn, markerText } from "./marker";
import type { ExportCheckpoint } from "./marker";
import { abilitiesOf, recipientWith } from "./redis-recipient";

/** Redis answers nobody while it restores a large value, or deletes all keys. */
const ANSWER_TIMEOUT_MS = 120_000;

export interface RedisTargetOptions {
  readonly address: RedisAddress;
  readonly databases: DatabaseMap;
}

/** Databases have the numbers that they have in Basalt. */
export class ExportTarget {
  private readonly loader: KeyLoader;
  private readonly refusals: Refusal[] = [];

  private constructor(
    /** Database 0 is selected. */
    readonly connection: RedisConnection,
    private readonly databases: DatabaseMap,
    /** As it was read or written last. */
    private marker: Reply,
    recipient: Recipient,
    warn: (sentence: string) => void,
  ) {
    // Redis runs one command at a time, and one connection keeps the order.
    const { address } = connection;
    this.loader = new KeyLoader({
      address,
      databases,
      connections: 1,
      recipient,
      refused: (key) => this.refuse(key),
      warn,
    });
    connection.keepWatch((error) => this.loader.fail(error));
  }

  static async open(
    { address, databases }: RedisTargetOptions,
    warn: (sentence: string) => void,
  ): Promise<ExportTarget> {
    const connection = await RedisConnection.open(address, { timeoutMs: ANSWER_TIMEOUT_MS });
    try {
      await checkKindOfTarget(connection);
      const recipient = recipientWith(await abilitiesOf(connection));
      const target = new ExportTarget(
        connection,
        databases,
        await connection.demand("GET", MARKER),
        recipient,
        warn,
      );
      await target.loader.connect();
      return target;
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  get place(): ExportCheckpoint | undefined {
    return checkpointIn(this.marker);
  }

  /** The marker does not count. */
  async isEmpty(): Promise<boolean> {
    return (
      (await keyCount(this.connection)) === (this.place === undefined ? 0 : 1) && !(await this.hasLibraries())
    );
  }

  /** Applications may have switched to the target while the export was away. */
  async checkUnused(progress: ProgressLine): Promise<void> {
    const writer = await otherWriter(this.connection, progress);
    if (writer === undefined) return;
    const sentence = `Another client writes to the target (${writer.trim()}). So its data are kept, and the export ends here.`;
    throw new BasaltError("IN_USE", sentence);
  }

  /** Deletes all data. An interruption leaves an empty target, where an export begins anew. */
  async clear(place: ExportCheckpoint): Promise<void> {
    await this.deleteLibraries();
    if (!(await this.isEmpty())) await this.connection.demand("FLUSHALL");
    this.marker = markerText(place);
    await this.connection.demand("SET", MARKER, this.marker);
  }

  /** Empties the databases and notes the place, in one step. */
  async note(place: ExportCheckpoint, emptied: readonly number[] = []): Promise<void> {
    const { connection } = this;
    const text = markerText(place);
    const flushes: Words[] = [];
    for (const database of emptied.map((each) => this.databases.targetOf(each))) {
      if ((await connection.whyNoDatabase(database)) === undefined)
        flushes.push(["SELECT", database], ["FLUSHDB"]);
    }
    await this.checkMarker();
    if (text === this.marker && flushes.length === 0) return;
    const set = ["SET", MARKER, text];
    const commands = flushes.length === 0 ? [set] : [["MULTI"], ...flushes, ["SELECT", 0], set, ["EXEC"]];
    for (const [at, reply] of (await connection.pipeline(commands)).entries()) {
      const error = [reply].flat().find((each) => each instanceof ReplyError);
      if (error !== undefined) throw connection.refusalOf(commands[at]!, error);
    }
    this.marker = text;
  }

  /** The export has ended, and the target belongs to the applications. */
  async release(): Promise<void> {
    await this.checkMarker();
    await this.connection.demand("DEL", MARKER);
  }

  /** Resolves when there is room for another key. */
  async store(key: KeyRecord): Promise<void> {
    if (!this.isMarker(key.database, key.name)) return this.loader.load(key);
    this.refuse({ ...key, error: "the export keeps its own state under that name" });
  }

  async remove(database: number, name: ByteString): Promise<void> {
    if (!this.isMarker(database, name)) await this.loader.remove(database, name);
  }

  refuse({ database, name, error }: Refusal): void {
    this.refusals.push({ database, name, error });
  }

  /** Resolves when the target has answered everything. Returns the keys that are not stored. It has no old values of them. */
  async settle(): Promise<Refusal[]> {
    await this.loader.settle();
    const refusals = this.refusals.splice(0);
    for (const { database, name } of refusals) await this.remove(database, name);
    await this.loader.settle();
    return [...refusals, ...this.refusals.splice(0)];
  }

  /** Returns the libraries that are not stored. */
  async replaceLibraries(codes: readonly ByteString[]): Promise<Refusal[]> {
    await this.deleteLibraries();
    for (const code of codes) await this.loader.loadFunctions(code);
    await this.loader.settle();
    return this.refusals.splice(0);
  }

  /** How many keys the target has evicted since its start. */
  async evictions(): Promise<number> {
    return Number(infoField(await this.connection.demandText("INFO", "stats"), "evicted_keys") ?? 0);
  }

  close(): void {
    this.connection.close();
    this.loader.close();
  }

  private isMarker(database: number, name: ByteString): boolean {
    return name === MARKER && this.databases.targetOf(database) === 0;
  }

  private async checkMarker(): Promise<void> {
    const marker = await this.connection.demand("GET", MARKER);
    if (marker === this.marker) return;
    if (marker !== null) throw new BasaltError("TAKEN_OVER", "Another export has taken the target over.");
    throw new BasaltError("MARKER_LOST", `The target has lost the key ${MARKER}.`, { retryable: true });
  }

  /** Redis 6 has no functions, and answers with an error. */
  private async hasLibraries(): Promise<boolean> {
    const libraries = await this.connection.call("FUNCTION", "LIST");
    return Array.isArray(libraries) && libraries.length > 0;
  }

  private async deleteLibraries(): Promise<void> {
    if (await this.hasLibraries()) await this.connection.demand("FUNCTION", "FLUSH");
  }
}

/** Throws unless the server is a single Redis or Valkey. */
export async function checkKindOfTarget(connection: RedisConnection): Promise<void> {
  const place = shownAddress(connection.address);
  // It could be the source itself, whose keys the export would delete.
  if (infoField(await connection.demandText("INFO", "server"), "basalt_version") !== undefined)
    throw badOption(`${place} is Basalt. The target of an export must be Redis or Valkey.`);
  const kind = await kindOfServer(connection);
  if (kind === "sentinel") throw badOption(`${place} is a Sentinel. Give the address of its master.`);
  if (kind === "cluster")
    throw badOption(
      `${place} is part of a Redis Cluster, and an export needs a single server. \`redis-cli --cluster import\` moves the keys on from there.`,
    );
}
