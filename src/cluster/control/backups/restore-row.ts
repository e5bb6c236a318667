// The state of the latest restore, a row of group 1. It keeps jobs from moving keys meanwhile, and lets an interrupted restore go on.
import { Layout } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { GroupRow } from "../group-rows";
import type { OfAttempt } from "./backup-calls";

export interface RestoreRow extends OfAttempt {
  /**
   * - `closing`: groups stop serving. Rows that they may have are untouched.
   * - `loading`: all were empty. Each attempt wipes the rows of the one before.
   * - `opening`: all have the rows of `backup`. From here on, the restore goes only forwards.
   */
  readonly phase: "closing" | "refused" | "loading" | "opening" | "done";
  readonly backup: string;
  /** Users, scripts or settings of `backup` may have been written. No attempt wipes those, so no other backup may follow. */
  readonly isShared?: true | undefined;
}

export const RESTORE_ROW = new GroupRow(
  metaKey(MetaField.restore),
  Layout.bytes().format(1),
  "The state of a restore",
);

export function encodeRestore({ move, attempt, phase, backup, isShared }: RestoreRow): ByteString {
  return RESTORE_ROW.encode(JSON.stringify({ move, attempt, phase, backup, isShared }));
}

/** Throws BasaltError CORRUPT_ROW. */
export function storedRestore(storage: Pick<Storage, "get">): RestoreRow | undefined {
  const json = RESTORE_ROW.read(storage);
  return json === undefined ? undefined : (JSON.parse(json) as RestoreRow);
}

export function isRestoring(storage: Pick<Storage, "get">): boolean {
  return isUnderWay(storedRestore(storage));
}

export function isUnderWay(row: RestoreRow | undefined): row is RestoreRow {
  return row !== undefined && row.phase !== "done" && row.phase !== "refused";
}
