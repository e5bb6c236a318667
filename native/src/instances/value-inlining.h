// A compaction filter that replaces references by their values. RocksDB then compresses these values with their neighbours, and
// one read of the disk finds both row and value. No reader can see a difference. space/value-inliner.h decides when.
//
// Safe on every thread.
#pragma once

#include <functional>
#include <memory>

#include "base/pace.h"
#include "rocksdb/compaction_filter.h"
#include "rocksdb/db.h"
#include "wal/segments.h"

namespace basalt {

/** Larger values stay in segments. Each later compaction would copy them, and their second read costs little in comparison. */
constexpr uint32_t kMaxInlinedBytes = 16 * 1024 + 64;

/** While this exists, the compactions that its thread runs with CompactFiles inline values. */
class InliningScope {
 public:
  /** After `should_stop` has returned true, the remaining rows are copied as they are. */
  InliningScope(rocksdb::DB* database, rocksdb::ColumnFamilyHandle* family, const Segments* segments,
                const RestPerWork* rest_per_work, std::function<bool()> should_stop);
  ~InliningScope();
  InliningScope(const InliningScope&) = delete;
  InliningScope& operator=(const InliningScope&) = delete;

  /** Returns false if the row stays as it is. */
  bool Inline(rocksdb::Slice key, rocksdb::Slice row, std::string* value);
  uint64_t inlined_bytes() const { return inlined_bytes_; }
  /** The first read that the disk has failed. */
  const Status& status() const { return status_; }

 private:
  void ReadAhead(rocksdb::Slice key);

  rocksdb::DB* const database_;
  rocksdb::ColumnFamilyHandle* const family_;
  const Segments* const segments_;
  const std::function<bool()> should_stop_;
  Pace pace_;
  /** The disk was asked for the values up to this key. */
  std::string read_ahead_until_;
  uint64_t inlined_bytes_ = 0;
  Status status_;
};

std::shared_ptr<rocksdb::CompactionFilterFactory> InliningFilters();

}  // namespace basalt
