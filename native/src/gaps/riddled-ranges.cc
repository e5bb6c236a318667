#include "gaps/riddled-ranges.h"

#include <algorithm>

namespace basalt {
namespace {

/** A queue has a single gap, which costs its readers nothing. */
constexpr uint64_t kMinJumps = 4;
constexpr size_t kMaxRanges = 32;

}  // namespace

void RiddledRanges::Note(std::string_view begin, std::string_view end, uint64_t jumps) {
  if (jumps < kMinJumps) return;
  std::lock_guard<std::mutex> lock(mutex_);
  const auto known = std::ranges::find(ranges_, end, &Range::end);
  if (known != ranges_.end()) {
    if (begin < known->begin) known->begin = begin;
    known->jumps += jumps;
    return;
  }
  if (ranges_.size() == kMaxRanges) {
    // Ranges that nobody reads any more must not keep their places.
    for (Range& range : ranges_) range.jumps -= std::min(range.jumps, jumps);
    ranges_.erase(std::ranges::min_element(ranges_, {}, &Range::jumps));
  }
  ranges_.push_back({std::string(begin), std::string(end), jumps});
}

std::optional<RiddledRanges::Range> RiddledRanges::Take(const std::function<bool(const Range&)>& is_due) {
  std::unique_lock<std::mutex> lock(mutex_);
  std::vector<Range> ranges = ranges_;
  lock.unlock();
  std::ranges::sort(ranges, std::greater(), &Range::jumps);
  const auto due = std::ranges::find_if(ranges, is_due);
  if (due == ranges.end()) return std::nullopt;
  lock.lock();
  std::erase_if(ranges_, [&](const Range& range) { return range.end == due->end; });
  return *due;
}

}  // namespace basalt
