#include "tallies/row-changes.h"

#include <algorithm>
#include <optional>

#include "formats/row-format.h"
#include "instances/table-file-system.h"

namespace basalt {
namespace {

/** RocksDB looks up this many keys together. */
constexpr size_t kRowsPerLookup = 32;
constexpr size_t kPrefetchedRows = 8;
constexpr size_t kMaxKeptRows = 65536;

}  // namespace

Status RowChanges::Tell(const std::vector<const Operation*>& operations, GroupTallies* tallies, rocksdb::WriteBatch* batch) {
  tallies_ = tallies;
  batch_ = batch;
  std::vector<const Operation*> ranges;
  for (const Operation* operation : operations) {
    const Slice key = operation->key, value = operation->value;
    if (operation->tag == OperationTag::kDeleteRange) {
      ranges.push_back(operation);
    } else if (IsTallied(key)) {
      const RowFacts after = operation->tag == OperationTag::kPut ? FactsOf(key, value, value.size()) : RowFacts();
      rows_.push_back({key, after, static_cast<uint32_t>(ranges.size())});
    }
  }
  if (!ranges.empty()) {
    KeepLastOperations(ranges);
    const Status status = SubtractRanges(std::move(ranges));
    if (!status.ok()) return status;
  }
  CompareWithCached();
  const Status status = CompareWithStored();
  rows_.clear();
  if (rows_.capacity() > kMaxKeptRows) rows_.shrink_to_fit();
  return status;
}

void RowChanges::KeepLastOperations(const std::vector<const Operation*>& ranges) {
  std::sort(rows_.begin(), rows_.end(), [](const Row& left, const Row& right) {
    const int order = left.key.compare(right.key);
    return order != 0 ? order < 0 : left.ranges_before > right.ranges_before;
  });
  const auto is_same = [](const Row& left, const Row& right) { return left.key == right.key; };
  rows_.erase(std::unique(rows_.begin(), rows_.end(), is_same), rows_.end());
  const auto is_before = [](const Row& row, Slice key) { return row.key.compare(key) < 0; };
  for (size_t at = 0; at < ranges.size(); at++) {
    auto row = std::lower_bound(rows_.begin(), rows_.end(), ranges[at]->key, is_before);
    for (; row != rows_.end() && is_before(*row, ranges[at]->value); ++row) {
      row->is_in_deleted_range = true;
      if (row->ranges_before <= at) row->after = RowFacts();
    }
  }
}

Status RowChanges::SubtractRanges(std::vector<const Operation*> ranges) {
  std::sort(ranges.begin(), ranges.end(), [](const Operation* left, const Operation* right) { return left->key.compare(right->key) < 0; });
  RowWalker stored(*instances_, instances_->key_values);
  Status status;
  for (size_t at = 0; status.ok() && at < ranges.size();) {
    const Slice lower = ranges[at]->key;
    Slice upper = ranges[at]->value;
    // Ranges that overlap are joined, so that no row is subtracted twice.
    for (at++; at < ranges.size() && ranges[at]->key.compare(upper) <= 0; at++) {
      if (ranges[at]->value.compare(upper) > 0) upper = ranges[at]->value;
    }
    status = SubtractRange(&stored, lower.ToString(), upper.ToString());
  }
  return status;
}

Status RowChanges::SubtractRange(RowWalker* stored, const std::string& lower, const std::string& upper) {
  const std::string group = GroupPrefix(tallies_->group());
  const auto subtract = [this](Slice row_key, Slice value) {
    const Slice key = WithoutPrefix(row_key, kGroupBytes);
    tallies_->Change(key, FactsOfStored(instances_->segments, key, value), RowFacts());
    cache_.Exchange(cache_.HashOf(tallies_->cache_epoch, key), RowFacts());
    return true;
  };
  for (const TallyId id : tallies_->Overlapping(lower, upper)) {
    const std::string first = PrefixOfTally(id), end = EndOfTally(id);
    if (lower <= first && upper >= end) {
      tallies_->Drop(id, batch_);
      tallies_->cache_epoch = 0;
      continue;
    }
    const Status status = stored->Walk(group + std::max(lower, first), group + std::min(upper, end), subtract);
    if (!status.ok()) return status;
  }
  return Status::OK();
}

void RowChanges::CompareWithCached() {
  if (tallies_->cache_epoch == 0) tallies_->cache_epoch = ++last_epoch_;
  size_t unknown = 0;
  for (size_t at = 0, hashed = 0; at < rows_.size(); at++) {
    for (; hashed < std::min(rows_.size(), at + kPrefetchedRows); hashed++) {
      cache_.Prefetch(rows_[hashed].hash = cache_.HashOf(tallies_->cache_epoch, rows_[hashed].key));
    }
    const Row& row = rows_[at];
    const RowFacts before = cache_.Exchange(row.hash, row.after);
    if (before.exists || row.is_in_deleted_range) {
      tallies_->Change(row.key, before, row.after);
    } else {
      rows_[unknown++] = row;
    }
  }
  rows_.resize(unknown);
}

// A read that may not wait still asks the disk for its block. So the disk works on all rows at once, before the first wait.
Status RowChanges::CompareWithStored() {
  std::vector<std::span<const Row>> on_disk;
  for (size_t at = 0; at < rows_.size(); at += kRowsPerLookup) {
    const std::span<const Row> rows(&rows_[at], std::min(kRowsPerLookup, rows_.size() - at));
    const Status status = CompareWithStored(rows, false);
    if (status.IsBusy()) {
      on_disk.push_back(rows);
    } else if (!status.ok()) {
      return status;
    }
  }
  Status status;
  for (size_t at = 0; status.ok() && at < on_disk.size(); at++) status = CompareWithStored(on_disk[at], true);
  return status;
}

Status RowChanges::CompareWithStored(std::span<const Row> rows, bool may_wait) {
  row_keys_.clear();
  for (const Row& row : rows) {
    AppendU32(&row_keys_, tallies_->group());
    row_keys_.append(row.key.data(), row.key.size());
  }
  Slice keys[kRowsPerLookup];
  for (size_t at = 0, offset = 0; at < rows.size(); offset += keys[at++].size()) {
    keys[at] = Slice(row_keys_.data() + offset, kGroupBytes + rows[at].key.size());
  }
  rocksdb::PinnableSlice values[kRowsPerLookup];
  Status statuses[kRowsPerLookup];
  std::optional<ReadWithoutWaiting> guard;
  if (!may_wait) guard.emplace();
  instances_->data()->MultiGet(rocksdb::ReadOptions(), instances_->key_values, rows.size(), keys, values, statuses, true);
  if (guard && guard->refused()) return Status::Busy();
  for (size_t at = 0; at < rows.size(); at++) {
    if (!statuses[at].ok() && !statuses[at].IsNotFound()) return statuses[at];
    const Row& row = rows[at];
    tallies_->Change(row.key, statuses[at].ok() ? FactsOfStored(instances_->segments, row.key, values[at]) : RowFacts(), row.after);
  }
  return Status::OK();
}

}  // namespace basalt
