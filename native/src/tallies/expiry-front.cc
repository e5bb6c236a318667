#include "tallies/expiry-front.h"

namespace basalt {
namespace {

constexpr size_t kFirstTimesRead = 32;
constexpr size_t kMaxTimesKept = 256;

}  // namespace

void ExpiryFront::TakeChanges(uint64_t from_ms) {
  for (const auto& [ms, rows] : changes_) {
    if (ms >= from_ms && ms < horizon_ms_ && (rows_by_time_[ms] += rows) == 0) rows_by_time_.erase(ms);
  }
}

Status ExpiryFront::Settle(RowWalker* index, uint32_t group, TallyId id, ExpiryKind kind, uint64_t* first_ms) {
  TakeChanges(0);
  for (size_t times = kFirstTimesRead; rows_by_time_.empty(); times *= 2) {
    if (horizon_ms_ == kEndOfTime) return Status::Corruption("the expiry index lacks rows");
    const uint64_t from_ms = horizon_ms_;
    horizon_ms_ = kEndOfTime;
    const auto count = [this, times](Slice key, Slice) {
      const uint64_t ms = TimeOfExpiryRow(key);
      if (rows_by_time_.size() == times && !rows_by_time_.contains(ms)) {
        horizon_ms_ = ms;
        return false;
      }
      rows_by_time_[ms]++;
      return true;
    };
    const Status status = index->Walk(ExpiryPrefix(group, id, kind, from_ms), ExpiryPrefix(group, id, kind, kEndOfTime), count);
    if (!status.ok()) return status;
    TakeChanges(from_ms);
  }
  changes_.clear();
  changes_.shrink_to_fit();
  while (rows_by_time_.size() > kMaxTimesKept) {
    horizon_ms_ = rows_by_time_.rbegin()->first;
    rows_by_time_.erase(horizon_ms_);
  }
  *first_ms = rows_by_time_.begin()->first;
  return Status::OK();
}

}  // namespace basalt
