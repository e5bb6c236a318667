#include "reads/row-load.h"

#include <utility>

#include "formats/row-format.h"

namespace basalt {

RowLoad::RowLoad(const Instances* instances, const Reader* reader, uint32_t group, const std::vector<Slice>& keys,
                 SnapshotHandle snapshot, uint32_t max_value_bytes)
    : instances_(instances), reader_(reader), max_value_bytes_(max_value_bytes), snapshot_(std::move(snapshot)), rows_(keys.size()) {
  for (size_t at = 0; at < keys.size(); at++) rows_[at].key = GroupPrefix(group).append(keys[at].ToStringView());
}

ReadResult RowLoad::Read(Tier tier) {
  if (!snapshot_) snapshot_ = Snapshots(instances_).Take();
  bool is_complete = true;
  // All lookups come before all values. Code that runs many times in a row stays in the processor's caches.
  for (size_t turn = 0; turn < rows_.size(); turn++) {
    Row& row = InTurn(turn, tier);
    if (row.phase != Phase::kMissing) continue;
    const ReadResult result = reader_->GetStored(row.key, tier, snapshot_.get(), &row.value);
    if (result == ReadResult::kFailed) return result;
    if (result == ReadResult::kNotInMemory) {
      row.value.Reset();
      is_complete = false;
    } else if (result == ReadResult::kAbsent) {
      row.phase = Phase::kAbsent;
    } else if (IsTooLong(row.value)) {
      row.value.Reset();
      row.phase = Phase::kTooLong;
    } else {
      row.phase = Phase::kStored;
    }
  }
  if (!is_complete) return Resolve(tier) == ReadResult::kFailed ? ReadResult::kFailed : ReadResult::kNotInMemory;
  const ReadResult result = Resolve(Tier::kMemory);
  return result == ReadResult::kNotInMemory && tier == Tier::kAnywhere ? Resolve(tier) : result;
}

bool RowLoad::IsTooLong(Slice stored) const {
  const std::optional<ValueReference> reference = DecodeValueReference(instances_->segments, stored);
  return (reference ? reference->length : stored.size()) > max_value_bytes_;
}

ReadResult RowLoad::Resolve(Tier tier) {
  bool is_complete = true;
  for (size_t turn = 0; turn < rows_.size(); turn++) {
    Row& row = InTurn(turn, tier);
    if (row.phase != Phase::kStored) continue;
    const ReadResult result = reader_->Resolve(tier, &row.value);
    if (result == ReadResult::kFailed) return result;
    if (result == ReadResult::kFound) row.phase = Phase::kComplete;
    is_complete &= result == ReadResult::kFound;
  }
  return is_complete ? ReadResult::kFound : ReadResult::kNotInMemory;
}

Page RowLoad::rows() const {
  Page page;
  size_t bytes = 0;
  for (const Row& row : rows_) bytes += row.value.size();
  page.Reserve(rows_.size(), bytes);
  for (const Row& row : rows_) {
    if (row.phase == Phase::kComplete) {
      page.AddRow(Slice(), row.value);
    } else {
      page.AddWithoutValue(row.phase == Phase::kAbsent ? kAbsentLength : kTooLongLength);
    }
  }
  return page;
}

}  // namespace basalt
