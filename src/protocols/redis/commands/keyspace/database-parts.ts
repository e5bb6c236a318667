// A logical database, of which each group has a part. The keys of all parts have one common order: by slot, then by hash.
import { allReady, loaded } from "../../../../database/kv/index";
import type { NotReady, Page, Reader, ScanLimits, Steps } from "../../../../database/kv/index";
import type { GroupView } from "../../keyspace/group-view";
import { keyAtCursor } from "./scan-cursor";

export interface DatabasePart {
  readonly reader: Reader;
  /** The physical id of the database in this group. */
  readonly database: number;
}

export function partsOf(views: readonly GroupView[], logical: number): readonly DatabasePart[] {
  return views.map(({ reader }) => ({ reader, database: reader.database(logical) }));
}

/** Reads the header rows between two places, in all parts at once. Returns a page of each part. */
export function scanParts(
  parts: readonly DatabasePart[],
  from: number,
  to: number,
  limits: ScanLimits,
): Steps<readonly Page[]> {
  return loaded(() => pagesOfParts(parts, from, to, limits));
}

export function pagesOfParts(
  parts: readonly DatabasePart[],
  from: number,
  to: number,
  limits: ScanLimits,
): readonly Page[] | NotReady {
  return allReady(
    parts.map(({ reader, database }) =>
      reader.scan(keyAtCursor(database, from), keyAtCursor(database, to), limits),
    ),
  );
}
