// Frees the disk space of compacted log entries when writes have stopped.
//
// The log thread deletes compacted entries, but RocksDB frees their space only when further writes cause a compaction.
// Without this class, a node would keep hundreds of megabytes of dead entries after a large import.
//
// Safe on every thread.
#pragma once

#include <cstdint>
#include <mutex>

#include "instances/instances.h"
#include "log/group-table.h"
#include "reports/statistics.h"

namespace basalt {

class LogSpace {
 public:
  LogSpace(const Instances* instances, const GroupTable* groups, const Statistics* statistics)
      : instances_(instances), groups_(groups), statistics_(statistics) {}

  /**
   * Rewrites the tables of the log if little was logged since the last call, and compacted entries occupy much space.
   * Blocks meanwhile.
   */
  void Reclaim();

 private:
  uint64_t CompactedBytes() const;
  bool IsWorthRewriting() const;

  const Instances* const instances_;
  const GroupTable* const groups_;
  const Statistics* const statistics_;

  /** Held during Reclaim. */
  std::mutex mutex_;
  /** The bytes that were logged before the last call. */
  uint64_t logged_bytes_ = 0;
  /** The writes of the log before the tables were last examined. */
  uint64_t examined_writes_ = UINT64_MAX;
};

}  // namespace basalt
