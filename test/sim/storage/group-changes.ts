// Changes of a whole group on the disk of the in-memory twin: a restored snapshot, or the removal of the group.
//
// Such a change touches rows and log, which are separate instances in a real node. A record in the log instance makes
// them agree after a crash:
//
//   1. sync the record      a crash now: the group is unchanged, and the record is dropped
//   2. change the rows      a crash now: the next start finds the new rows and does step 3
//   3. change the log, and delete the record with the same write
//
// A removal cannot tell from the rows how far it came, so the next start repeats it.
import type { AppliedRecord } from "../../../src/storage/engine/types";
import type { RestoredState } from "../../../src/storage/engine/group-snapshot";
import { GroupLog } from "./group-log";
import { OrderedMap } from "./ordered-map";
import type { RowImage } from "./ordered-map";
import { groupRange, ingestFile } from "./snapshot-files";

export type GroupChange =
  | { readonly kind: "restore"; readonly applied: AppliedRecord; readonly state: RestoredState }
  | { readonly kind: "remove" };

/** The group's log after the change. undefined if the group is removed. */
export function changedLog(group: number, change: GroupChange): GroupLog | undefined {
  if (change.kind === "remove") return undefined;
  const log = new GroupLog(group);
  log.hardState = change.state.hardState;
  log.configuration = Buffer.from(change.state.configuration);
  log.truncatedIndex = change.applied.index;
  log.truncatedTerm = change.applied.term;
  return log;
}

/** The rows after `files` have replaced those of the group. Without files, the group has no rows. */
export function changedRows(image: RowImage, group: number, files: readonly Buffer[]): RowImage {
  const rows = new OrderedMap(image);
  const { lower, upper } = groupRange(group);
  if (files.length === 0) rows.deleteRange(lower, upper);
  for (const file of files) ingestFile(rows, file);
  return rows.image();
}
