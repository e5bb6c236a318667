#include "reads/reader.h"

#include <algorithm>
#include <memory>

#include "formats/row-format.h"
#include "instances/table-file-system.h"
#include "rocksdb/options.h"
#include "wal/references.h"

namespace basalt {
namespace {

using rocksdb::PinnableSlice;
using rocksdb::ReadOptions;

/** Read ahead only for pages of at least this size. */
constexpr uint64_t kReadAheadThresholdBytes = uint64_t{256} << 10;
constexpr size_t kMaxReadAheadBytes = size_t{2} << 20;
/** Each table of level 0 holds only a part of a page. What is read beyond that part is read again for the next page. */
constexpr size_t kBulkReadAheadBytes = size_t{64} << 10;

}  // namespace

void Page::PackTo(char* to) const {
  const uint32_t head[2] = {static_cast<uint32_t>(rows()), done_ ? 1u : 0u};
  std::memcpy(to, head, 8);
  if (!lengths_.empty()) std::memcpy(to + 8, lengths_.data(), lengths_.size() * 4);
  if (!bytes_.empty()) std::memcpy(to + 8 + lengths_.size() * 4, bytes_.data(), bytes_.size());
}

ReadResult Reader::Failed(const Status& status) const {
  events_->Fail(Outcome(FailureCode(status),
                        "A read of applied data failed (" + status.ToString() + "); the node must stop."));
  return ReadResult::kFailed;
}

template <typename Take>
ReadResult Reader::GetRow(Slice row_key, Tier tier, PinnableSlice* row, Take take) const {
  Add(statistics_->gets, 1);
  rocksdb::ColumnFamilyHandle* family = instances_->FamilyOfSpace(static_cast<uint8_t>(row_key[kGroupBytes]));
  const SegmentPin pin(&instances_->segments);
  std::optional<ReadWithoutWaiting> guard;
  if (tier == Tier::kMemory) guard.emplace();
  Status status = instances_->data()->Get(ReadOptions(), family, row_key, row);
  if (status.ok()) status = take(DecodeValueReference(instances_->segments, *row));
  if (status.ok()) return ReadResult::kFound;
  if (status.IsNotFound()) return ReadResult::kAbsent;
  if (!status.IsBusy()) return Failed(status);
  Add(statistics_->gets_not_in_memory, 1);
  return ReadResult::kNotInMemory;
}

ReadResult Reader::Get(Slice row_key, Tier tier, PinnableSlice* value) const {
  return GetRow(row_key, tier, value, [&](const std::optional<ValueReference>& reference) {
    if (!reference) return Status::OK();
    value->Reset();
    value->GetSelf()->resize(reference->length);
    value->PinSelf();
    return ReadValue(instances_->segments, *reference, value->GetSelf()->data());
  });
}

ReadResult Reader::GetInto(Slice row_key, Tier tier, std::span<char> room, size_t* value_bytes) const {
  PinnableSlice row;
  return GetRow(row_key, tier, &row, [&](const std::optional<ValueReference>& reference) {
    *value_bytes = reference ? reference->length : row.size();
    if (*value_bytes > room.size()) return Status::OK();
    if (reference) return ReadValue(instances_->segments, *reference, room.data());
    std::memcpy(room.data(), row.data(), row.size());
    return Status::OK();
  });
}

bool Reader::GetTogether(uint32_t group, const std::vector<Slice>& keys, const SnapshotHandle& snapshot,
                         Page* page) const {
  const size_t count = keys.size();
  Add(statistics_->gets, count);
  std::vector<std::string> row_keys(count);
  std::vector<Slice> slices(count);
  std::vector<rocksdb::ColumnFamilyHandle*> families(count);
  for (size_t at = 0; at < count; at++) {
    row_keys[at] = GroupPrefix(group);
    row_keys[at].append(keys[at].data(), keys[at].size());
    slices[at] = row_keys[at];
    families[at] = instances_->FamilyOfSpace(static_cast<uint8_t>(keys[at][0]));
  }
  std::vector<PinnableSlice> values(count);
  std::vector<Status> statuses(count);
  ReadOptions options;
  options.snapshot = snapshot.get();
  const SegmentPin pin(&instances_->segments);
  std::string buffer;
  instances_->data()->MultiGet(options, count, families.data(), slices.data(), values.data(), statuses.data());
  for (size_t at = 0; at < count; at++) {
    Slice value = values[at];
    if (statuses[at].ok()) statuses[at] = ResolveValue(instances_->segments, &value, &buffer);
    if (statuses[at].ok()) {
      page->AddRow(Slice(), value);
    } else if (statuses[at].IsNotFound()) {
      page->AddAbsent();
    } else {
      Failed(statuses[at]);
      return false;
    }
  }
  return true;
}

ReadResult Reader::Scan(const ScanRequest& request, Tier tier, Page* page) const {
  Add(statistics_->scans, 1);
  const SegmentPin pin(&instances_->segments);
  if (tier == Tier::kAnywhere) return Walk(request, tier, page);
  const ReadWithoutWaiting guard;
  const ReadResult result = Walk(request, tier, page);
  // Before RocksDB 8.5, an iterator over range tombstones can mistake an error for the end of the range. So any refused
  // read makes the answer unreliable.
  if (!guard.refused()) return result;
  Add(statistics_->scans_not_in_memory, 1);
  return ReadResult::kNotInMemory;
}

ReadResult Reader::Walk(const ScanRequest& request, Tier tier, Page* page) const {
  const std::string lower = GroupPrefix(request.group) + request.lower;
  const std::string upper = GroupPrefix(request.group) + request.upper;
  const Slice lower_bound(lower), upper_bound(upper);
  if (lower_bound.compare(upper_bound) >= 0) return ReadResult::kFound;
  ReadOptions options;
  options.iterate_lower_bound = &lower_bound;
  options.iterate_upper_bound = &upper_bound;
  options.snapshot = request.snapshot.get();
  options.fill_cache = !request.is_bulk;
  if (tier == Tier::kAnywhere && request.max_bytes >= kReadAheadThresholdBytes && !request.reverse) {
    options.readahead_size = std::min<size_t>(request.max_bytes, request.is_bulk ? kBulkReadAheadBytes : kMaxReadAheadBytes);
  }
  rocksdb::ColumnFamilyHandle* family = instances_->FamilyOfSpace(static_cast<uint8_t>(request.lower[0]));
  std::unique_ptr<rocksdb::Iterator> rows(instances_->data()->NewIterator(options, family));
  if (request.reverse) {
    rows->SeekToLast();
  } else {
    rows->Seek(lower_bound);
  }
  while (rows->Valid() && page->rows() < request.max_rows &&
         (page->rows() == 0 || page->row_bytes() < request.max_bytes)) {
    Slice key = rows->key();
    key.remove_prefix(kGroupBytes);
    Slice value = rows->value();
    std::string buffer;
    if (request.value_prefix_bytes > kValueHeadBytes) {
      const Status status = ResolveValue(instances_->segments, &value, &buffer);
      if (!status.ok()) return status.IsBusy() ? ReadResult::kNotInMemory : Failed(status);
    }
    if (value.size() > request.value_prefix_bytes) value = Slice(value.data(), request.value_prefix_bytes);
    page->AddRow(key, value);
    if (request.reverse) {
      rows->Prev();
    } else {
      rows->Next();
    }
  }
  if (rows->status().IsBusy()) return ReadResult::kNotInMemory;
  if (!rows->status().ok()) return Failed(rows->status());
  page->set_done(!rows->Valid());
  return ReadResult::kFound;
}

}  // namespace basalt
