// The index of one kv_data memtable. A hash table finds a row by key, and a skip list keeps the rows in order. Each row
// links to its versions, newest first.
//
//   hash table                       skip list of rows, in key order
//   | hash bits, address | ───────►  row "a" ───────►  row "b" ───────►  row "c"
//                                      │ newest          │                 │
//                                      ▼                 ▼                 ▼
//                                     a, tag 9          b, tag 7          c, tag 8
//                                      │ older                             │
//                                      ▼                                   ▼
//                                     a, tag 4                            c, tag 2
//
// Example: a write of "a" with tag 12 finds the row through the hash table and puts the new version before tag 9. It
// touches three places in memory. RocksDB's own memtable is one skip list of all versions, where the same write visits
// about twenty entries, nearly all of them cache misses (perf-reports/rows.md).
//
// Threads: one thread inserts. Any number of threads read at the same time without a lock. A row or version is complete
// before a release store makes it reachable, and it is never removed. Only a row's pointer to its newest version and
// the skip list's links change later. An outgrown hash table stays allocated for threads that still read it.
//
// Entries have RocksDB's own layout: varint length, key, tag u64 (sequence number and kind), then bytes that the index
// ignores. Tags fall from the newest version of a row to the oldest. All memory except the hash tables comes from the
// memtable's arena and is freed with it.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/bytes.h"

namespace basalt {

/** RocksDB's internal key is the user key followed by the tag in little-endian order. */
constexpr size_t kTagBytes = 8;
inline Slice KeyOf(Slice internal_key) { return Slice(internal_key.data(), internal_key.size() - kTagBytes); }
inline uint64_t TagOf(Slice internal_key) {
  uint64_t tag = 0;
  std::memcpy(&tag, internal_key.data() + internal_key.size() - kTagBytes, kTagBytes);
  return tag;
}

class MemtableIndex {
 public:
  using Allocate = char* (*)(void* source, size_t bytes);

  /** The links of one version. Its entry follows in memory. */
  struct Version {
    const Version* older = nullptr;
    /**
     * The nearest older milestone. Every 512th version of a row is one, so a search for an old version can skip most
     * others.
     */
    const Version* milestone = nullptr;
    /** The number of older versions. */
    uint32_t depth = 0;

    const char* entry() const { return reinterpret_cast<const char*>(this) + kEntryOffset; }
    Slice key() const;
    uint64_t tag() const;
  };
  static constexpr size_t kEntryOffset = 2 * sizeof(void*) + sizeof(uint32_t);

  struct Row;

  /** A position in the order of all versions. By default it is past the end. */
  struct Position {
    const Row* row = nullptr;
    const Version* version = nullptr;
  };

  MemtableIndex(Allocate allocate, void* source);
  ~MemtableIndex();
  MemtableIndex(const MemtableIndex&) = delete;
  MemtableIndex& operator=(const MemtableIndex&) = delete;

  /** Allocates room for an entry of `bytes`. The caller fills it and passes it to Insert. */
  char* MakeEntry(size_t bytes);
  /** Returns false if the row already has this version. Only for the inserting thread. */
  bool Insert(char* entry);
  static constexpr size_t kPrefetchedKeys = 16;
  /** Fetches the memory that the inserts of the first kPrefetchedKeys keys will read. Only for the inserting thread. */
  void Prefetch(std::span<const Slice> keys) const;

  /** The newest version of row `key` whose tag is at most `tag`, or the end. */
  Position Find(Slice key, uint64_t tag) const;
  /** The first version at or after (key, tag). */
  Position Seek(Slice key, uint64_t tag) const;
  /** The last version at or before (key, tag). */
  Position SeekForPrev(Slice key, uint64_t tag) const;
  Position First() const;
  Position Last() const;
  Position Next(Position position) const;
  Position Prev(Position position) const;

  /** Memory outside the arena. */
  size_t table_bytes() const { return table_bytes_.load(std::memory_order_relaxed); }

 private:
  static constexpr int kMaxHeight = 12;

  struct Table {
    explicit Table(size_t size) : mask(size - 1), slots(new std::atomic<uint64_t>[size]()) {}
    const size_t mask;
    const std::unique_ptr<std::atomic<uint64_t>[]> slots;
  };

  /** The first 16 bytes of a key as two integers. They decide most comparisons without reading the key itself. */
  struct Head {
    explicit Head(Slice key);
    uint64_t first;
    uint64_t second;
  };

  template <typename Type>
  Type* Make(size_t bytes);
  uint32_t HashOf(Slice key) const;
  Row* FindRow(Slice key, uint32_t hash) const;
  Row* AddRow(Slice key, uint32_t hash, Version* version);
  void AddToTable(Row* row);
  void Grow();
  void AddToList(Row* row, int links, Slice key);
  /** Negative if the row precedes the key. */
  static int Compare(const Row* row, const Head& head, Slice key);
  /** The last row before `key`, or `first_` if there is none. */
  const Row* LastBefore(Slice key) const;
  /** The newest version whose tag is at most `tag`. */
  static const Version* VersionAt(const Version* newest, uint64_t tag);
  static Position Whole(const Row* row);
  static Position OldestOf(const Row* row);

  const Allocate allocate_;
  void* const source_;
  const uint64_t seeds_[2];

  std::atomic<Table*> table_;
  std::vector<std::unique_ptr<Table>> tables_;
  std::atomic<size_t> table_bytes_{0};
  size_t rows_ = 0;

  /** A sentinel before all rows, with links on every level. */
  Row* first_;
  std::atomic<int> height_{1};
  uint64_t random_;
  /**
   * The search path of the last insert, one row for each level. The next key of a sorted write is usually close to it.
   */
  Row* finger_[kMaxHeight];
  Row* last_added_ = nullptr;
};

}  // namespace basalt
