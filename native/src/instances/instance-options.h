// The RocksDB options of both instances and of every column family. instance-options.cc gives the reason for each. Pure
// functions, used while the engine opens.
#pragma once

#include <memory>

#include "instances/engine-options.h"
#include "rocksdb/cache.h"
#include "rocksdb/options.h"

namespace basalt {

/** Both share some options: no automatic resume, bounded files and logs, no direct I/O. */
/** LZ4, if RocksDB has it. */
rocksdb::CompressionType TableCompression();

rocksdb::DBOptions LogInstanceOptions(const EngineOptions& engine);
rocksdb::DBOptions DataInstanceOptions(const EngineOptions& engine);

rocksdb::ColumnFamilyOptions RaftLogOptions(const std::shared_ptr<rocksdb::Cache>& cache);
/** For raft_state, snapshots, metadata and the default families, which stay empty. */
rocksdb::ColumnFamilyOptions SmallFamilyOptions(const std::shared_ptr<rocksdb::Cache>& cache);
rocksdb::ColumnFamilyOptions KeyValueOptions(const EngineOptions& options, const std::shared_ptr<rocksdb::Cache>& cache);
rocksdb::ColumnFamilyOptions TombstoneOptions(const std::shared_ptr<rocksdb::Cache>& cache);

std::shared_ptr<rocksdb::Cache> BlockCache(size_t bytes);

}  // namespace basalt
