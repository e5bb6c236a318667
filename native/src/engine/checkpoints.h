// Makes checkpoints: consistent copies of both instances under the data directory. A copy can be opened as a data
// directory of its own. Tables and closed segments are hard links, so a checkpoint costs two flushes and a copy of the open
// segments.
//
// A checkpoint appears complete, by a rename of its directory, or not at all.
//
// A directory is refused at start if its log ends before the applied data, or begins after it. Two rules prevent that.
// The data is copied before the log, so the log cannot end too early. The caller holds back compactions of the log
// meanwhile, so the log cannot begin too late. The second rule is checked after the copy.
//
// May run on any thread, but only one checkpoint at a time.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "base/outcome.h"
#include "instances/write-ahead-log.h"
#include "log/group-table.h"

namespace basalt {

class Checkpoints {
 public:
  /** Flushes both column families of the data and waits for the end. */
  using FlushData = std::function<Status()>;

  Checkpoints(const Instances* instances, WriteAheadLog* log, const GroupTable* groups, FlushData flush_data)
      : instances_(instances), log_(log), groups_(groups), flush_data_(std::move(flush_data)) {}

  /**
   * Makes the checkpoint `data_directory`/checkpoints/`name`. Then removes the oldest ones, in the order of their
   * names, until `kept` remain. Codes: CHECKPOINT_FAILED.
   */
  Outcome Make(const std::string& data_directory, const std::string& name, size_t kept);

 private:
  Outcome Copy(const std::string& to);
  Outcome CheckLogs(const std::vector<uint32_t>& groups, const std::vector<uint64_t>& applied) const;
  rocksdb::Env* env() const { return instances_->data()->GetEnv(); }

  const Instances* const instances_;
  WriteAheadLog* const log_;
  const GroupTable* const groups_;
  const FlushData flush_data_;
};

}  // namespace basalt
