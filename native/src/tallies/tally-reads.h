// Counts and searches by time, from the tallies in a snapshot. test/sim/storage/row-tallies.ts must give the same answers.
//
// They run on loader threads. A RowCount belongs to one thread at a time.
#pragma once

#include <atomic>
#include <functional>
#include <vector>

#include "instances/snapshots.h"
#include "tallies/tally-rows.h"

namespace basalt {

struct CountRequest {
  uint32_t group = 0;
  TallyId id = 0;
  /** Rising borders: a range begins at the first, and ends before the second. */
  std::vector<uint32_t> hidden_slots;
  uint64_t now_ms = 0;
  SnapshotHandle snapshot;
};

/**
 * Takes the tally, and subtracts the rows that have expired or are hidden. Usually there are none. If most slots are hidden, or the tallies
 * are being rebuilt, it adds up the other rows instead.
 */
class RowCount {
 public:
  RowCount(const Instances* instances, CountRequest request) : instances_(instances), request_(std::move(request)) {}

  /** Reads some ten thousand rows at most. Returns early once `stop` is set. */
  Status Continue(const std::atomic<bool>& stop);
  bool done() const { return is_planned_ && ranges_.empty(); }
  /** Has `rows`, `bytes` and the expiring keys. */
  const Tally& result() const { return result_; }

 private:
  struct Range {
    bool is_of_index;
    std::string lower;
    std::string upper;
  };
  Status Plan();
  void CountRow(Slice key, Slice value);

  const Instances* instances_;
  CountRequest request_;
  bool is_planned_ = false;
  bool subtracts_ = false;
  /** Still to be read, from the back. */
  std::vector<Range> ranges_;
  Tally result_;
};

struct ExpiringRequest {
  uint32_t group = 0;
  TallyId id = 0;
  ExpiryKind kind = kKeyExpiry;
  /** The search begins after this time and logical key, unless the key is empty. */
  uint64_t after_ms = 0;
  std::string after_key;
  uint64_t until_ms = 0;
};

/** Visits times and logical keys in their order, until `visit` returns false. */
Status FindExpiring(const Instances& instances, const ExpiringRequest& request, const std::function<bool(uint64_t, Slice)>& visit);

}  // namespace basalt
