// The parts of a restored moment that can be brought back alone: some keys, or one table.
import type { Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { loadTableTransfers } from "../../table-transfer/index";
import type { DynamoDbPort, TableTarget } from "../../table-transfer/index";
import type { ProgressLine } from "../../terminal/index";
import { RedisConnection, isClusteredBasalt, timeOf } from "../../key-transfer/index";
import type { FoundMoment, Subject } from "../moments";
import { withPastData, withPastServer } from "./past-data";
import type { PastMoment } from "./past-data";
import { undoKeys } from "./undo-keys";
import type { KeysRequest } from "./undo-keys";

/** As far as the live cluster tells them. */
interface LiveFacts {
  readonly nowMs?: number | undefined;
  readonly isClustered?: boolean;
}

export interface Part {
  readonly subject: Subject;
  /** Whether it changes a live cluster. */
  readonly isLive: boolean;
  /** Rejects if the live cluster cannot be reached. It runs first, because building the directory may take long. */
  check(): Promise<LiveFacts>;
  /** Returns whether everything is back. */
  copy(moment: PastMoment & Pick<FoundMoment, "databases">, progress: ProgressLine): Promise<boolean>;
}

export interface PastLogin {
  readonly endpoint: string;
  readonly user: string;
  readonly password: string;
}

export interface PastTable {
  readonly table: string;
  /** Makes a client for the private server that reads the restored directory. */
  readonly connect: (login: PastLogin) => DynamoDbPort;
}

/** Without `databases`, the moment decides: before a FLUSHDB, only that database comes back. */
export function keysPart(
  request: Omit<KeysRequest, "databases">,
  databases: readonly number[] | "all" | undefined,
): Part {
  return {
    subject: { kind: "keys", databases: databases === "all" ? undefined : databases },
    isLive: true,
    check: async () =>
      (await RedisConnection.open(request.address)).use(async (live) => ({
        nowMs: await timeOf(live),
        isClustered: await isClusteredBasalt(live),
      })),
    copy(moment, progress) {
      if (databases === undefined && moment.databases !== undefined)
        progress.say(
          `That command has changed no other database, so this is done with --db ${moment.databases.join()}. For more, give --db all.`,
        );
      const chosen = databases === "all" ? undefined : (databases ?? moment.databases);
      return withPastData(moment, (past) => undoKeys({ ...request, databases: chosen }, past, progress));
    },
  };
}

export function tablePart(past: PastTable, target: TableTarget, isDryRun: boolean): Part {
  return {
    subject: { kind: "table", name: past.table },
    isLive: true,
    async check() {
      await (await loadTableTransfers()).checkTableTarget(target);
      return {};
    },
    copy: (moment, progress) =>
      withPastTable(moment, past, async (source) =>
        (await loadTableTransfers()).copyTable(source, target, isDryRun, progress),
      ),
  };
}

/** Writes one line for each item, and leaves `output` open. */
export function printedTablePart(past: PastTable, output: Writable): Part {
  return {
    subject: { kind: "table", name: past.table },
    isLive: false,
    check: () => Promise.resolve({}),
    copy: (moment) =>
      withPastTable(moment, past, async (source) => {
        const { linesOfTable } = await loadTableTransfers();
        await pipeline(linesOfTable(source), output, { end: false });
        return true;
      }),
  };
}

function withPastTable<T>(
  moment: PastMoment,
  { table, connect }: PastTable,
  use: (source: TableTarget) => Promise<T>,
): Promise<T> {
  return withPastServer(moment, "dynamodbPort", ({ port, password }) => {
    const client = connect({ endpoint: `http://127.0.0.1:${port}`, user: "default", password });
    return use({ client, table, key: undefined, connections: 1 });
  });
}
