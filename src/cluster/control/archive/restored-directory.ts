// Builds the data directory of a lone node from an archive.
//
// The entries of all groups up to one timestamp are a state that a crash could have left (README.md says why). So the first start recovers
// transactions and moves as usual. Only the old members must go: further batches end the pending rounds, and delete the rows that name them.
import { Replay } from "../../../storage/archive-files/index";
import type { Destination, LogPoint } from "../../../storage/archive-files/index";
import { prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { encodeConfiguration } from "../../../raft/host/index";
import {
  endWithoutEffects,
  hasLogged,
  readPendingOperations,
  readPendingPart,
} from "../../../database/kv/index";
import { FIRST_CATALOG, FIRST_GROUP, presentGroups } from "../../../database/routing/index";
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
  const build = async (group: number, deleted: readonly ByteString[]): Promise<void> => {
    const reached = await replay.replay(group);
    const position = standbyRow === undefined ? [] : [put(standbyRow(group, reached))];
    await replay.finish(chunkOf([...deleted.map(deletion), ...position]));
  };
  await build(FIRST_GROUP, [...OF_OLD_CLUSTER, ALL_CHANGE_ROWS]);
  const storedGroups = (): readonly number[] => presentGroups(storedCatalog(storage) ?? FIRST_CATALOG);
  const groups = storedGroups();
  for (const group of groups) if (group !== FIRST_GROUP) await build(group, OF_OLD_CLUSTER);
  if (standbyRow !== undefined) return groups.length;
  for (const group of groups) await endRound(replay, storage, group);
  const users = isScratch ? [...USER_ROWS.inFirstGroup, metaKey(MetaField.balancer)] : [];
  const own = [...unplacedRows(storage), ...reopeningRows(storage)];
  await replay.amend(FIRST_GROUP, chunkOf([...[...users, ALL_CHANGE_ROWS].map(deletion), ...own.map(put)]));
  // A round may have changed the catalog.
  return storedGroups().length;
}

/** The first start would end a pending round, too. But its effects may name the old members. */
async function endRound(replay: Replay, storage: Storage, group: number): Promise<void> {
  const part = readPendingPart(storage, group);
  if (part === undefined) return;
  const batches = [endWithoutEffects(part), chunkOf(OF_OLD_CLUSTER.map(deletion))];
  if (part.partners.every((partner) => hasLogged(storage, partner)))
    batches.unshift({ operations: readPendingOperations(storage, group, part), count: part.operationCount });
  await replay.amend(group, {
    operations: Buffer.concat(batches.map(({ operations }) => operations)),
    count: batches.reduce((sum, { count }) => sum + count, 0),
  });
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
