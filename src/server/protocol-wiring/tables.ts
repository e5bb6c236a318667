// Connects the tables of the DynamoDB API to a node, and to its cluster's archive.
import { TableStore, unavailable } from "../../protocols/dynamodb/store/index";
import type { Item, TableArchive } from "../../protocols/dynamodb/store/index";
import type { ArchivePlace } from "../../storage/archive-files/index";
import type { ArchiveStatus } from "../../cluster/control/index";
import type { Node, ProtocolMaker } from "../assembly/index";

export type ReadArchivedItems = (
  place: ArchivePlace,
  table: string,
  momentMs: number,
  signal: AbortSignal,
) => AsyncIterable<readonly Item[]>;

/** Without `readItems`, tables see no archive. */
export function tablesProtocol(readItems?: ReadArchivedItems): ProtocolMaker<TableStore> {
  return () => ({
    attach(node) {
      const { database, operations, shards, options } = node;
      return new TableStore({
        ...database.options,
        runner: operations,
        eras: shards.times,
        catalog: () => shards.catalog.routes.catalog,
        hasRoutes: () => shards.placement.hasRoutes,
        isTimeConfirmed: () => shards.host.time.isKnown,
        isRecovering: () => shards.bans.isUnfinished,
        ledGroups: shards.ledGroups,
        rowsPerSecond: options.config.sweepRate,
        archive: readItems && archiveOf(node, readItems),
      });
    },
  });
}

function archiveOf(node: Node, readItems: ReadArchivedItems): TableArchive {
  const status = async (): Promise<ArchiveStatus> => {
    const answer = (await node.control?.management.perform("archiveStatus", {})) ?? "noLeader";
    if (answer === "noLeader" || "refusal" in answer) throw unavailable("The cluster has no leader.");
    return answer.value;
  };
  return {
    windows: () => status().then(({ isOn, windows }) => (isOn ? windows : undefined)),
    async *items(table, momentMs, signal) {
      const place = await status();
      if (!place.isOn) throw new Error("Continuous backup is off.");
      yield* readItems(place, table, momentMs, signal);
    },
    failed: (table, err) =>
      node.options.logger.warn(
        { table, err },
        "a table could not be restored, and is tried again in a minute",
      ),
  };
}
