// The tallies and the expiry index of one group. It is told how rows change, and adds its own changes to a write batch.
//
// It belongs to the apply thread. While the engine opens, or the group is replaced, it belongs to the thread that does that.
#pragma once

#include <map>
#include <vector>

#include "rocksdb/write_batch.h"
#include "tallies/expiry-front.h"

namespace basalt {

/** A tally without rows has ceased to exist. */
using TallyList = std::vector<std::pair<TallyId, Tally>>;

class GroupTallies {
 public:
  GroupTallies(const Instances* instances, uint32_t group) : instances_(instances), group_(group) {}

  uint32_t group() const { return group_; }
  /** Reads the stored tallies. If they do not belong to the applied rows, it builds them anew, which reads all rows. */
  Status Open(TallyList* all);

  void Change(Slice key, const RowFacts& before, const RowFacts& after);
  /** The tallies that may have rows in [lower, upper). */
  std::vector<TallyId> Overlapping(Slice lower, Slice upper) const;
  /** All rows of a tally are deleted. */
  void Drop(TallyId id, rocksdb::WriteBatch* batch);
  /** Adds all changes to the batch, which must be written next. Lists the `changed` tallies. */
  Status Settle(rocksdb::WriteBatch* batch, TallyList* changed);
  void Stamp(uint64_t applied_index, rocksdb::WriteBatch* batch) const;

  /** Of the group's rows in the FactsCache. 0 if they need a new one. */
  uint64_t cache_epoch = 0;

 private:
  struct State {
    Tally tally;
    ExpiryFront fronts[2];
    bool is_changed = false;
  };
  struct IndexChange {
    uint64_t ms;
    /** Of the expiry row's key in `index_keys_`. */
    size_t offset;
    uint32_t length;
    bool is_added;
  };
  State& StateToChange(TallyId id);
  void ChangeIndex(State* state, Slice key, ExpiryKind kind, uint64_t ms, bool is_added);
  void PackIndex(rocksdb::WriteBatch* batch);
  Status Load();
  Status Rebuild(uint64_t applied_index);

  const Instances* const instances_;
  const uint32_t group_;
  std::map<TallyId, State> states_;
  std::vector<TallyId> changed_;
  std::vector<IndexChange> index_changes_;
  std::string index_keys_;
};

}  // namespace basalt
