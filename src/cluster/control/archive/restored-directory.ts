// Builds the data directory of a lone node from an archive.
//
// The entries of all groups up to one timestamp are a state that a crash could have left (README.md says why). So the first start recovers
// transactions and moves as usual. Only the old members must go: a last batch in each group deletes the rows that name them.
import { Replay } from "../../../storage/archive-files/index";
import type { Destination, LogPoint } from "../../../storage/archive-files/index";
import { prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { encodeConfiguration } from "../../../raft/host/index";
import { FIRST_GROUP } from "../../../database/routing/index";
import { MetaField, OperationTag, USER_ROWS, metaKey } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { ALL_CHANGE_ROWS, changeKey, encodeChange, rowsOfCatalog } from "../catalog/catalog-rows";
import { storedCatalog, unplaced } from "../catalog/shard-catalog";
import { NodeLevel } from "../level/node-level";
import { chunkOf, encodeOperation } from "../moves/chunk";
import { reopeningRows } from "./switch-state";

export interface DirectoryRestore extends Destination {
  /** Of a new directory. */
  readonly storage: Storage;
  /** Leaves out users, stored settings and the balancer, for a directory from which only keys are taken. */
  readonly isScratch: boolean;
  readonly read: (bytes: number) => void;
  /** Only for a standby: the row that says where a group's log goes on. The catalog then stays that of the primary. */
  readonly standbyRow?: (group: number, reached: LogPoint) => readonly [ByteString, ByteString];
}

const { node, logEnds, departure, replicaEpoch, failovers, archive, archiveChain, plannedSwitch } = MetaField;
export const FIELDS_OF_OLD_CLUSTER: readonly number[] = [
  node,
  logEnds,
  departure,
  replicaEpoch,
  failovers,
  archive,
  archiveChain,
  plannedSwitch,
];
/** These are prefixes. That of the archive covers the stopped ones, too. */
const OF_OLD_CLUSTER = FIELDS_OF_OLD_CLUSTER.map(metaKey);

/** Resolves with the number of shards. Rejects with a BasaltError that names a file if it is missing or damaged. */
export async function restoreDirectory(restore: DirectoryRestore): Promise<number> {
  const { storage, window } = restore;
  new NodeLevel(storage, { info: () => undefined }).begin(window.level);
  const members = {
    voters: [storage.nodeId],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  };
  const replay = new Replay({
    ...restore,
    configurationAt: (index) => encodeConfiguration({ state: members, index }),
  });
  const { standbyRow, isScratch } = restore;
  const first = await replay.replay(FIRST_GROUP);
  const users = isScratch ? [...USER_ROWS.inFirstGroup, metaKey(MetaField.balancer)] : [];
  const own =
    standbyRow === undefined
      ? [...unplacedRows(storage), ...reopeningRows(storage)]
      : [standbyRow(FIRST_GROUP, first)];
  await replay.finish(
    chunkOf([...[...OF_OLD_CLUSTER, ...users, ALL_CHANGE_ROWS].map(deletion), ...own.map(put)]),
  );
  const others =
    storedCatalog(storage)?.groups.filter(({ id, isRemoved }) => id !== FIRST_GROUP && !isRemoved) ?? [];
  for (const { id } of others) {
    const reached = await replay.replay(id);
    const position = standbyRow === undefined ? [] : [put(standbyRow(id, reached))];
    await replay.finish(chunkOf([...OF_OLD_CLUSTER.map(deletion), ...position]));
  }
  return 1 + others.length;
}

/** A change of the catalog, after which its groups follow the members of group 1. Delete the earlier changes first. */
export function unplacedRows(storage: Storage): readonly (readonly [ByteString, ByteString])[] {
  const catalog = storedCatalog(storage);
  if (catalog === undefined) return [];
  const version = catalog.version + 1;
  const rows = rowsOfCatalog({ ...unplaced(catalog, storage.nodeId), version });
  // A node finds only this change, and so reads the whole catalog. The earlier ones would make it delete its replicas.
  return [...rows.map(([key, value]) => [key, value!] as const), [changeKey(version), encodeChange(rows)]];
}

function put([key, value]: readonly [ByteString, ByteString]): ByteString {
  return encodeOperation(OperationTag.put, key, value);
}

function deletion(prefix: ByteString): ByteString {
  return encodeOperation(OperationTag.deleteRange, prefix, prefixEnd(prefix)!);
}
