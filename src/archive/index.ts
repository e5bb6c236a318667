// The door of archive/: the files of a continuous backup.
export { ArchiveFiles } from "./archive-files";
export { outcomeOf, writeBase } from "./bases";
export { filesOf } from "./file-names";
export type { ShardFile } from "./file-names";
export { prune } from "./pruning";
export { Replay } from "./replay";
export { Segment, momentOf, pagesOf } from "./segments";
export type { Moment } from "./segments";
export { openArchive } from "./stores/open-archive";
export type { ArchivePlace, OpenArchive } from "./stores/open-archive";
export { verify } from "./verification";
export { existingWindow, extendedSpans, readWindow, timesOf, trimmedSpans, writeWindow } from "./window";
export type { ArchiveWindow, ShardProgress, Span } from "./window";
