// Empties a segment. Its live values move to a segment of values, and the Raft entries that are still needed move into their
// rows. A row that has changed meanwhile is left alone. No reader can see a difference, so replicas need not agree on moves.
//
// Only for the collector's thread, and not while a group is restored or removed.
#pragma once

#include <span>

#include "instances/write-ahead-log.h"
#include "values/segment-use.h"

namespace basalt {

class SegmentMover {
 public:
  SegmentMover(const Instances* instances, WriteAheadLog* log, uint64_t segment_bytes)
      : instances_(instances), log_(log), writer_(&instances->segments, SegmentKind::kValues, segment_bytes) {}

  /** Afterwards no current row refers to the segment. Rows on disk still may, until the data is flushed. */
  Status Move(const SegmentContent& content);
  /** Closes the open segment of values, so that it can be emptied itself. */
  Status Close() { return writer_.Close(); }

 private:
  Status MoveEntries(std::span<const OwnedValue> entries);
  Status MoveValues(std::span<const LiveValue> values);
  Status WriteData(rocksdb::WriteBatch* batch) const;

  const Instances* const instances_;
  WriteAheadLog* const log_;
  SegmentWriter writer_;
};

}  // namespace basalt
