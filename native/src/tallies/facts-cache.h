// The facts of recently written rows, so that the next write of such a row need not read RocksDB.
//
// An entry has 16 bytes, and four share a cache line, newest first. It holds 58 bits of a randomly seeded hash in place of its key,
// and other bits choose the line. So one lookup in 2^56 takes another row for its own: at a million writes a second, once in 2,000 years.
//
// Only for the apply thread.
#pragma once

#include <vector>

#include "tallies/row-facts.h"

namespace basalt {

class FactsCache {
 public:
  struct Hash {
    uint64_t line = 0;
    uint64_t mark = 0;
  };

  /** The cache begins small, and grows up to `max_bytes`. */
  explicit FactsCache(size_t max_bytes);

  /** Rows that were stored with another `epoch` are not found. */
  Hash HashOf(uint64_t epoch, Slice key) const;
  void Prefetch(const Hash& hash) const { __builtin_prefetch(&lines_[hash.line & (lines_.size() - 1)]); }
  /** Stores a row's new facts, and returns its old ones. If these do not `exist`, they are unknown. */
  RowFacts Exchange(const Hash& hash, const RowFacts& facts);

 private:
  static constexpr int kMarkBits = 58;
  static constexpr int kSizeBits = 25;
  static constexpr int kTimeBits = 45;
  static constexpr size_t kWays = 4;
  /** mark ‖ bytes ‖ the key's expiry. 0 if free. */
  using Entry = unsigned __int128;
  struct alignas(64) Line {
    Entry entries[kWays] = {};
  };

  const size_t max_lines_;
  std::vector<Line> lines_;
  size_t entries_ = 0;
  uint64_t seeds_[4];
};

}  // namespace basalt
