// The column family `metadata`: named values of this node. Three of them identify the data directory: format version,
// node id and incarnation.
//
// Write returns after the values are synced. Read and Write may be called from any thread. Check, Mark and
// LeaveCheckpoint run while the engine opens.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/outcome.h"
#include "instances/instances.h"
#include "instances/write-ahead-log.h"

namespace basalt {

class NodeMetadata {
 public:
  NodeMetadata(const Instances* instances, WriteAheadLog* log) : instances_(instances), log_(log) {}

  /**
   * Checks, before the data is opened, that the directory has this format and belongs to this node. Sets `is_new` if
   * the directory has no mark yet. Codes: DIR_FORMAT, DIR_NODE_ID, STORAGE_CORRUPT, STORAGE_FAILED.
   */
  Outcome Check(const std::string& directory, uint64_t node_id, bool* is_new);
  /** Marks a new directory. Both log and data must still be empty. Codes: LOG_BEHIND_DATA, STORAGE_CORRUPT, STORAGE_FAILED. */
  Outcome Mark(const std::string& directory, uint64_t node_id);
  /** Marks a finished copy of the log instance as part of a checkpoint. */
  static Status MarkCheckpoint(rocksdb::Env* env, const std::string& log_path);
  /**
   * If the directory is a checkpoint that is opened for the first time, gives it an incarnation of its own, so that it
   * does not pass for the original. Codes: STORAGE_FAILED, DIR_NOT_WRITABLE.
   */
  Outcome LeaveCheckpoint(const std::string& log_path);
  /** Begins to use segments once the directory has promised a level that has them. Write does this, too. */
  Outcome FollowLevel() const;
  uint64_t incarnation() const { return incarnation_; }

  Outcome Read(const std::string& name, bool* found, std::string* value) const;
  Outcome Write(const std::vector<std::pair<std::string, std::string>>& values) const;

 private:
  const Instances* instances_;
  WriteAheadLog* log_;
  uint64_t incarnation_ = 0;
};

}  // namespace basalt
