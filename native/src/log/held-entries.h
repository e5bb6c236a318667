// Entries of one group that were submitted but not yet applied, in index order without gaps. They share memory with the
// rows that the log thread writes, so the apply thread needs no read. Other entries (after a restart, or above the
// memory limit) are read from raft_log.
//
// Not thread-safe. GroupTable's lock protects it.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>

#include "base/bytes.h"

namespace basalt {

using Block = std::shared_ptr<char[]>;

inline Block MakeBlock(size_t bytes) { return Block(new char[bytes > 0 ? bytes : 1]); }

struct HeldEntry {
  uint64_t index = 0;
  uint64_t term = 0;
  uint8_t type = 0;
  /** Points into `block`. */
  Slice payload;
  Block block;
  /** The address of the payload in a segment, once it is synced. 0 if it lies in no segment. */
  uint64_t address = 0;
};

class HeldEntries {
 public:
  void Append(HeldEntry entry) {
    if (!entries_.empty() && entries_.back().index + 1 != entry.index) Clear();
    bytes_ += entry.payload.size();
    entries_.push_back(std::move(entry));
  }
  void CutFrom(uint64_t index) {
    while (!entries_.empty() && entries_.back().index >= index) {
      bytes_ -= entries_.back().payload.size();
      entries_.pop_back();
    }
  }
  void DropThrough(uint64_t index) {
    while (!entries_.empty() && entries_.front().index <= index) DropFirst();
  }
  void DropFirst() {
    bytes_ -= entries_.front().payload.size();
    entries_.pop_front();
  }
  void Clear() {
    entries_.clear();
    bytes_ = 0;
  }
  /** Returns nullptr if the entry is not held. */
  const HeldEntry* Find(uint64_t index) const {
    if (entries_.empty() || index < entries_.front().index || index > entries_.back().index) return nullptr;
    return &entries_[index - entries_.front().index];
  }
  /** Does nothing if another entry has taken the place of the one with this payload. */
  void SetAddress(uint64_t index, const char* payload, uint64_t address) {
    const HeldEntry* entry = Find(index);
    if (entry && entry->payload.data() == payload) entries_[index - first_index()].address = address;
  }
  bool empty() const { return entries_.empty(); }
  uint64_t first_index() const { return entries_.empty() ? 0 : entries_.front().index; }
  size_t size() const { return entries_.size(); }
  size_t bytes() const { return bytes_; }

 private:
  std::deque<HeldEntry> entries_;
  size_t bytes_ = 0;
};

}  // namespace basalt
