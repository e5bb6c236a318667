// Whole directories on the disk of the instances: removing them, and making changes of their entries durable. Goes
// through RocksDB's environment, so the test build's fault file system sees every operation. Safe on every thread.
#pragma once

#include <string>

#include "rocksdb/env.h"
#include "rocksdb/status.h"

namespace basalt {

/** Removes a file, or a directory with its content. */
rocksdb::Status RemoveTree(rocksdb::Env* env, const std::string& path);
/** The same, but a missing path is no error. */
rocksdb::Status RemoveTreeIfAny(rocksdb::Env* env, const std::string& path);
/** Makes created, renamed and deleted entries of the directory durable. */
rocksdb::Status SyncDirectory(rocksdb::Env* env, const std::string& path);
/** Writes a small file and syncs it, but not its directory. */
rocksdb::Status WriteFileSynced(rocksdb::Env* env, const std::string& path, const rocksdb::Slice& content);
/** The same for a copy of the first bytes of another file. */
rocksdb::Status CopyFileSynced(rocksdb::Env* env, const std::string& from, const std::string& to, uint64_t bytes);

}  // namespace basalt
