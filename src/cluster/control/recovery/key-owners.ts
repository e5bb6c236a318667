// Gives each key one owner after shards have gone back to different moments of their moves. Pure functions.
//
// A key goes to the first of these, so it stays with its newest complete rows:
//
//   1. the group whose ownership row has it, and of several the one with the latest move
//   2. a source that has released it, and still has its rows
//   3. a group without such a row that had it before all moves
//   4. its group by the catalog. Its rows are lost, and parts of a copy are deleted first
import type { OwnershipRow } from "../../../database/kv/index";
import { KeySet } from "../../../database/routing/index";
import type { Catalog } from "../../../database/routing/index";
import type { Job } from "../jobs/job";

export interface Settlement {
  readonly group: number;
  /** The catalog has to route these keys to the group. */
  readonly keys: KeySet;
  /** undefined if the group's row can stay. */
  readonly row: OwnershipRow | undefined;
  /** The group owns some of its keys only when it has deleted their old rows. */
  readonly isWiping: boolean;
}

/** `rows` has every group. `jobs` are those of group 1, oldest first. */
export function settleOwners(
  rows: ReadonlyMap<number, OwnershipRow | undefined>,
  catalog: Pick<Catalog, "routes" | "orderedRoutes">,
  jobs: readonly Pick<Job, "moved" | "current">[],
): Settlement[] {
  const groups = Array.from(rows, ([group, stored]) => {
    const routed = KeySet.ofGroup(catalog, group);
    const row = stored ?? { owned: beforeMoves(group, routed, jobs), garbage: KeySet.EMPTY, lastMove: 0 };
    return { group, routed, row, hasRow: stored !== undefined, keys: KeySet.EMPTY };
  });
  // Within one move, a target that owns the keys is ahead of a source that still sends them.
  const rankOf = ({ lastMove, move }: OwnershipRow): number => 2 * lastMove + Number(move === undefined);
  groups.sort((one, other) => rankOf(other.row) - rankOf(one.row));
  let free = KeySet.ALL;
  const grant = (claimOf: (group: (typeof groups)[number]) => KeySet): void => {
    for (const each of groups) {
      const granted = claimOf(each).intersect(free);
      each.keys = each.keys.union(granted);
      free = free.without(granted);
    }
  };
  grant(({ row, hasRow }) => (hasRow ? row.owned : KeySet.EMPTY));
  grant(({ row }) => keysIn(row, "released"));
  grant(({ row }) => row.owned);
  grant(({ routed }) => routed);
  return groups.map(({ group, routed, row, hasRow, keys }) => {
    // A group without a row takes writes for all that is routed to it, also while the recovery runs.
    const strays = hasRow ? KeySet.EMPTY : routed.union(sentTo(group, rows)).without(keys);
    const partial = row.garbage.union(keysIn(row, "receiving")).union(strays);
    const owned = keys.without(partial);
    const garbage = partial.union(row.owned.union(keysIn(row, "released")).without(keys));
    const stays = row.move === undefined && owned.covers(row.owned) && row.owned.covers(owned);
    const next = stays && strays.isEmpty ? undefined : { owned, garbage, lastMove: row.lastMove };
    return { group, keys, row: next, isWiping: !owned.covers(keys) };
  });
}

function keysIn({ move }: OwnershipRow, phase: "released" | "receiving"): KeySet {
  return move?.phase === phase ? move.keys : KeySet.EMPTY;
}

/** Sources announce the target of released keys, ahead of the catalog. */
function sentTo(group: number, rows: ReadonlyMap<number, OwnershipRow | undefined>): KeySet {
  let keys = KeySet.EMPTY;
  for (const row of rows.values())
    if (row?.move?.phase === "released" && row.move.target === group) keys = keys.union(row.move.keys);
  return keys;
}

function beforeMoves(group: number, routed: KeySet, jobs: readonly Pick<Job, "moved" | "current">[]): KeySet {
  return jobs
    .flatMap(({ moved, current }) => [...moved, current ?? []].flat())
    .reduceRight((keys, leg) => {
      if (leg.source === group) return keys.union(leg.keys);
      return leg.target === group ? keys.without(leg.keys) : keys;
    }, routed);
}
