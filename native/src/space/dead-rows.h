// Finds the tables of one column family that hold many dead rows, and compacts them. A row is dead if it was deleted or
// overwritten, or is itself a deletion. An object serves one pass, on one thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "instances/instances.h"

namespace basalt {

/**
 * Merges `tables` into `level`, and waits for it. Returns false if the disk lacks the space, or RocksDB refuses. By default the
 * level decides on the compression.
 */
bool CompactTables(rocksdb::DB* database, ColumnFamilyHandle* family, const std::vector<rocksdb::SstFileMetaData>& tables,
                   const rocksdb::LevelMetaData& level, rocksdb::CompressionType compression = rocksdb::kDisableCompressionOption);

class DeadRows {
 public:
  DeadRows(rocksdb::DB* database, ColumnFamilyHandle* family) : database_(database), family_(family) { ListTables(); }

  uint64_t table_bytes() const { return tables_.size; }
  /** Reads a few hundred rows, however large the family is. */
  uint64_t EstimateBytes();
  /** Moves newer rows down to the wasteful tables, level by level. Returns whether it has done all that. */
  bool Compact(const std::function<bool()>& should_stop);
  /** An estimate of the bytes that CompactBetween writes. */
  uint64_t CostBetween(const std::string& begin, const std::string& end) const;
  /** Like Compact, but moves all rows of this range to the last level, where deletions vanish. */
  bool CompactBetween(const std::string& begin, const std::string& end, const std::function<bool()>& should_stop);
  /** The first read that has failed. */
  const Status& status() const { return status_; }

 private:
  using Table = rocksdb::SstFileMetaData;

  void ListTables();
  bool MoveDown(const std::function<bool(const Table&, size_t level)>& is_chosen, const std::function<bool()>& should_stop);
  double DeadShare(const Table& table, size_t max_samples);
  bool IsWasteful(const Table& table);
  bool CoversWaste(const Table& table, size_t level);

  rocksdb::DB* const database_;
  ColumnFamilyHandle* const family_;
  rocksdb::ColumnFamilyMetaData tables_;
  rocksdb::TablePropertiesCollection properties_;
  std::map<uint64_t, bool> is_wasteful_;
  Status status_;
};

}  // namespace basalt
