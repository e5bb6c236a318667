// Knows the first time in one expiry index. RocksDB finds it only by stepping over all deleted rows before it, and those may be millions.
//
// The front counts the rows of each time below a horizon. When the last of them is deleted, it reads on from the horizon. Example:
// sessions are renewed for an hour, and leave many deleted rows. A lock for a second comes and goes. The front still has the
// first sessions then, and reads nothing.
//
// It belongs to the thread that writes its index.
#pragma once

#include <map>
#include <vector>

#include "tallies/tally-rows.h"

namespace basalt {

class ExpiryFront {
 public:
  ExpiryFront() : ExpiryFront(0) {}
  /** For a stored index with this first time. 0 if it is empty. */
  explicit ExpiryFront(uint64_t first_ms) : horizon_ms_(first_ms == 0 ? kEndOfTime : first_ms) {}

  /** The next write adds a row (1) or deletes one (−1). */
  void Change(uint64_t ms, int rows) { changes_.push_back({ms, rows}); }
  /** Call this before that write, if the index has rows after it. Finds the time of the first one. */
  Status Settle(RowWalker* index, uint32_t group, TallyId id, ExpiryKind kind, uint64_t* first_ms);

 private:
  /** Counts the changes from this time up to the horizon. */
  void TakeChanges(uint64_t from_ms);

  std::map<uint64_t, int64_t> rows_by_time_;
  uint64_t horizon_ms_;
  std::vector<std::pair<uint64_t, int>> changes_;
};

}  // namespace basalt
