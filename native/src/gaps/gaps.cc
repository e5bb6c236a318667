#include "gaps/gaps.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace basalt {
namespace {

/** Until the next Tidy, the gaps may grow to twice this size. */
constexpr size_t kMaxKeptBytes = size_t{2} << 20;
constexpr size_t kMinAddedBytes = size_t{64} << 10;
constexpr size_t kNodeBytes = 160;
/** After this many writes, compactions have removed the rows of most gaps. Readers find the other gaps again. */
constexpr uint64_t kLifeSequences = uint64_t{1} << 23;

std::string Successor(std::string_view key) { return std::string(key) + '\0'; }

}  // namespace

Gaps::Map::iterator Gaps::FirstEndingAfter(std::string_view key) {
  const auto next = gaps_.upper_bound(key);
  return next != gaps_.begin() && std::prev(next)->second.end > key ? std::prev(next) : next;
}

Gaps::Map::iterator Gaps::Insert(Map::iterator before, std::string_view begin, Gap gap) {
  added_bytes_ += kNodeBytes + begin.size() + std::max(begin.size(), gap.end.size());
  return gaps_.emplace_hint(before, begin, std::move(gap));
}

Gaps::Map::iterator Gaps::Divide(std::string_view key) {
  const auto gap = FirstEndingAfter(key);
  if (gap == gaps_.end() || gap->first >= key) return gap;
  gap->second.dead_rows /= 2;
  const auto rest = Insert(std::next(gap), key, gap->second);
  gap->second.end = std::string(key);
  return rest;
}

bool Gaps::TouchesNext(Map::iterator gap) const {
  return std::next(gap) != gaps_.end() && std::next(gap)->first == gap->second.end;
}

void Gaps::JoinNext(Map::iterator gap) {
  Gap& next = std::next(gap)->second;
  gap->second.end = std::move(next.end);
  gap->second.since = std::max(gap->second.since, next.since);
  gap->second.dead_rows += next.dead_rows;
  gaps_.erase(std::next(gap));
}

bool Gaps::SkipForward(ReadSequence sequence, std::string* position, std::optional<std::string>* horizon) {
  std::lock_guard<std::mutex> lock(mutex_);
  auto gap = FirstEndingAfter(*position);
  bool skips = false;
  if (gap != gaps_.end() && gap->first <= *position && gap->second.Serves(sequence)) {
    while (TouchesNext(gap) && std::next(gap)->second.Serves(sequence)) JoinNext(gap);
    skips = gap->second.dead_rows >= kMinDeadRows;
    if (skips) *position = gap->second.end;
    ++gap;
  }
  if (gap == gaps_.end()) {
    horizon->reset();
  } else {
    *horizon = gap->first;
  }
  return skips;
}

bool Gaps::SkipBackward(ReadSequence sequence, std::string* position, std::optional<std::string>* horizon) {
  std::lock_guard<std::mutex> lock(mutex_);
  auto gap = gaps_.lower_bound(*position);
  bool skips = false;
  if (gap != gaps_.begin() && std::prev(gap)->second.end >= *position && std::prev(gap)->second.Serves(sequence)) {
    --gap;
    while (gap != gaps_.begin() && TouchesNext(std::prev(gap)) && std::prev(gap)->second.Serves(sequence)) JoinNext(--gap);
    skips = gap->second.dead_rows >= kMinDeadRows;
    if (skips) *position = gap->first;
  }
  if (gap == gaps_.begin()) {
    horizon->reset();
  } else {
    *horizon = std::prev(gap)->second.end;
  }
  return skips;
}

void Gaps::Learn(ReadSequence sequence, std::string_view begin, std::string_view end, uint64_t dead_rows) {
  std::lock_guard<std::mutex> lock(mutex_);
  if (announced_ == kUnknownWrites || begin >= end) return;
  Divide(end);
  auto gap = Divide(begin);
  for (std::string_view position = begin; position < end; position = gap++->second.end) {
    if (gap == gaps_.end() || gap->first > position) {
      const std::string_view until = gap == gaps_.end() ? end : std::min<std::string_view>(end, gap->first);
      gap = Insert(gap, position, {std::string(until), announced_, false, 0});
    }
    Gap& part = gap->second;
    part.dead_rows = std::max(part.dead_rows, static_cast<double>(std::exchange(dead_rows, 0)));
    if (part.is_proven || part.since > sequence.least) continue;
    part.is_proven = true;
    part.since = sequence.most;
  }
  Tidy();
}

void Gaps::Forget(std::string_view begin, std::string_view end) {
  std::lock_guard<std::mutex> lock(mutex_);
  const auto last = Divide(end);
  gaps_.erase(Divide(begin), last);
}

bool Gaps::BeginWrite(uint64_t sequence) {
  std::lock_guard<std::mutex> lock(mutex_);
  announced_ = sequence;
  if (sequence == kUnknownWrites || sequence - cleared_at_ > kLifeSequences) {
    gaps_.clear();
    kept_bytes_ = added_bytes_ = 0;
    cleared_at_ = sequence;
  }
  return !gaps_.empty();
}

void Gaps::NotePut(std::string_view key) {
  std::lock_guard<std::mutex> lock(mutex_);
  const auto gap = FirstEndingAfter(key);
  if (gap == gaps_.end() || gap->first > key) return;
  auto rest = gaps_.extract(Divide(key));
  rest.key().push_back('\0');
  if (rest.key() < rest.mapped().end) gaps_.insert(std::move(rest));
  Tidy();
}

// The key becomes a gap of its own. If it joined its neighbours now, current readers could no longer use those.
void Gaps::NoteDelete(std::string_view key) {
  std::lock_guard<std::mutex> lock(mutex_);
  const auto next = FirstEndingAfter(key);
  if (next != gaps_.end() && next->first <= key) return;
  const bool follows = next != gaps_.begin() && std::prev(next)->second.end == key;
  const bool precedes = next != gaps_.end() && next->first.starts_with(key) && next->first == Successor(key);
  if (!follows && !precedes) return;
  Insert(next, key, {Successor(key), announced_, (follows ? std::prev(next) : next)->second.is_proven, 1});
  Tidy();
}

// Joins neighbours, and forgets the least useful gaps if there are too many.
void Gaps::Tidy() {
  if (added_bytes_ < std::max(kept_bytes_, kMinAddedBytes)) return;
  added_bytes_ = 0;
  for (auto gap = gaps_.begin(); gap != gaps_.end(); ++gap) {
    while (TouchesNext(gap) && std::next(gap)->second.is_proven == gap->second.is_proven &&
           std::max(gap->second.since, std::next(gap)->second.since) < announced_) {
      JoinNext(gap);
    }
  }
  for (double least = kMinDeadRows;; least *= 4) {
    kept_bytes_ = 0;
    for (const auto& [begin, gap] : gaps_) kept_bytes_ += kNodeBytes + begin.capacity() + gap.end.capacity();
    if (kept_bytes_ <= kMaxKeptBytes) return;
    std::erase_if(gaps_, [least](const auto& gap) { return gap.second.dead_rows < least; });
  }
}

}  // namespace basalt
