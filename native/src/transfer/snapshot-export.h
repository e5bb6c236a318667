// Writes all rows of a group to table files, from a pinned snapshot of the data. Another node ingests them
// (transfer/group-changes.h).
//
// Together the files cover the whole range of the group. Each begins with a range tombstone over its own part, so
// ingesting it replaces all rows that the receiver has there:
//
//   kv_data     group ‖ 00              tombstones   group ‖ 40      group ‖ 41
//   ├─ file 0 ──┼─ file 1 ──┼─ file 2 ──┤            ├─ file 3 ──────┤
//
// The export runs in parts, as a walk of the loader pool. It keeps no iterator between two parts, because an iterator
// also pins memtables.
//
// One thread at a time uses an export. Failures concern only the export, unless the data cannot be read.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>

#include "base/outcome.h"
#include "formats/snapshot-description.h"
#include "instances/instances.h"
#include "instances/snapshots.h"
#include "reports/events.h"
#include "reports/statistics.h"
#include "rocksdb/iterator.h"
#include "rocksdb/sst_file_writer.h"

namespace basalt {

class SnapshotExport {
 public:
  struct Limits {
    /** A file is cut when it reaches this size. */
    uint64_t file_bytes = 0;
    /** Limits how fast rows are read and written. 0 means no limit. */
    uint64_t bytes_per_second = 0;
  };

  /** `description` has no files yet. */
  SnapshotExport(const Instances* instances, EventQueue* events, Statistics* statistics, SnapshotHandle snapshot,
                 SnapshotDescription description, std::string directory, Limits limits);

  /** Does one part of the work and returns whether more is left. */
  bool Continue(const std::atomic<bool>& stop);
  /** Codes: SNAPSHOT_FAILED. */
  const Outcome& outcome() const { return outcome_; }
  const SnapshotDescription& description() const { return description_; }

 private:
  /** Whether the export is ahead of its permitted speed. Waits for a moment in that case. */
  bool IsAhead() const;
  /** Writes rows until the part or the file is full. */
  Status WritePart(const std::atomic<bool>& stop);
  Status OpenFile();
  /** Ends the current file. It covers the range up to `end`, where the next one begins. */
  Status FinishFile(const std::string& end);
  /** Reports unreadable rows that an iterator may skip silently. */
  Status CheckReadable(const std::string& from, const std::string& to) const;
  uint64_t PartBytes() const;
  rocksdb::ReadOptions ScanOptions(const Slice* upper) const;
  ColumnFamilyHandle* family() const;
  /** The end of the group's range in the current column family. */
  std::string FamilyEnd() const;

  const Instances* const instances_;
  EventQueue* const events_;
  Statistics* const statistics_;
  SnapshotHandle snapshot_;
  SnapshotDescription description_;
  const std::string directory_;
  const Limits limits_;
  const std::chrono::steady_clock::time_point start_;

  SnapshotFamily family_ = SnapshotFamily::kKeyValues;
  std::unique_ptr<rocksdb::SstFileWriter> writer_;
  /** Where the current file's range begins, and the first key that is not written yet. */
  std::string file_begin_;
  std::string next_key_;
  uint64_t written_bytes_ = 0;
  Outcome outcome_;
};

/** The path of a snapshot's file, in the directory of an export or of a received snapshot. */
std::string SnapshotFilePath(const std::string& directory, size_t file);

}  // namespace basalt
