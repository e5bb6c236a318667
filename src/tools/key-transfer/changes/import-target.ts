// Basalt, as the target of an import that applies changes: the marker that notes how far it is, and the checks before old data
// are deleted.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../../base/primitives/index";
import { ReplyError } from "../../../formats/resp/index";
import type { TargetOptions } from "../key-loader";
import { databasesOf, keyCount, keyPages } from "../key-scan";
import { otherWriter } from "../other-writer";
import { count } from "../../terminal/index";
import type { ProgressLine } from "../../terminal/index";
import { connectToLeader, isPassing } from "../redis-connection";
import type { RedisConnection } from "../redis-connection";
import { endDeferral } from "./deferred-expiry";
import { COPYING, MARKER, checkpointIn, markerText } from "./marker";
import type { ImportCheckpoint } from "./marker";
import type { StreamApplier } from "./stream-applier";

const RETRY_MS = 250;
/** Compaction or eviction may make room. After this time without progress, the user has to. */
const FULL_TIMEOUT_MS = 60_000;

export interface ReplacingOptions extends TargetOptions {
  /** The user has agreed that data from elsewhere are deleted. */
  readonly mayDelete: boolean;
}

export class ImportTarget {
  private mayDelete: boolean;
  /** The one that the applier uses. */
  private connection: RedisConnection | undefined;

  constructor(
    private readonly options: ReplacingOptions,
    private readonly progress: ProgressLine,
  ) {
    this.mayDelete = options.mayDelete;
  }

  close(): void {
    this.connection?.close();
    this.connection = undefined;
  }

  /** Applies what was pushed to the applier. Waits for Basalt if it is away. */
  async apply(applier: StreamApplier): Promise<void> {
    let full: { readonly place: ImportCheckpoint; readonly sinceMs: number } | undefined;
    for (let hasComplained = false; ; hasComplained = true) {
      try {
        this.connection ??= await this.connect();
        return await applier.apply(this.connection);
      } catch (error) {
        this.close();
        if (!isPassing(error)) throw error;
        if (error.code !== "TARGET_FULL") full = undefined;
        else if (full?.place !== applier.applied) full = { place: applier.applied, sinceMs: Date.now() };
        else if (Date.now() - full.sinceMs >= FULL_TIMEOUT_MS)
          throw new BasaltError(error.code, `${error.message} Make room, and start the import again.`, {
            cause: error,
          });
        if (!hasComplained) this.progress.say(`${error.message} Trying again.`);
      }
      await sleep(RETRY_MS);
    }
  }

  /** Where an earlier run has stopped, if it has not ended regularly. */
  async place(): Promise<ImportCheckpoint | undefined> {
    return this.with(async (connection) => checkpointIn(await connection.demand("GET", MARKER)));
  }

  note(place: ImportCheckpoint): Promise<void> {
    return this.with(async (connection) => void (await connection.demand("SET", MARKER, markerText(place))));
  }

  /** The import has ended regularly. Keys expire from now on, and a later one begins anew. Returns false if Basalt may have refused data. */
  async finish({ defersFields, refusals, isUnchecked = false }: ImportCheckpoint): Promise<boolean> {
    const { progress } = this;
    await this.with(async (connection) => {
      await endDeferral(connection, defersFields, (keys) => {
        progress.show(undefined, () => `Setting the times to live: ${count(keys)} keys.`);
      });
      await connection.demand("SELECT", 0);
      await connection.demand("DEL", MARKER);
    });
    if (isUnchecked)
      progress.say(
        "Basalt may differ from Redis: all changes have run, but some replies were lost. Compare both servers with --check, or import again.",
      );
    if (refusals === 0) return !isUnchecked;
    const what = refusals === 1 ? "1 key or change" : `${count(refusals)} keys or changes`;
    progress.say(`Basalt differs from Redis: it has refused ${what} of this import.`);
    return false;
  }

  /** Refuses a new copy if Basalt has data that do not come from an earlier one. */
  check(): Promise<void> {
    return this.with(async (connection) => {
      if (this.mayDelete || (await connection.demand("GET", MARKER)) !== null) return;
      const keys = (await keyCount(connection)) || (await confirmedKeyCount(connection));
      if (keys === 0) return;
      throw new BasaltError(
        "NOT_EMPTY",
        `Basalt already has ${keys} keys. An import with --follow, or of an append-only file, replaces all data: add --replace-all yes if that is right.`,
      );
    });
  }

  /** Deletes all data before a new copy. */
  async clear(): Promise<void> {
    // Its WATCH belongs to the old copy.
    this.close();
    await this.check();
    await this.with(async (connection) => {
      const marker = await connection.demand("GET", MARKER);
      const writer = marker === null ? undefined : await otherWriter(connection, this.progress);
      if (writer !== undefined) {
        throw new BasaltError(
          "IN_USE",
          `Redis sends all data again, but another client has written to Basalt (${writer}). So its data are kept, and the copy ends here.`,
        );
      }
      await connection.demand("FLUSHALL");
      // Otherwise nobody has agreed to that, and the libraries are not from an earlier copy.
      if (marker !== null || this.mayDelete) await connection.demand("FUNCTION", "FLUSH");
      await connection.demand("SET", MARKER, COPYING);
      this.mayDelete = false;
    });
  }

  private connect(): Promise<RedisConnection> {
    return connectToLeader(this.options.address, ["GETEX", MARKER, "PERSIST"]);
  }

  private async with<T>(use: (connection: RedisConnection) => Promise<T>): Promise<T> {
    return (await this.connect()).use(use);
  }
}

/** Unlike INFO, DBSIZE and SCAN fail if a shard has no leader. An import needs the right to only one of them. */
async function confirmedKeyCount(connection: RedisConnection): Promise<number> {
  let keys = 0;
  for (const { database } of await databasesOf(connection)) {
    await connection.demand("SELECT", database);
    const reply = await connection.call("DBSIZE");
    if (!(reply instanceof ReplyError)) keys += Number(reply);
    else if (reply.code !== "NOPERM") throw connection.refusalOf(["DBSIZE"], reply);
    else for await (const names of keyPages(connection)) keys += names.length;
  }
  return keys;
}
