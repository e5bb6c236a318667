#include "tallies/group-tallies.h"

#include <algorithm>
#include <utility>

#include "base/assertion.h"
#include "formats/row-format.h"

namespace basalt {
namespace {

constexpr size_t kRebuildBatchBytes = size_t{1} << 20;

void AssertAdded(const Status& status) { BASALT_ASSERT(status.ok(), "an operation can be added to a write batch"); }

}  // namespace

Status GroupTallies::Open(TallyList* all) {
  uint64_t applied_index = 0;
  bool is_current = false;
  Status status = ReadStamp(*instances_, nullptr, group_, &applied_index, &is_current);
  if (status.ok()) status = is_current ? Load() : Rebuild(applied_index);
  for (const auto& [id, state] : states_) all->emplace_back(id, state.tally);
  return status;
}

Status GroupTallies::Load() {
  Status decoded;
  const auto load = [this, &decoded](Slice key, Slice value) {
    State& state = states_[TallyIdOf(WithoutPrefix(key, kSectionKeyBytes))];
    decoded = DecodeTally(value, &state.tally);
    for (const ExpiryKind kind : kExpiryKinds) state.fronts[kind] = ExpiryFront(state.tally.first_ms[kind]);
    return decoded.ok();
  };
  RowWalker rows(*instances_, instances_->local_rows);
  const Status status = rows.Walk(SectionKey(group_, TallySection::kTallies), SectionKey(group_, TallySection::kExpiries), load);
  return status.ok() ? decoded : status;
}

// The first write deletes the stamp, and the last one sets it. So the next start repeats an interrupted rebuild.
Status GroupTallies::Rebuild(uint64_t applied_index) {
  rocksdb::WriteBatch batch;
  Status written;
  const auto write = [this, &batch, &written] {
    rocksdb::WriteOptions options;
    options.disableWAL = true;
    TallyList changed;
    written = Settle(&batch, &changed);
    if (written.ok()) written = instances_->data()->Write(options, &batch);
    batch.Clear();
    return written.ok();
  };
  const std::string lower = SectionKey(group_, TallySection::kStamp), upper = SectionKey(group_, TallySection::kEnd);
  // Every range deletion slows reads, so there is none without need.
  Status status = RowWalker(*instances_, instances_->local_rows).Walk(lower, upper, [&](Slice, Slice) {
    AssertAdded(batch.DeleteRange(instances_->local_rows, lower, upper));
    return false;
  });
  if (!status.ok()) return status;
  const auto add = [this, &write](Slice row_key, Slice value) {
    const Slice key = WithoutPrefix(row_key, kGroupBytes);
    if (IsTallied(key)) Change(key, RowFacts(), FactsOfStored(instances_->segments, key, value));
    return index_keys_.size() < kRebuildBatchBytes || write();
  };
  const std::string prefix = GroupPrefix(group_);
  RowWalker rows(*instances_, instances_->key_values);
  status = rows.Walk(prefix + char{kFirstTalliedSpace}, prefix + char{kLastTalliedSpace + 1}, add);
  if (!status.ok()) return status;
  if (applied_index != 0) Stamp(applied_index, &batch);
  if (written.ok()) write();
  return written;
}

GroupTallies::State& GroupTallies::StateToChange(TallyId id) {
  State& state = states_[id];
  if (!state.is_changed) changed_.push_back(id);
  state.is_changed = true;
  return state;
}

void GroupTallies::Change(Slice key, const RowFacts& before, const RowFacts& after) {
  if (before.exists == after.exists && before.bytes == after.bytes && before.expiry_ms == after.expiry_ms) return;
  State& state = StateToChange(TallyIdOf(key));
  state.tally.rows += uint64_t{after.exists} - before.exists;
  state.tally.bytes += uint64_t{after.bytes} - before.bytes;
  for (const ExpiryKind kind : kExpiryKinds) {
    if (before.expiry_ms[kind] == after.expiry_ms[kind]) continue;
    ChangeIndex(&state, key, kind, before.expiry_ms[kind], false);
    ChangeIndex(&state, key, kind, after.expiry_ms[kind], true);
  }
}

void GroupTallies::ChangeIndex(State* state, Slice key, ExpiryKind kind, uint64_t ms, bool is_added) {
  if (ms == 0) return;
  const int rows = is_added ? 1 : -1;
  state->fronts[kind].Change(ms, rows);
  state->tally.expiring[kind] += static_cast<uint64_t>(rows);
  char prefix[kExpiryPrefixBytes];
  PutExpiryPrefix(prefix, group_, TallyIdOf(key), kind, ms);
  const Slice rest = WithoutPrefix(key, kTallyIdBytes);
  index_changes_.push_back({ms, index_keys_.size(), static_cast<uint32_t>(sizeof(prefix) + rest.size()), is_added});
  index_keys_.append(prefix, sizeof(prefix)).append(rest.data(), rest.size());
}

void GroupTallies::PackIndex(rocksdb::WriteBatch* batch) {
  std::vector<IndexChange> changes = std::exchange(index_changes_, {});
  const std::string keys = std::exchange(index_keys_, {});
  // The memtable inserts neighbouring keys faster.
  std::stable_sort(changes.begin(), changes.end(), [](const IndexChange& left, const IndexChange& right) { return left.ms < right.ms; });
  for (const IndexChange& change : changes) {
    const Slice key(keys.data() + change.offset, change.length);
    // A row is never put twice without a deletion in between. So the two vanish together, often before they reach the disk.
    AssertAdded(change.is_added ? batch->Put(instances_->local_rows, key, Slice()) : batch->SingleDelete(instances_->local_rows, key));
  }
}

std::vector<TallyId> GroupTallies::Overlapping(Slice lower, Slice upper) const {
  std::string first = lower.ToString();
  first.resize(kTallyIdBytes);
  std::vector<TallyId> ids;
  for (auto each = states_.lower_bound(TallyIdOf(first)); each != states_.end(); ++each) {
    if (upper.compare(PrefixOfTally(each->first)) <= 0) break;
    ids.push_back(each->first);
  }
  return ids;
}

void GroupTallies::Drop(TallyId id, rocksdb::WriteBatch* batch) {
  State& state = StateToChange(id);
  for (const ExpiryKind kind : kExpiryKinds) {
    if (state.tally.expiring[kind] == 0) continue;
    AssertAdded(batch->DeleteRange(instances_->local_rows, ExpiryPrefix(group_, id, kind, 0), ExpiryPrefix(group_, id, kind, kEndOfTime)));
    state.fronts[kind] = ExpiryFront();
  }
  state.tally = Tally();
}

Status GroupTallies::Settle(rocksdb::WriteBatch* batch, TallyList* changed) {
  PackIndex(batch);
  RowWalker index(*instances_, instances_->local_rows);
  for (const TallyId id : changed_) {
    auto& [tally, fronts, is_changed] = states_[id];
    is_changed = false;
    for (const ExpiryKind kind : kExpiryKinds) {
      if (tally.expiring[kind] == 0) {
        fronts[kind] = ExpiryFront();
        tally.first_ms[kind] = 0;
      } else if (const Status status = fronts[kind].Settle(&index, group_, id, kind, &tally.first_ms[kind]); !status.ok()) {
        return status;
      }
    }
    changed->emplace_back(id, tally);
    if (tally.rows > 0) {
      AssertAdded(batch->Put(instances_->local_rows, TallyKey(group_, id), EncodeTally(tally)));
    } else {
      AssertAdded(batch->Delete(instances_->local_rows, TallyKey(group_, id)));
      states_.erase(id);
    }
  }
  changed_.clear();
  return Status::OK();
}

void GroupTallies::Stamp(uint64_t applied_index, rocksdb::WriteBatch* batch) const {
  AssertAdded(batch->Put(instances_->local_rows, SectionKey(group_, TallySection::kStamp), EncodeStamp(applied_index)));
}

}  // namespace basalt
