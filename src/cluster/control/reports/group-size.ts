// Estimates the size of a group's rows.
//
// RocksDB measures only flushed rows, and a small database may flush nothing for days. The tallies know all keys and items, but before
// compression. So they count as far as the memtables could hold them.
import { Space, spaceRange, spacesWhere } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";

export type SizedStorage = Pick<Storage, "measureGroup" | "readTallies" | "memory" | "loadScan">;

const TALLIED_SPACES = [Space.element, ...spacesWhere(({ isTallied }) => isTallied === true)];
/** Ordered keys have no tally. In a group that is smaller than a page, their first page stands in for it. */
const PAGE = { maxRows: 1000, maxBytes: 1024 * 1024 } as const;
const ORDERED_VALUES = [Space.ordered, Space.orderedValue];

export function estimateSize(storage: SizedStorage, group: number, done: (bytes: number) => void): void {
  const tallies = TALLIED_SPACES.flatMap((space) => storage.readTallies(group, space));
  const { memtableBytes } = storage.memory();
  storage.measureGroup(group, (flushedBytes) => {
    const add = (bytes: number, [space, ...rest]: readonly number[]): void => {
      if (space === undefined) return done(Math.max(flushedBytes, Math.min(bytes, memtableBytes)));
      storage.loadScan(group, { ...spaceRange(space), ...PAGE }, ({ keys, values }) =>
        add(
          [...keys, ...values].reduce((sum, { length }) => sum + length, bytes),
          rest,
        ),
      );
    };
    const talliedBytes = tallies.reduce((sum, { bytes }) => sum + bytes, 0);
    add(talliedBytes, flushedBytes < PAGE.maxBytes ? ORDERED_VALUES : []);
  });
}
