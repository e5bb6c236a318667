// Memory for the small objects of one Lua state. A script creates and drops hundreds of strings, closures and tables.
//
// Blocks are cut from one region, and a freed block waits in the list of its size. Lua tells the size of each block that it frees,
// so blocks need no headers. Larger blocks come from malloc, and so do small ones when the region is used up.
//
// Not thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <memory>

namespace basalt {

class SmallBlocks {
 public:
  /** Like realloc, for a block of `old_bytes` or null. `new_bytes` is above 0. */
  void* Resize(void* block, size_t old_bytes, size_t new_bytes) {
    if (block == nullptr) return Allocate(new_bytes);
    if (!Contains(block)) return std::realloc(block, new_bytes);
    if (ListOf(new_bytes) == ListOf(old_bytes)) return block;
    void* const moved = Allocate(new_bytes);
    // Lua expects that shrinking never fails.
    if (moved == nullptr) return new_bytes < old_bytes ? block : nullptr;
    std::memcpy(moved, block, std::min(old_bytes, new_bytes));
    Free(block, old_bytes);
    return moved;
  }

  void Free(void* block, size_t bytes) {
    if (!Contains(block)) return std::free(block);
    void*& first = lists_[ListOf(bytes)];
    std::memcpy(block, &first, sizeof(first));
    first = block;
  }

 private:
  static constexpr size_t kStepBytes = 8;
  static constexpr size_t kMaxBlockBytes = 256;
  /** The system provides only the pages that are used. */
  static constexpr size_t kRegionBytes = 1024 * 1024;

  static size_t ListOf(size_t bytes) { return (bytes + kStepBytes - 1) / kStepBytes; }

  bool Contains(const void* block) const {
    return reinterpret_cast<uintptr_t>(block) - reinterpret_cast<uintptr_t>(region_.get()) < kRegionBytes;
  }

  void* Allocate(size_t bytes) {
    if (bytes > kMaxBlockBytes) return std::malloc(bytes);
    const size_t list = ListOf(bytes);
    if (void* const block = lists_[list]) {
      std::memcpy(&lists_[list], block, sizeof(void*));
      return block;
    }
    if (used_bytes_ + list * kStepBytes > kRegionBytes) return std::malloc(bytes);
    void* const block = region_.get() + used_bytes_;
    used_bytes_ += list * kStepBytes;
    return block;
  }

  const std::unique_ptr<char[]> region_{new char[kRegionBytes]};
  size_t used_bytes_ = 0;
  /** The first free block of each size. A free block begins with the address of the next. */
  void* lists_[kMaxBlockBytes / kStepBytes + 1] = {};
};

}  // namespace basalt
