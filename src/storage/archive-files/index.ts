// The door of storage/archive-files/: the files of a continuous backup.
export { ArchiveFiles, DamagedFile } from "./archive-files";
export type { Wait } from "./archive-files";
export { outcomeOf, writeBase } from "./bases";
export type { Destination } from "./chain-reader";
export { areSameTime, chainOf, historiesOf, holeError, shardsOf, spansOf } from "./chains";
export type { Chain } from "./chains";
export { lastFileOf, listingOf, listingOfAll } from "./file-names";
export type { ShardFile } from "./file-names";
export { join, joinableRuns } from "./joining";
export { deleteAll, needlessFiles } from "./pruning";
export { readAhead } from "./read-ahead";
export { Replay } from "./replay";
export { Segment, momentOf, pagesOf } from "./segments";
export type { Moment, SegmentStart } from "./segments";
export { ShardTail } from "./shard-tail";
export type { ArchivedBatch } from "./shard-tail";
export { extendedSpans, trimmedSpans, trustedAfter } from "./spans";
export type { ShardProgress } from "./spans";
export { withoutConditions } from "./stores/object-store";
export { archiveOpener } from "./stores/open-archive";
export type { ArchivePlace, OpenArchive } from "./stores/open-archive";
export { audit, isKnown, verify } from "./verification";
export type { Audit } from "./verification";
export { WRITE_EVERY_MS, existingWindow, readWindow, restOf, writeWindow, writeWindowCopy } from "./window";
export type {
  ArchiveWindow,
  Incident,
  LogPoint,
  Loss,
  ShardEnd,
  Span,
  StoredWindow,
  TimeRange,
} from "./window";
export { goesBack } from "./right-parts";
export { latestOf, spanAt, spanWithStamp, timesOf } from "./window-times";
