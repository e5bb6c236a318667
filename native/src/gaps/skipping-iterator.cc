#include "gaps/skipping-iterator.h"

#include <algorithm>

#include "rocksdb/perf_context.h"
#include "rocksdb/perf_level.h"

namespace basalt {
namespace {

/** RocksDB does not count the rows below a range tombstone, but it compares their keys. A seek makes far fewer than 1,000 comparisons. */
constexpr uint64_t kComparisonsPerDeadRow = 64;

/** Rises with the deleted rows that this thread's iterators pass. */
uint64_t PassedDeadRows() {
  static thread_local const rocksdb::PerfContext* const counters = [] {
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
    return rocksdb::get_perf_context();
  }();
  return counters->internal_delete_skipped_count + counters->user_key_comparison_count / kComparisonsPerDeadRow;
}

}  // namespace

void SkippingIterator::CountJump() {
  if (jumps_++ > 0) return;
  begin_ = lower();
  end_ = upper();
}

bool SkippingIterator::HasFoundGap(uint64_t dead_rows) const {
  return dead_rows >= Gaps::kMinDeadRows && rows_->status().ok() && !is_in_doubt_();
}

template <typename Step>
void SkippingIterator::Forward(bool may_skip, Step step) {
  const uint64_t passed = PassedDeadRows();
  is_valid_ = false;
  if (may_skip && gaps_->SkipForward(sequence_, &position_, &horizon_)) {
    if (position_ >= upper() || !rows_->status().ok()) return;
    rows_->Seek(position_);
    CountJump();
  } else {
    step();
  }
  is_valid_ = rows_->Valid();
  const uint64_t dead_rows = PassedDeadRows() - passed;
  if (HasFoundGap(dead_rows)) gaps_->Learn(sequence_, position_, is_valid_ ? key().ToStringView() : upper(), dead_rows);
}

template <typename Step>
void SkippingIterator::Backward(bool may_skip, Step step) {
  const uint64_t passed = PassedDeadRows();
  is_valid_ = false;
  if (may_skip && gaps_->SkipBackward(sequence_, &position_, &horizon_)) {
    if (position_ <= lower() || !rows_->status().ok()) return;
    // The position is a key of the gap, so the row that this finds lies before it.
    rows_->SeekForPrev(position_);
    CountJump();
  } else {
    step();
  }
  is_valid_ = rows_->Valid();
  const uint64_t dead_rows = PassedDeadRows() - passed;
  if (!HasFoundGap(dead_rows)) return;
  gaps_->Learn(sequence_, is_valid_ ? key().ToString() + '\0' : std::string(lower()), position_, dead_rows);
}

void SkippingIterator::Seek(const rocksdb::Slice& target) {
  position_ = std::max(target.ToStringView(), lower());
  Forward(true, [this] { rows_->Seek(position_); });
}

void SkippingIterator::Next() {
  position_.assign(key().ToStringView()).push_back('\0');
  Forward(horizon_ && position_ >= *horizon_, [this] { rows_->Next(); });
}

void SkippingIterator::SeekToLast() {
  position_ = upper();
  Backward(true, [this] { rows_->SeekToLast(); });
}

void SkippingIterator::SeekForPrev(const rocksdb::Slice& target) {
  if (target.ToStringView() >= upper()) return SeekToLast();
  position_.assign(target.ToStringView()).push_back('\0');
  Backward(true, [this, &target] { rows_->SeekForPrev(target); });
}

void SkippingIterator::Prev() {
  position_ = key().ToStringView();
  Backward(horizon_ && position_ <= *horizon_, [this] { rows_->Prev(); });
}

}  // namespace basalt
