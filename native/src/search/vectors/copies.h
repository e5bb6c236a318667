// Finds identical vectors. Only the first of them gets a node in the graph, and stands for its copies. Many nodes in one place would fill
// each other's lists of neighbours, and trap the searches that pass by. It is not thread-safe.
#pragma once

#include <unordered_map>
#include <utility>

#include "search/vectors/vector-file.h"

namespace basalt::search {

class Copies {
 public:
  explicit Copies(const VectorFile& vectors) : vectors_(vectors) {}

  size_t memory_bytes() const;

  /** Returns true if the vector is the first of its kind. Otherwise it is noted as a copy. */
  bool Add(uint32_t slot);

  /** The slots of the copies of a first vector, the oldest first. */
  std::span<const uint32_t> Of(uint32_t slot) const {
    const auto found = copies_.find(slot);
    return found == copies_.end() ? std::span<const uint32_t>() : found->second;
  }

 private:
  static constexpr uint32_t kFree = UINT32_MAX;

  /** With the hash, the table can grow without reading the vectors. */
  struct Entry {
    uint32_t hash = 0;
    uint32_t slot = kFree;
  };

  size_t HomeOf(uint32_t hash) const { return (uint64_t{hash} * firsts_.size()) >> 32; }
  size_t After(size_t at) const { return at + 1 == firsts_.size() ? 0 : at + 1; }
  void Grow();

  const VectorFile& vectors_;
  /** A hash table with linear probing. It takes a third of the memory of a standard one. */
  std::vector<Entry> firsts_;
  size_t first_count_ = 0;
  std::unordered_map<uint32_t, std::vector<uint32_t>> copies_;
  size_t copy_count_ = 0;
};

inline size_t Copies::memory_bytes() const {
  constexpr size_t kListBytes = 80;
  return firsts_.size() * sizeof(Entry) + copies_.size() * kListBytes + 2 * copy_count_ * sizeof(uint32_t);
}

inline bool Copies::Add(uint32_t slot) {
  if (5 * first_count_ >= 4 * firsts_.size()) Grow();
  const std::string_view numbers = vectors_.NumbersOf(slot);
  const uint32_t hash = std::hash<std::string_view>()(numbers);
  size_t at = HomeOf(hash);
  for (; firsts_[at].slot != kFree; at = After(at)) {
    if (firsts_[at].hash != hash || vectors_.NumbersOf(firsts_[at].slot) != numbers) continue;
    copies_[firsts_[at].slot].push_back(slot);
    copy_count_++;
    return false;
  }
  firsts_[at] = {hash, slot};
  first_count_++;
  return true;
}

inline void Copies::Grow() {
  const std::vector<Entry> old = std::exchange(firsts_, std::vector<Entry>(16 + firsts_.size() * 3 / 2));
  for (const Entry& entry : old) {
    if (entry.slot == kFree) continue;
    size_t at = HomeOf(entry.hash);
    while (firsts_[at].slot != kFree) at = After(at);
    firsts_[at] = entry;
  }
}

}  // namespace basalt::search
