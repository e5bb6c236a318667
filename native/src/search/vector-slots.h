// Memory for vectors of one size, by the numbers of their slots. A vector never moves.
#pragma once

#include <sys/mman.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <vector>

#include "search/distances.h"

namespace basalt::search {

class VectorSlots {
 public:
  explicit VectorSlots(size_t dimensions)
      : dimensions_(dimensions),
        width_((dimensions + kLanes - 1) / kLanes * kLanes),
        shift_(std::bit_width(kLeastBlockBytes / sizeof(float) / width_)) {}
  VectorSlots(const VectorSlots&) = delete;
  VectorSlots& operator=(const VectorSlots&) = delete;
  ~VectorSlots() {
    for (const Block& block : blocks_) munmap(block.mapping, MappedBytes());
  }

  /** The numbers of a vector with its padding. */
  size_t width() const { return width_; }

  float* operator[](size_t slot) const { return blocks_[slot >> shift_].first + (slot & ((size_t{1} << shift_) - 1)) * width_; }

  void Put(size_t slot, const float* vector) { std::copy_n(vector, dimensions_, (*this)[slot]); }

  /** Returns false if there is no memory. A slot takes memory only when it is written. */
  bool Reserve(size_t slots) {
    while (blocks_.size() << shift_ < slots) {
      void* mapping = mmap(nullptr, MappedBytes(), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
      if (mapping == MAP_FAILED) return false;
      auto* first = reinterpret_cast<float*>((reinterpret_cast<uintptr_t>(mapping) + kHugePageBytes - 1) & ~(kHugePageBytes - 1));
      // With small pages, nearly every vector of a search misses the TLB. The first block has them, so that a small index stays small.
      // A kernel without huge pages refuses the advice, which does no harm.
      if (!blocks_.empty()) madvise(first, MappedBytes() - kHugePageBytes, MADV_HUGEPAGE);
      blocks_.push_back({mapping, first});
    }
    return true;
  }

 private:
  static constexpr size_t kHugePageBytes = 2 << 20;
  static constexpr size_t kLeastBlockBytes = 8 << 20;

  struct Block {
    void* mapping;
    float* first;
  };

  size_t MappedBytes() const { return (width_ * sizeof(float) << shift_) + kHugePageBytes; }

  const size_t dimensions_;
  const size_t width_;
  /** A block has 2 ^ shift slots. */
  const int shift_;
  std::vector<Block> blocks_;
};

}  // namespace basalt::search
