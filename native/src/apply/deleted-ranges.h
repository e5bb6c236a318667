// Frees the disk space of large deletions.
//
// RocksDB frees the space of deleted rows when it compacts the tables that hold them. If little is written afterwards, that
// happens late or never. So this class remembers the deleted ranges and requests compactions for the large ones. Each compaction
// moves a deletion down by one level, so several may be necessary. Small deletions wait for ordinary compactions, unless together they are a
// large part of their group, as after a move of scattered slots.
//
// The ranges are lost when the process ends. Nothing but disk space depends on them.
//
// Safe on every thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "instances/instances.h"

namespace basalt {

/** The keys from `begin` up to, but not including, `end`. They contain the group. */
struct DeletedRange {
  std::string begin;
  std::string end;
  /** How often a compaction was requested. */
  int requests = 0;
};

class DeletedRanges {
 public:
  explicit DeletedRanges(const Instances* instances) : instances_(instances) {}

  /** Notes deletions that were applied. */
  void Add(std::vector<DeletedRange> ranges);
  bool empty() const { return count_ == 0; }
  /**
   * Requests compactions for ranges that still occupy much space, and forgets all others. Returns whether some of these deletions
   * may not have reached a table yet, so that a flush is necessary. Reads table indexes from the disk.
   */
  bool RequestCompactions();

 private:
  uint64_t BytesOnDisk(const DeletedRange& range) const;

  const Instances* const instances_;
  std::mutex mutex_;
  std::vector<DeletedRange> ranges_;
  std::atomic<size_t> count_{0};
};

}  // namespace basalt
