// Views of several groups are pinned at different moments, and keys may move in between:
//
//   source   owns slot 7 ──────── Release ─────────────────▶
//   target   ──────────────────────────────── Own ─ owns 7 ▶
//            a            b                c           d       source at a and target at d: slot 7 is read twice
//                                                              source at c and target at b: it is missing
//
// So they are joined only if each slot belongs to exactly one of them.
import { SLOT_COUNT } from "../../base/primitives/index";
import type { KeySet } from "./key-set";
import type { Route } from "./route";

export interface OwningView {
  readonly group: number;
  /** undefined if the group has never taken part in a move. */
  readonly owned: KeySet | undefined;
}

/**
 * `routes` tell the slots of groups that have never taken part in a move. They must be older than the views: a later catalog may give
 * such a group slots that its view has not received yet.
 */
export function coverAllSlots(views: readonly OwningView[], routes: readonly Route[] | undefined): boolean {
  const unmoved = new Set(views.filter(({ owned }) => owned === undefined).map(({ group }) => group));
  if (unmoved.size === views.length || (unmoved.size > 0 && routes === undefined)) return true;
  const ranges = views.flatMap(({ owned }) => owned?.slotRanges ?? []);
  for (const { group, start, end } of routes ?? []) if (unmoved.has(group)) ranges.push([start, end]);
  ranges.sort(([one], [other]) => one - other);
  return (
    ranges.at(-1)?.[1] === SLOT_COUNT && ranges.every(([start], at) => start === (ranges[at - 1]?.[1] ?? 0))
  );
}
