// The changes by which leaders make the shards agree again, after a recovery has taken some of them back in time.
import {
  MAX_GENERATION,
  MAX_REPLICA_ID,
  generationOfReplica,
  keyHashOfString,
  nodeOfReplica,
  reached,
} from "../../../base/primitives/index";
import type { GroupState } from "../../../database/facade/index";
import {
  FEED_LIST_ROW,
  FeedList,
  decodeOwnership,
  encodeOwnership,
  notReady,
} from "../../../database/kv/index";
import type { GroupSession, OwnershipRow } from "../../../database/kv/index";
import type { Answer } from "../../peers/index";
import {
  FIRST_GROUP,
  KeySet,
  addGroup,
  moveRoutes,
  presentGroups,
  withReplicas,
} from "../../../database/routing/index";
import type { ValueOf } from "../administration/message";
import { refused } from "../administration/refusals";
import { isRestoring } from "../backups/restore-row";
import type { ClusterScope } from "../cluster-scope";
import type { Jobs } from "../jobs/jobs";
import { Tenure } from "../moves/tenure";
import { settleOwners } from "./key-owners";
import type { MEND, NewOwners, OWNERS, PLACES, READ_TABLES, ShardReplicas } from "./recovery-messages";
import { OTHER_SHARED_ROWS, TABLE_ROWS, packTables, sharedRowsOf, unpackTables } from "./shared-copies";
import type { SharedRows } from "./shared-copies";

export interface MendingScope extends ClusterScope {
  readonly jobs: Pick<Jobs, "list" | "abandon">;
  readonly state: Pick<GroupState, "tableCopies">;
}

export const AGAIN = refused("ABORTED", "The shard has changed meanwhile. Survey it again.");
const BAD_ROW = refused("INVALID_ARGUMENT", "The request has a damaged ownership row.");

export class Mending {
  constructor(private readonly scope: MendingScope) {}

  /** On the leader of group 1. Takes one step: stores the replica sets, or else retires the id of a group that the catalog has forgotten. */
  async places({ catalogVersion, places, highestPartner }: ValueOf<typeof PLACES>): Promise<Answer<object>> {
    const { self, catalog } = this.scope;
    if (!places.every(isValid)) return refused("INVALID_ARGUMENT", "The request has an invalid replica set.");
    const outcome = await catalog.writer.changePastLocks(catalogVersion, (current) => {
      if (places.length > 0)
        return withReplicas(current, new Map(places.map(({ shard, ...set }) => [shard, set])));
      if (current.nextGroup > highestPartner) return "needless";
      reached("a recovery retires a group that the catalog has forgotten");
      const change = addGroup(current, [self]);
      return { ...change, groups: change.groups.map((group) => ({ ...group, isRemoved: true })) };
    });
    return outcome === "changed" ? { value: {} } : AGAIN;
  }

  /** On the leader of group 1: routes each key to its owner, and ends all jobs. Answers with the rows that groups have to store. */
  async owners({ shards }: ValueOf<typeof OWNERS>): Promise<Answer<NewOwners>> {
    const { catalog, jobs, storage, evaluator } = this.scope;
    const rows = new Map<number, OwnershipRow | undefined>();
    for (const { shard, ownership } of shards) {
      const row = rowOf(ownership);
      if (row === "damaged") return BAD_ROW;
      rows.set(shard, row);
    }
    const groups = presentGroups(catalog.routes.catalog);
    if (!evaluator.available || !catalog.isCurrent) return AGAIN;
    if (groups.length !== rows.size || !groups.every((group) => rows.has(group))) return AGAIN;
    // The groups of an unfinished restore own nothing on purpose.
    if (isRestoring(storage)) return { value: { changes: [], isSettled: true } };
    const settlements = settleOwners(rows, catalog.routes.catalog, jobs.list());
    const changes = settlements.flatMap(({ group, row }) =>
      row ? [{ shard: group, ownership: encodeOwnership(row) }] : [],
    );
    // Only the present routes and jobs tell which rows a group without an ownership row may have.
    const firstRows = changes.filter(({ shard }) => rows.get(shard) === undefined);
    if (firstRows.length > 0) return { value: { changes: firstRows, isSettled: false } };
    let isSettled = settlements.every(({ row, isWiping }) => row === undefined && !isWiping);
    for (const { group, keys } of settlements) {
      const misrouted = keys.without(KeySet.ofGroup(catalog.routes.catalog, group));
      if (misrouted.isEmpty) continue;
      reached("a recovery routes keys to their owner");
      isSettled = false;
      const { version } = catalog.routes.catalog;
      const outcome = await catalog.writer.change<never>(version, (current, now) =>
        moveRoutes(current, misrouted, group, now),
      );
      if (outcome !== "changed") return AGAIN;
    }
    const lastMove = Math.max(...Array.from(rows.values(), (row) => row?.lastMove ?? 0));
    if (!(await jobs.abandon("a recovery has ended it", lastMove))) return AGAIN;
    return { value: { changes, isSettled } };
  }

  /** On the leader of the group that has the newest definitions of tables. */
  tables({ shard, oldestRevision }: ValueOf<typeof READ_TABLES>): Answer<{ tables: Uint8Array }> {
    const { replicas, storage, state } = this.scope;
    if (replicas.find(({ group }) => group === shard)?.evaluator.available !== true) return AGAIN;
    reached("a recovery finds different definitions of tables");
    const rows = sharedRowsOf(storage, shard, TABLE_ROWS);
    return { value: { tables: packTables(state.tableCopies?.renewed(rows, oldestRevision) ?? rows) } };
  }

  /** On the group's leader: stores its ownership row, and the rows that all groups share. Its feeds get a gap. */
  async shard(request: ValueOf<typeof MEND>): Promise<Answer<object>> {
    const { shard, before, after } = request;
    const { replicas, scheduler, state } = this.scope;
    const row = rowOf(after);
    if (row === "damaged") return BAD_ROW;
    const tables = request.tables.length === 0 ? undefined : unpackTables(request.tables, state.tableCopies);
    if (tables === "damaged")
      return refused("INVALID_ARGUMENT", "The request has damaged definitions of tables.");
    const replica = replicas.find(({ group }) => group === shard);
    if (replica?.evaluator.available !== true) return AGAIN;
    const { evaluator, raft } = replica;
    const { ownership } = evaluator;
    const tenure = new Tenure(evaluator, scheduler);
    const outcome = await tenure.settle(
      tenure.evaluate((session) => {
        if ((ownership.row === undefined ? "" : encodeOwnership(ownership.row)) !== before) return "stale";
        // This waits for a transaction that changes shared rows.
        if (session.get(FEED_LIST_ROW) === notReady) return notReady;
        if (!this.shareRows(session, request, tables)) return "stale";
        if (row !== undefined) ownership.write(session, row);
        return session.hasWritten ? "changed" : "same";
      }),
    );
    // A new term drops the cached rows and the work of the move, and begins to delete the garbage.
    if (outcome === "changed") raft.renewTerm();
    return outcome === "changed" || outcome === "same" ? { value: {} } : AGAIN;
  }

  /** Returns false, and writes nothing, if a change of these rows is not applied yet. A group without any takes those of group 1. */
  private shareRows(
    session: GroupSession,
    request: ValueOf<typeof MEND>,
    newest: SharedRows | undefined,
  ): boolean {
    const { storage, state } = this.scope;
    const revisionOf = (rows: SharedRows): number => state.tableCopies?.revisionOf(rows) ?? 0;
    const tables = sharedRowsOf(storage, request.shard, TABLE_ROWS);
    const others = sharedRowsOf(storage, request.shard, OTHER_SHARED_ROWS);
    const offered = newest ?? (tables.size === 0 ? sharedRowsOf(storage, FIRST_GROUP, TABLE_ROWS) : tables);
    const own = new Map([...tables, ...others]);
    const wanted = new Map([
      ...(revisionOf(offered) > revisionOf(tables) ? offered : tables),
      ...(request.copiesFirst || others.size === 0
        ? sharedRowsOf(storage, FIRST_GROUP, OTHER_SHARED_ROWS)
        : others),
    ]);
    if ([...own.keys(), ...wanted.keys()].some((key) => session.get(key) !== (own.get(key) ?? null)))
      return false;
    const feeds = wanted.get(FEED_LIST_ROW);
    if (feeds !== undefined)
      wanted.set(FEED_LIST_ROW, FeedList.decode(feeds).recovered(markOf(request.attempt)).encode());
    for (const key of own.keys()) if (!wanted.has(key)) session.delete(key);
    for (const [key, value] of wanted) if (own.get(key) !== value) session.put(key, value);
    return true;
  }
}

/** Far from the counts of restores, and with room for more of them. */
function markOf(attempt: string): number {
  return 2 ** 30 + (keyHashOfString(attempt) >>> 2);
}

function isValid({ shard, epoch, settledEpoch, voters, learners, leaving }: ShardReplicas): boolean {
  const ids = [...voters, ...learners, ...leaving];
  const isId = (id: number): boolean =>
    Number.isInteger(id) && id > 0 && id <= MAX_REPLICA_ID && generationOfReplica(id) <= epoch;
  const hasEpochs = settledEpoch < epoch && epoch <= MAX_GENERATION;
  const isOnePerNode = new Set(ids.map(nodeOfReplica)).size === ids.length;
  return shard !== FIRST_GROUP && hasEpochs && voters.length > 0 && ids.every(isId) && isOnePerNode;
}

/** The text comes from outside. */
function rowOf(text: string): OwnershipRow | undefined | "damaged" {
  if (text === "") return undefined;
  try {
    const row = decodeOwnership(text)!;
    const sets = [row.owned, row.garbage, row.move === undefined ? KeySet.EMPTY : row.move.keys];
    return sets.every((keys) => keys instanceof KeySet) && Number.isSafeInteger(row.lastMove)
      ? row
      : "damaged";
  } catch {
    return "damaged";
  }
}
