// Reads the applied data: single rows, and pages of a range. With Tier::kMemory, rows come only from
// memtables, the block cache or the system's page cache, and the result can be kNotInMemory. Safe on every thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "instances/instances.h"
#include "instances/snapshots.h"
#include "reports/events.h"
#include "reports/statistics.h"
#include "rocksdb/slice.h"
#include "wal/references.h"

namespace basalt {

enum class Tier : uint8_t { kMemory = 0, kAnywhere = 1 };
enum class ReadResult : uint8_t { kFound, kAbsent, kNotInMemory, kFailed };

/** The length that marks a row without a value. */
constexpr uint32_t kAbsentLength = 0xffffffff;
/** The length that marks a row whose value was left out. */
constexpr uint32_t kTooLongLength = 0xfffffffe;

/**
 * Rows in the packed form that crosses to JavaScript in one piece. Little-endian u32 words come first: the number of
 * rows, 1 if the range is complete, then key length and value length of each row. The bytes of all rows follow in
 * order. A page belongs to one thread at a time.
 */
class Page {
 public:
  void AddRow(Slice key, Slice value) {
    lengths_.push_back(static_cast<uint32_t>(key.size()));
    lengths_.push_back(static_cast<uint32_t>(value.size()));
    bytes_.append(key.data(), key.size());
    bytes_.append(value.data(), value.size());
  }
  /** `mark` is kAbsentLength or kTooLongLength. */
  void AddWithoutValue(uint32_t mark) {
    lengths_.push_back(0);
    lengths_.push_back(mark);
  }
  void Reserve(size_t rows, size_t bytes) {
    lengths_.reserve(2 * rows);
    bytes_.reserve(bytes);
  }
  void set_done(bool done) { done_ = done; }

  size_t rows() const { return lengths_.size() / 2; }
  size_t row_bytes() const { return bytes_.size(); }
  size_t packed_bytes() const { return 8 + lengths_.size() * 4 + bytes_.size(); }
  void PackTo(char* to) const;

 private:
  std::vector<uint32_t> lengths_;
  std::string bytes_;
  bool done_ = true;
};

struct ScanRequest {
  uint32_t group = 0;
  /** Logical keys, without the group. */
  std::string lower;
  std::string upper;
  uint64_t max_rows = 0;
  uint64_t max_bytes = 0;
  bool reverse = false;
  /** The rows are read only once, so their blocks do not enter the cache. */
  bool is_bulk = false;
  uint64_t value_prefix_bytes = UINT64_MAX;
  SnapshotHandle snapshot;
};

class Reader {
 public:
  Reader(const Instances* instances, EventQueue* events, Statistics* statistics)
      : instances_(instances), events_(events), statistics_(statistics) {}

  /** `row_key` is the complete key: the group, then the logical key. */
  ReadResult Get(Slice row_key, Tier tier, rocksdb::PinnableSlice* value) const;
  /** The same, but writes the value to `room` if it fits there. */
  ReadResult GetInto(Slice row_key, Tier tier, std::span<char> room, size_t* value_bytes) const;
  /** The row as RocksDB holds it, which may be a reference. */
  ReadResult GetStored(Slice row_key, Tier tier, const rocksdb::Snapshot* snapshot, rocksdb::PinnableSlice* row) const;
  /** If `row` is a reference, replaces it by its value. The caller has held a SegmentPin or a snapshot since before GetStored. */
  ReadResult Resolve(Tier tier, rocksdb::PinnableSlice* row) const;
  ReadResult Scan(const ScanRequest& request, Tier tier, Page* page) const;

  /** Reports a failed read as a failure of the engine. */
  ReadResult Failed(const Status& status) const;

 private:
  ReadResult ReadReferred(const ValueReference& reference, Tier tier, char* to) const;
  bool AdmitsBlocks() const;
  ReadResult ResultOf(const Status& status) const;
  ReadResult Walk(const ScanRequest& request, Tier tier, Page* page) const;

  const Instances* instances_;
  EventQueue* events_;
  Statistics* statistics_;
  mutable std::atomic<bool> cache_has_room_{true};
};

}  // namespace basalt
