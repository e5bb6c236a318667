// Segments of cluster level 5 differ only by their names, which have no link to the segment before.
import type { ArchiveFiles, Segment } from "../../../../src/storage/archive-files/index";
import { fileName } from "../../../../src/storage/archive-files/file-names";

export function writeUnlinked(segment: Segment, files: ArchiveFiles): Promise<void> {
  const { last, lastMs, bytes } = segment;
  const name = fileName(1, "segments", { history: 0, first: segment["start"].first, last, lastMs });
  return files.write(name, segment["frames"], bytes);
}
