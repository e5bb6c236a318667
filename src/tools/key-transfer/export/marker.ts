// The key in which the target notes how far an export is. It is written after the keys, so whichever earlier state the target
// has after a restart, its marker says where to go on.
//
//   1 <feed> <id of an entry> <databases, or -> <cursor> <run>[ <database map>]
//
// Example, while databases 14 and 15 are still to be copied: "1 export-5d41402abc4b 1798113600000-512 14,15 7340032 9f3a07c1".
import type { Reply } from "../../../formats/resp/index";

export const MARKER = "basalt:export";
const FORM = /^1 ([\w.-]+) (\d+-\d+) (-|\d+(?:,\d+)*) (\d+) (\w+)(?: ([\d, ]+))?$/;

export interface ExportCheckpoint {
  /** The feed's name. A single copy has one, too, but no feed. */
  readonly feed: string;
  /** The target has all changes up to this entry, except in `uncopied`. */
  readonly position: string;
  /** The databases of Basalt whose scan is not complete. */
  readonly uncopied: readonly number[];
  /** Where the scan of the first of these goes on. */
  readonly cursor: string;
  /** Differs for each start of the command, so that it notices when another one takes over. */
  readonly run: string;
  /** `DatabaseMap.text` */
  readonly map: string;
}

export function markerText({ feed, position, uncopied, cursor, run, map }: ExportCheckpoint): string {
  return `1 ${feed} ${position} ${uncopied.join(",") || "-"} ${cursor} ${run} ${map}`.trimEnd();
}

export function checkpointIn(marker: Reply): ExportCheckpoint | undefined {
  const match = typeof marker === "string" ? FORM.exec(marker) : null;
  if (match === null) return undefined;
  const [, feed = "", position = "", databases = "", cursor = "", run = "", map = ""] = match;
  const uncopied = databases === "-" ? [] : databases.split(",").map(Number);
  return { feed, position, uncopied, cursor, run, map };
}
