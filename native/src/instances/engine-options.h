// The options that an engine is opened with.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "rocksdb/file_system.h"

namespace basalt {

struct EngineOptions {
  std::string directory;
  uint64_t node_id = 1;
  /** False only for benchmarks. Then the log is written but never synced. */
  bool sync = true;
  /** The start writes as little as it can. */
  bool is_disk_full = false;
  /** Size of the block cache, which both instances share. */
  size_t cache_bytes = size_t{128} << 20;
  /** Size of one kv_data memtable. Up to three exist at the same time. */
  size_t write_buffer_bytes = size_t{64} << 20;
  /** The size at which the files of a group snapshot are cut. */
  size_t snapshot_file_bytes = size_t{64} << 20;
  /** The smallest size at which a segment is full. */
  uint64_t segment_bytes = uint64_t{8} << 20;
  /** The unit of the segment collector's pauses. */
  int collector_tick_ms = 20;
  /** As many reads of the disk can run at once. */
  size_t loader_threads = 32;
  /** The test build's fault file system. Unset means the real one. */
  std::shared_ptr<rocksdb::FileSystem> file_system;
};

}  // namespace basalt
