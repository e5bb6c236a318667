// The two RocksDB instances and their column families.
//
// - `log/` holds the Raft log. Its writes go through instances/write-ahead-log.h.
// - `data/` holds the applied data. It has no write-ahead log. Its column families are flushed atomically.
//
// A background error of either instance calls `on_error`, which ends the engine. The exception is a compaction that
// finds the disk full: its input stays as it is, and RocksDB begins another one later. A finished flush of the data calls
// `on_data_flush`. Both callbacks run on RocksDB's threads.
//
// Any thread may use open instances. OpenLog, OpenData and Close may not run at the same time as any other call.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/outcome.h"
#include "base/pace.h"
#include "instances/disk-watch.h"
#include "instances/engine-options.h"
#include "rocksdb/cache.h"
#if __has_include("rocksdb/advanced_cache.h")
#include "rocksdb/advanced_cache.h"  // From 8.1 on Cache is defined here.
#endif
#include "rocksdb/db.h"
#include "rocksdb/env.h"
#include "rocksdb/statistics.h"
#include "wal/segments.h"

namespace basalt {

using rocksdb::ColumnFamilyHandle;
using rocksdb::Status;

/**
 * The code of a failed call. Damaged files can be replaced, unlike a failing disk. A write can report damage, too: once a
 * compaction has found some, RocksDB fails all later writes with that status.
 */
inline const char* FailureCode(const Status& status) {
  return status.IsCorruption() ? "STORAGE_CORRUPT" : "STORAGE_FAILED";
}

Outcome OpenFailed(const std::string& path, const Status& status);

class Instances {
 public:
  using ErrorCallback = std::function<void(const Status&, const std::string&)>;
  using FlushCallback = std::function<void()>;

  Instances() = default;
  ~Instances() { Close(); }
  Instances(const Instances&) = delete;
  Instances& operator=(const Instances&) = delete;

  /**
   * Finds the last sequence number that a recovery of the log would reach, but changes no file. Leaves `sequence` as it is if
   * there is no log yet.
   */
  Outcome ReadLogEnd(const EngineOptions& options, const std::string& path, uint64_t* sequence);
  Outcome OpenLog(const EngineOptions& options, const std::string& path, ErrorCallback on_error);
  Outcome OpenData(const EngineOptions& options, const std::string& path, ErrorCallback on_error,
                   FlushCallback on_data_flush);
  /** Waits for running background work but flushes nothing: unflushed data is lost. */
  void Close();

  /** Flushes all families of the log instance together, and waits. */
  Status FlushLog() const { return log_->Flush(rocksdb::FlushOptions(), log_handles_); }

  rocksdb::DB* log() const { return log_.get(); }
  rocksdb::DB* data() const { return data_.get(); }
  const std::vector<ColumnFamilyHandle*>& data_families() const { return data_handles_; }
  rocksdb::Cache* cache() const { return cache_.get(); }
  const rocksdb::Statistics& log_statistics() const { return *log_statistics_; }
  const rocksdb::Statistics& data_statistics() const { return *data_statistics_; }

  mutable DiskWatch disk;
  mutable Segments segments;
  /** False if log/ is a file system of its own. It may be too small for the values, so they are copied to the tables. */
  bool keeps_values_in_log = false;
  /** Values are moving into the tables, so segments will soon be empty by themselves. */
  mutable std::atomic<bool> is_inlining{false};
  RestPerWork rest_per_work{0};
  /** Held while entries are applied, and by other threads that change a row after they have read it. */
  mutable std::mutex row_changes;

  /** The default family of the log instance (instances/segment-rows.h). */
  ColumnFamilyHandle* segment_rows = nullptr;
  ColumnFamilyHandle* raft_log = nullptr;
  ColumnFamilyHandle* raft_state = nullptr;
  ColumnFamilyHandle* snapshots = nullptr;
  ColumnFamilyHandle* metadata = nullptr;
  ColumnFamilyHandle* key_values = nullptr;
  ColumnFamilyHandle* tombstones = nullptr;
  /** The default family of the data: rows that this node keeps for itself. They are never logged or sent. */
  ColumnFamilyHandle* local_rows = nullptr;

  /** The column family that holds a logical key with this space byte. */
  ColumnFamilyHandle* FamilyOfSpace(uint8_t space) const;

 private:
  rocksdb::Env* EnvironmentOf(const EngineOptions& options);
  rocksdb::Env* DataEnvironmentOf(const EngineOptions& options);

  std::unique_ptr<rocksdb::Env> environment_;
  std::unique_ptr<rocksdb::Env> data_environment_;
  std::shared_ptr<rocksdb::Cache> cache_;
  /** Counters only. Timers and histograms would read the clock for each operation. */
  std::shared_ptr<rocksdb::Statistics> log_statistics_;
  std::shared_ptr<rocksdb::Statistics> data_statistics_;
  std::vector<ColumnFamilyHandle*> log_handles_;
  std::vector<ColumnFamilyHandle*> data_handles_;
  std::unique_ptr<rocksdb::DB> log_;
  std::unique_ptr<rocksdb::DB> data_;
};

}  // namespace basalt
