// The connections of an export to one node of Basalt.
import { BasaltError } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { ReplyError } from "../../../formats/resp/index";
import { MARKER as IMPORT_MARKER } from "../changes/marker";
import { KeyFetcher, keyPage } from "../key-scan";
import type { FetchedKey } from "../key-scan";
import { shownAddress } from "../redis-address";
import type { RedisAddress } from "../redis-address";
import { NOT_READY, RedisConnection, infoField } from "../redis-connection";
import type { Words } from "../redis-connection";
import { clusterView } from "../servers/cluster-nodes";

/** INFO would name those that have keys, but it names none while a shard has no leader. */
export const DATABASES: readonly number[] = Array.from({ length: 16 }, (_, database) => database);
/** Basalt answers within ten seconds, also during an election. */
const ANSWER_TIMEOUT_MS = 30_000;

export class ExportSource {
  private isTrimming = false;

  private constructor(
    /** For all commands except those that read keys. Database 0 is selected. */
    readonly connection: RedisConnection,
    private readonly scanner: RedisConnection,
    /** CLIENT PAUSE may hold its command for any time. */
    private readonly trimmer: RedisConnection,
    private readonly fetcher: KeyFetcher,
  ) {
    connection.keepWatch(() => this.close());
    trimmer.keepWatch(() => this.close());
  }

  static async open(given: RedisAddress): Promise<ExportSource> {
    const options = { timeoutMs: ANSWER_TIMEOUT_MS };
    const info = await (
      await RedisConnection.open({ ...given, seesAllShards: false }, options)
    ).use((node) => node.demandText("INFO", "server"));
    if (infoField(info, "basalt_version") === undefined) {
      const sentence = `${shownAddress(given)} is not Basalt. Give --server the address of Basalt, and the target as the argument.`;
      throw new BasaltError("REFUSED", sentence);
    }
    const address = { ...given, seesAllShards: infoField(info, "redis_mode") === "cluster" };
    const opened: RedisConnection[] = [];
    try {
      for (let count = 0; count < 2; count++) opened.push(await RedisConnection.open(address, options));
      opened.push(await RedisConnection.open(address));
      if ((await opened[0]!.demand("EXISTS", IMPORT_MARKER)) === 1) {
        const sentence = `An import into Basalt has not ended: its key ${IMPORT_MARKER} exists. Until it ends, keys lack their real times to live.`;
        throw new BasaltError("IN_USE", sentence);
      }
      return new ExportSource(opened[0]!, opened[1]!, opened[2]!, await KeyFetcher.open(address));
    } catch (error) {
      for (const connection of opened) connection.close();
      throw error;
    }
  }

  /** The nodes of the cluster, or none if the user may not ask. */
  async nodes(): Promise<readonly RedisAddress[]> {
    const reply = await this.connection.call("CLUSTER", "NODES");
    return typeof reply === "string" ? clusterView(reply, this.connection.address).nodes : [];
  }

  /** A cursor of Basalt stays valid on other nodes, and after a restart. */
  async scan(database: number, cursor: string): ReturnType<typeof keyPage> {
    await this.scanner.demand("SELECT", database);
    return keyPage(this.scanner, cursor);
  }

  /** Yields an error only if it concerns the key, and would come again. */
  async *fetch(database: number, names: readonly ByteString[]): AsyncGenerator<FetchedKey, void, void> {
    for await (const key of this.fetcher.fetch(database, names)) {
      if (key instanceof ReplyError && NOT_READY.has(key.code))
        throw this.connection.refusalOf(["DUMP"], key);
      yield key;
    }
  }

  async libraries(): Promise<ByteString[]> {
    const codes = await this.fetcher.libraries();
    if (codes instanceof ReplyError) throw this.connection.refusalOf(["FUNCTION"], codes);
    return codes;
  }

  /** Basalt's --max-data, or 0 if it has no limit. */
  async dataLimit(): Promise<number> {
    return Number(infoField(await this.connection.demandText("INFO", "memory"), "maxmemory") ?? 0);
  }

  /** Sends the command without waiting for it, unless the last one has no reply yet. Returns whether it was sent. */
  trim(words: Words, refused: (error: ReplyError) => void): boolean {
    if (this.isTrimming) return false;
    this.isTrimming = true;
    this.trimmer.request(words, (reply) => {
      this.isTrimming = false;
      if (reply instanceof ReplyError && !NOT_READY.has(reply.code)) refused(reply);
    });
    return true;
  }

  close(): void {
    for (const each of [this.connection, this.scanner, this.trimmer, this.fetcher]) each.close();
  }
}
