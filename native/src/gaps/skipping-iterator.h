// An iterator that jumps over known gaps, and reports the gaps that it finds. It belongs to one thread at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "gaps/gaps.h"
#include "rocksdb/iterator.h"
#include "rocksdb/options.h"

namespace basalt {

/** Whether this thread's iterators may have left out rows without an error. */
using ReadDoubt = bool (*)();

class SkippingIterator final : public rocksdb::Iterator {
 public:
  /** Takes over `rows`, which was created with `options`. They have an upper bound. */
  SkippingIterator(rocksdb::Iterator* rows, const rocksdb::ReadOptions& options, ReadSequence sequence, Gaps* gaps,
                   ReadDoubt is_in_doubt)
      : rows_(rows),
        lower_(options.iterate_lower_bound),
        upper_(options.iterate_upper_bound),
        sequence_(sequence),
        gaps_(gaps),
        is_in_doubt_(is_in_doubt) {}
  ~SkippingIterator() override {
    if (jumps_ > 0) gaps_->riddled.Note(begin_, end_, jumps_);
  }

  bool Valid() const override { return is_valid_; }
  rocksdb::Slice key() const override { return rows_->key(); }
  rocksdb::Slice value() const override { return rows_->value(); }
  rocksdb::Status status() const override { return rows_->status(); }

  void SeekToFirst() override { Seek(lower()); }
  void SeekToLast() override;
  void Seek(const rocksdb::Slice& target) override;
  void SeekForPrev(const rocksdb::Slice& target) override;
  void Next() override;
  void Prev() override;

 private:
  std::string_view lower() const { return lower_ == nullptr ? "" : lower_->ToStringView(); }
  std::string_view upper() const { return upper_->ToStringView(); }
  /** Go to the first row from `position_` on, or to the last row before it. `step` does so if no gap is in the way. */
  template <typename Step>
  void Forward(bool may_skip, Step step);
  template <typename Step>
  void Backward(bool may_skip, Step step);
  void CountJump();
  bool HasFoundGap(uint64_t dead_rows) const;

  const std::unique_ptr<rocksdb::Iterator> rows_;
  const rocksdb::Slice* const lower_;
  const rocksdb::Slice* const upper_;
  const ReadSequence sequence_;
  Gaps* const gaps_;
  const ReadDoubt is_in_doubt_;
  std::string position_;
  /** The near border of the next gap. After a change of direction it is wrong, which only costs time. */
  std::optional<std::string> horizon_;
  bool is_valid_ = false;
  /** For RiddledRanges. The bounds are copies, because the owner may free them before this iterator. */
  uint64_t jumps_ = 0;
  std::string begin_, end_;
};

}  // namespace basalt
