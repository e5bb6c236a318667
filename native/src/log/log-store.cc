#include "log/log-store.h"

#include <algorithm>
#include <memory>

#include "formats/log-entry.h"
#include "wal/references.h"

namespace basalt {
namespace {

using rocksdb::Iterator;
using rocksdb::ReadOptions;

Outcome Unreadable(const Status& status, const std::string& what = "raft log") {
  return Outcome(FailureCode(status),
                 "The " + what + " cannot be read (" + status.ToString() + ").");
}

Outcome Damaged(uint32_t group, const char* what) {
  return Outcome("STORAGE_CORRUPT", "The raft log of shard " + std::to_string(group) + " is damaged (" + what +
                                        ").");
}

ReadOptions ScanOptions() {
  ReadOptions options;
  options.fill_cache = false;
  return options;
}

size_t EntryBytes(Slice row) {
  const std::optional<Extent> extent = DecodeEntryReference(row);
  return extent ? extent->length : row.size();
}

/** Copies the entry from its row, or from the segment that the row refers to. */
Outcome ReadEntry(const Segments& segments, uint32_t group, uint64_t index, Slice row, HeldEntry* entry) {
  const std::optional<Extent> extent = DecodeEntryReference(row);
  const size_t bytes = EntryBytes(row);
  const Block block = MakeBlock(bytes);
  if (!extent) std::memcpy(block.get(), row.data(), bytes);
  const Status status = extent ? segments.Read(extent->address, bytes, block.get()) : Status::OK();
  if (!status.ok()) return Unreadable(status);
  LogEntryView view;
  const char* damage = DecodeLogEntry(group, index, Slice(block.get(), bytes), &view);
  if (damage) return Outcome("STORAGE_CORRUPT", DamagedEntryMessage(group, index, damage));
  *entry = HeldEntry{index, view.term, view.type, view.payload, block, extent ? extent->address + kLogEntryHeadBytes : 0};
  return Outcome();
}

}  // namespace

Outcome LogStore::CollectGroups(rocksdb::DB* database, rocksdb::ColumnFamilyHandle* family,
                                std::vector<uint32_t>* groups) const {
  std::unique_ptr<Iterator> rows(database->NewIterator(ScanOptions(), family));
  for (rows->SeekToFirst(); rows->Valid();) {
    if (rows->key().size() <= kGroupBytes) return Outcome("STORAGE_CORRUPT", "The storage holds a row without a shard.");
    const uint32_t group = GetU32(rows->key().data());
    groups->push_back(group);
    if (group == UINT32_MAX) break;
    rows->Seek(GroupPrefix(group + 1));
  }
  return rows->status().ok() ? Outcome() : Unreadable(rows->status(), "list of this node's shards");
}

Outcome LogStore::Groups(std::vector<uint32_t>* groups) const {
  for (rocksdb::ColumnFamilyHandle* family : {instances_->raft_state, instances_->raft_log}) {
    Outcome outcome = CollectGroups(instances_->log(), family, groups);
    if (!outcome.ok()) return outcome;
  }
  Outcome outcome = CollectGroups(instances_->data(), instances_->key_values, groups);
  if (!outcome.ok()) return outcome;
  std::sort(groups->begin(), groups->end());
  groups->erase(std::unique(groups->begin(), groups->end()), groups->end());
  return Outcome();
}

Outcome LogStore::ReadField(uint32_t group, StateField field, bool* found, std::string* value) const {
  const Status status =
      instances_->log()->Get(ReadOptions(), instances_->raft_state, StateKey(group, field), value);
  *found = status.ok();
  return status.ok() || status.IsNotFound() ? Outcome() : Unreadable(status);
}

Outcome LogStore::ReadBounds(uint32_t group, LogBounds* bounds) const {
  std::string value;
  bool found = false;
  Outcome outcome = ReadField(group, StateField::kTruncation, &found, &value);
  if (!outcome.ok()) return outcome;
  if (found && !DecodeTruncation(value, &bounds->truncated)) return Damaged(group, "its truncation record");
  bounds->last_index = bounds->truncated.index;
  bounds->last_term = bounds->truncated.term;

  const SegmentPin pin(&instances_->segments);
  ReadOptions options = ScanOptions();
  const std::string lower = GroupPrefix(group);
  const std::string first = LogKey(group, bounds->truncated.index + 1);
  const std::string upper = group == UINT32_MAX ? std::string(kLogKeyBytes + 1, '\xff') : GroupPrefix(group + 1);
  const Slice lower_bound(lower), upper_bound(upper);
  options.iterate_lower_bound = &lower_bound;
  options.iterate_upper_bound = &upper_bound;
  std::unique_ptr<Iterator> rows(instances_->log()->NewIterator(options, instances_->raft_log));
  rows->SeekToFirst();
  if (rows->Valid() && rows->key().compare(first) < 0) {
    if (rows->key().size() != kLogKeyBytes) return Damaged(group, "its beginning cannot be read");
    bounds->first_stale_index = GetU64(rows->key().data() + kGroupBytes);
    rows->Seek(first);
  }
  if (!rows->Valid()) return rows->status().ok() ? Outcome() : Unreadable(rows->status());
  if (rows->key() != Slice(first)) return Damaged(group, "its beginning is missing");
  rows->SeekToLast();
  if (!rows->Valid() || rows->key().size() != kLogKeyBytes) return Damaged(group, "its end cannot be read");
  HeldEntry last;
  bounds->last_index = GetU64(rows->key().data() + kGroupBytes);
  outcome = ReadEntry(instances_->segments, group, bounds->last_index, rows->value(), &last);
  bounds->last_term = last.term;
  return outcome;
}

Outcome LogStore::ReadHardState(uint32_t group, HardState* state) const {
  std::string value;
  bool found = false;
  Outcome outcome = ReadField(group, StateField::kHardState, &found, &value);
  if (!outcome.ok()) return outcome;
  if (found && !DecodeHardState(value, state)) return Damaged(group, "its hard state");
  return Outcome();
}

Outcome LogStore::ReadConfiguration(uint32_t group, bool* found, std::string* configuration) const {
  return ReadField(group, StateField::kConfiguration, found, configuration);
}

Outcome LogStore::ReadEntries(uint32_t group, uint64_t low, uint64_t high, size_t max_bytes,
                              std::vector<HeldEntry>* to) const {
  const SegmentPin pin(&instances_->segments);
  ReadOptions options = ScanOptions();
  const std::string upper = LogKey(group, high);
  const Slice upper_bound(upper);
  options.iterate_upper_bound = &upper_bound;
  std::unique_ptr<Iterator> rows(instances_->log()->NewIterator(options, instances_->raft_log));
  size_t bytes = 0;
  uint64_t index = low;
  for (rows->Seek(LogKey(group, low)); rows->Valid() && index < high; rows->Next(), index++) {
    if (rows->key() != Slice(LogKey(group, index))) break;
    bytes += EntryBytes(rows->value()) - kLogEntryHeadBytes - kLogEntryTailBytes;
    if (bytes > max_bytes && index > low) return Outcome();
    HeldEntry entry;
    Outcome outcome = ReadEntry(instances_->segments, group, index, rows->value(), &entry);
    if (!outcome.ok()) return outcome;
    to->push_back(std::move(entry));
  }
  if (!rows->status().ok()) return Unreadable(rows->status());
  if (index < high) return Outcome("STORAGE_CORRUPT", DamagedEntryMessage(group, index, "it is missing"));
  return Outcome();
}

}  // namespace basalt
