// The tallies and expiry indexes of all groups. They are derived: each node computes them from the rows that it applies, and
// stores them in the same atomic write. They are never logged or sent. src/storage/engine/README.md, "Tallies", has the design.
//
// Prepare and Written belong to the apply thread, and Open to the opening engine. Any thread may call the others.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "tallies/row-changes.h"

namespace basalt {

class Tallies {
 public:
  /** The cache of row facts gets at most a quarter of the size of a write buffer. */
  Tallies(const Instances* instances, const EngineOptions& options)
      : instances_(instances), changes_(instances, options.write_buffer_bytes / 4) {}

  /** Loads or builds the tallies of these groups, and deletes all others. */
  Outcome Open(const std::vector<uint32_t>& groups);
  /** The group's rows were replaced or removed. Nothing may be applied to it during this call. */
  Status Reopen(uint32_t group);

  /** Completes the batch that applies these operations (see RowChanges::Tell). Call Written after writing it. */
  Status Prepare(uint32_t group, uint64_t applied_index, const std::vector<const Operation*>& operations, rocksdb::WriteBatch* batch);
  void Written(uint32_t group);

  /** The tallies of a space as of the last write, from memory. */
  TallyList Read(uint32_t group, uint8_t space) const;

 private:
  struct Group {
    std::unique_ptr<GroupTallies> writer;
    std::map<TallyId, Tally> written;
  };
  GroupTallies* WriterOf(uint32_t group);

  const Instances* const instances_;
  RowChanges changes_;
  TallyList prepared_;
  mutable std::mutex mutex_;
  std::map<uint32_t, Group> groups_;
};

}  // namespace basalt
