// Finds out how the operations of one write change the stored rows. An operation does not tell: SET never reads its key.
//
// Only the rows before and after the whole write matter. So the stored rows in all deleted ranges are subtracted first. A range
// that covers a whole tally costs nothing, and any other is read. Then the last operation of each key is compared with its old row.
//
// Only for the apply thread.
#pragma once

#include <span>
#include <vector>

#include "formats/payload.h"
#include "tallies/facts-cache.h"
#include "tallies/group-tallies.h"

namespace basalt {

class RowChanges {
 public:
  RowChanges(const Instances* instances, size_t cache_bytes) : instances_(instances), cache_(cache_bytes) {}

  /** Tells `tallies` of every change. Between two delete-ranges, the keys of `operations` must rise. */
  Status Tell(const std::vector<const Operation*>& operations, GroupTallies* tallies, rocksdb::WriteBatch* batch);

 private:
  struct Row {
    Slice key;
    RowFacts after;
    /** The number of delete-ranges before the operation. */
    uint32_t ranges_before = 0;
    bool is_in_deleted_range = false;
    FactsCache::Hash hash = {};
  };
  void KeepLastOperations(const std::vector<const Operation*>& ranges);
  Status SubtractRanges(std::vector<const Operation*> ranges);
  Status SubtractRange(RowWalker* stored, const std::string& lower, const std::string& upper);
  /** Leaves the other rows in `rows_`. */
  void CompareWithCached();
  Status CompareWithStored();
  /** Unless it `may_wait`, it does nothing and returns Busy if it needs the disk. */
  Status CompareWithStored(std::span<const Row> rows, bool may_wait);

  const Instances* const instances_;
  FactsCache cache_;
  uint64_t last_epoch_ = 0;
  /** Of the current call. */
  GroupTallies* tallies_ = nullptr;
  rocksdb::WriteBatch* batch_ = nullptr;
  std::vector<Row> rows_;
  std::string row_keys_;
};

}  // namespace basalt
