// Memory for the nodes of a graph. It is a mapped file without a name, so the system can write it out when memory is short.
// The nodes are freed together. Safe on every thread.
#pragma once

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <mutex>
#include <span>
#include <string>
#include <vector>

namespace basalt::search {

class NodeArena {
 public:
  /** The file has this name for a moment. With an empty one, the memory is ordinary. */
  explicit NodeArena(std::string path) : path_(std::move(path)) {}
  NodeArena(const NodeArena&) = delete;
  ~NodeArena() {
    for (const auto block : blocks_) munmap(block.data(), block.size());
    if (descriptor_ >= 0) close(descriptor_);
  }

  size_t bytes() const { return bytes_; }
  bool has_failed() const { return has_failed_; }

  /** Null if the disk is full. */
  char* Allocate(size_t bytes) {
    const std::lock_guard lock(mutex_);
    bytes = (bytes + kAlignment - 1) / kAlignment * kAlignment;
    has_failed_ = has_failed_ || (bytes > rest_.size() && !Grow(bytes));
    if (has_failed_) return nullptr;
    char* node = rest_.data();
    rest_ = rest_.subspan(bytes);
    return node;
  }

 private:
  static constexpr size_t kAlignment = 8;
  static constexpr size_t kLeastBlockBytes = 64 << 10;
  static constexpr size_t kMostBlockBytes = 4 << 20;

  bool Grow(size_t least) {
    const size_t bytes = (std::max(least, std::min(bytes_, kMostBlockBytes)) + kLeastBlockBytes - 1) / kLeastBlockBytes * kLeastBlockBytes;
    if (descriptor_ < 0 && !path_.empty()) {
      descriptor_ = open(path_.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
      if (descriptor_ < 0 || unlink(path_.c_str()) != 0) return false;
    }
    // Writing to a mapped page for which the disk has no room would end the process.
    if (descriptor_ >= 0 && posix_fallocate(descriptor_, bytes_, bytes) != 0) return false;
    const int flags = descriptor_ >= 0 ? MAP_SHARED : MAP_PRIVATE | MAP_ANONYMOUS;
    void* block = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, flags, descriptor_, descriptor_ >= 0 ? bytes_ : 0);
    if (block == MAP_FAILED) return false;
    rest_ = blocks_.emplace_back(static_cast<char*>(block), bytes);
    bytes_ += bytes;
    return true;
  }

  const std::string path_;
  std::mutex mutex_;
  int descriptor_ = -1;
  std::vector<std::span<char>> blocks_;
  std::span<char> rest_;
  size_t bytes_ = 0;
  bool has_failed_ = false;
};

/** The form in which USearch takes an arena. */
class NodeAllocator {
 public:
  using value_type = char;

  NodeAllocator(NodeArena* arena = nullptr) : arena_(arena) {}
  NodeAllocator(const NodeAllocator&) = default;
  /** USearch assigns an empty allocator before it loads a graph. */
  NodeAllocator& operator=(const NodeAllocator& other) {
    if (other.arena_ != nullptr) arena_ = other.arena_;
    return *this;
  }

  char* allocate(size_t bytes) { return arena_->Allocate(bytes); }
  void deallocate(char*, size_t) {}
  /** Since this exists, USearch does not free the nodes one by one. */
  void reset() {}

 private:
  NodeArena* arena_;
};

}  // namespace basalt::search
