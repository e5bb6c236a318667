// Reads several rows of one moment, in two steps. The first never waits, and asks the disk for every block that is missing. So the
// disk works on all of them at once while the second step waits for one after the other.
//
// A load belongs to one thread at a time.
#pragma once

#include <string>
#include <vector>

#include "reads/reader.h"

namespace basalt {

class RowLoad {
 public:
  /** `keys` are logical keys. Without a snapshot, the first step takes one. */
  RowLoad(const Instances* instances, const Reader* reader, uint32_t group, const std::vector<Slice>& keys, SnapshotHandle snapshot);

  /** Reads the rows that are still missing. kFound: all are known. A failure is already reported. */
  ReadResult Read(Tier tier);
  /** One row with an empty key for each of the keys, in their order. */
  Page rows() const;

 private:
  enum class Phase : uint8_t { kMissing, kStored, kComplete, kAbsent };
  struct Row {
    std::string key;
    Phase phase = Phase::kMissing;
    rocksdb::PinnableSlice value;
  };

  ReadResult Resolve(Tier tier);

  const Instances* const instances_;
  const Reader* const reader_;
  SnapshotHandle snapshot_;
  std::vector<Row> rows_;
};

}  // namespace basalt
