// Builds the data directory of a lone node from an archive.
//
// The entries of all groups up to one timestamp are a state that a crash could have left (README.md says why). So the first start recovers
// transactions and moves as usual. Only the old members must go: a last batch in each group deletes the rows that name them.
import { Replay } from "../../archive/index";
import type { Destination } from "../../archive/index";
import { prefixEnd } from "../../base/index";
import type { ByteString } from "../../base/index";
import { encodeConfiguration } from "../../raft/host/index";
import { FIRST_GROUP } from "../../routing/index";
import type { Catalog } from "../../routing/index";
import { MetaField, OperationTag, USER_ROWS, metaKey } from "../../storage/index";
import type { Storage } from "../../storage/index";
import {
  ALL_CHANGE_ROWS,
  changeKey,
  decodeCatalog,
  encodeChange,
  rowsOfCatalog,
} from "../catalog/catalog-rows";
import { rowsBelow } from "../group-rows";
import { NodeLevel } from "../level/node-level";
import { chunkOf, encodeOperation } from "../moves/chunk";

export interface DirectoryRestore extends Destination {
  /** Of a new directory. */
  readonly storage: Storage;
  /** Leaves out users, stored settings and the balancer, for a directory from which only keys are taken. */
  readonly isScratch: boolean;
  readonly read: (bytes: number) => void;
}

const { node, logEnds, departure, replicaEpoch, failovers, archive, archiveChain } = MetaField;
const OF_OLD_CLUSTER = [node, logEnds, departure, replicaEpoch, failovers, archive, archiveChain].map(
  metaKey,
);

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
  await replay.replay(FIRST_GROUP);
  const catalog = storedCatalog(storage);
  const users = restore.isScratch ? [...USER_ROWS.inFirstGroup, metaKey(MetaField.balancer)] : [];
  await replay.finish(
    chunkOf([
      ...[...OF_OLD_CLUSTER, ...users, ALL_CHANGE_ROWS].map(deletion),
      ...unplaced(catalog, storage.nodeId),
    ]),
  );
  const others = catalog?.groups.filter(({ id, isRemoved }) => id !== FIRST_GROUP && !isRemoved) ?? [];
  for (const { id } of others) {
    await replay.replay(id);
    await replay.finish(chunkOf(OF_OLD_CLUSTER.map(deletion)));
  }
  return 1 + others.length;
}

/** undefined for a cluster that has always had one shard. */
function storedCatalog(storage: Storage): Catalog | undefined {
  const rows = [...rowsBelow(storage, metaKey(MetaField.catalog))];
  if (rows.length === 0) return undefined;
  return decodeCatalog(
    rows.map(([key]) => key),
    rows.map(([, value]) => value),
  );
}

/** The puts of a change of the catalog, after which its groups follow the members of group 1. */
function unplaced(catalog: Catalog | undefined, self: number): ByteString[] {
  if (catalog === undefined) return [];
  const groups = catalog.groups.map(({ id, isRemoved }) => ({ id, isRemoved, founders: [self] }));
  const version = catalog.version + 1;
  const rows = rowsOfCatalog({ ...catalog, version, groups });
  // A node finds only this change, and so reads the whole catalog. The earlier ones would make it delete its replicas.
  const change = [changeKey(version), encodeChange(rows)] as const;
  return [...rows, change].map(([key, value]) => encodeOperation(OperationTag.put, key, value!));
}

function deletion(prefix: ByteString): ByteString {
  return encodeOperation(OperationTag.deleteRange, prefix, prefixEnd(prefix)!);
}
