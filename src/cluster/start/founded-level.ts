// The level at which this node has founded its cluster. Some defaults differ between a new cluster and an upgraded one.
import { getU32String, u32String } from "../../storage/index";
import type { Storage } from "../../storage/index";

/** format u8 (1) ‖ level u32 */
const RECORD = "founded level";
const FORMAT = "\x01";

export function noteFoundedLevel(storage: Pick<Storage, "writeMetadata">, level: number): void {
  storage.writeMetadata(RECORD, FORMAT + u32String(level));
}

/** 0 if the node has joined its cluster, or has founded it with a release that did not note the level. */
export function foundedLevelOf(storage: Pick<Storage, "readMetadata">): number {
  const record = storage.readMetadata(RECORD);
  return record?.startsWith(FORMAT) === true ? getU32String(record, 1) : 0;
}
