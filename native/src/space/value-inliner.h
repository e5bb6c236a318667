// Moves values of moderate size from their segments into the tables, when most of them are old. The collector then frees the segments.
//
// A value in a segment is cheap to write, but it is not compressed, and it costs a second read (perf-reports/rows.md). The
// samples of a table tell how much it refers to. Each table that refers to enough is rewritten once, in its own level.
//
// Only for the reclaimer's thread.
#pragma once

#include <functional>
#include <set>

#include "instances/instances.h"
#include "reports/statistics.h"

namespace basalt {

class ValueInliner {
 public:
  struct Pass {
    /** Only for a quiet node. Under load, RocksDB soon compacts that level by itself. */
    bool takes_level_0;
    /** The disk space that the pass may take. */
    uint64_t room_bytes;
    std::function<bool()> should_stop;
  };

  ValueInliner(const Instances* instances, Statistics* statistics) : instances_(instances), statistics_(statistics) {}

  /** Fails only if a read has failed. */
  Status Run(Pass pass);

 private:
  using Table = rocksdb::SstFileMetaData;

  /** Returns whether it has rewritten a table. */
  bool Step(Pass* pass);
  bool MoveLevel0Down(const rocksdb::ColumnFamilyMetaData& family);
  bool Rewrite(const Table& table, const rocksdb::LevelMetaData& level, const Pass& pass);
  /** An estimate of the values that the table's current rows refer to, and that may be inlined. */
  uint64_t ReferredBytes(const Table& table);

  const Instances* const instances_;
  Statistics* const statistics_;
  rocksdb::TablePropertiesCollection properties_;
  /** Tables that refer to too little. That never changes. */
  std::set<uint64_t> passed_;
  Status status_;
};

}  // namespace basalt
