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
  /** `keys` are logical keys. Without a snapshot, the first step takes one. Values above `max_value_bytes` are left out. */
  RowLoad(const Instances* instances, const Reader* reader, uint32_t group, const std::vector<Slice>& keys, SnapshotHandle snapshot,
          uint32_t max_value_bytes = UINT32_MAX);

  /** Reads the rows that are still missing. kFound: all are known. A failure is already reported. */
  ReadResult Read(Tier tier);
  /** One row with an empty key for each of the keys, in their order. */
  Page rows() const;

 private:
  enum class Phase : uint8_t { kMissing, kStored, kComplete, kAbsent, kTooLong };
  struct Row {
    std::string key;
    Phase phase = Phase::kMissing;
    rocksdb::PinnableSlice value;
  };

  /** A step that waits begins with the block that was requested last. The others have usually come by then, so it sleeps once. */
  Row& InTurn(size_t turn, Tier tier) { return rows_[tier == Tier::kMemory ? turn : rows_.size() - 1 - turn]; }
  bool IsTooLong(Slice stored) const;
  ReadResult Resolve(Tier tier);

  const Instances* const instances_;
  const Reader* const reader_;
  const uint32_t max_value_bytes_;
  SnapshotHandle snapshot_;
  std::vector<Row> rows_;
};

}  // namespace basalt
