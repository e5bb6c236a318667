#include "reads/reader.h"

#include <algorithm>
#include <memory>

#include "formats/row-format.h"
#include "instances/table-file-system.h"
#include "rocksdb/options.h"
#include "rocksdb/perf_level.h"
#include "wal/references.h"

namespace basalt {
namespace {

/** A scan in memory gives up after this many deleted keys in a row. */
constexpr uint64_t kMaxSkippedHeaders = 1024;

using rocksdb::PinnableSlice;
using rocksdb::ReadOptions;

/** Read ahead only for pages of at least this size. */
constexpr uint64_t kReadAheadThresholdBytes = uint64_t{256} << 10;
constexpr size_t kMaxReadAheadBytes = size_t{2} << 20;
/** Each table of level 0 holds only a part of a page. What is read beyond that part is read again for the next page. */
constexpr size_t kBulkReadAheadBytes = size_t{64} << 10;
/**
 * Once the block cache is full, only one read of a row in this many adds its blocks. A block that is used often soon gets in. The
 * others no longer push it out, and their bytes stay in the processor's cache (perf-reports/rows.md). It is a prime, so that it
 * does not keep step with pipelines.
 */
constexpr uint32_t kReadsPerAdmission = 13;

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

ReadResult Reader::ResultOf(const Status& status) const {
  if (status.ok()) return ReadResult::kFound;
  if (status.IsNotFound()) return ReadResult::kAbsent;
  if (!status.IsBusy()) return Failed(status);
  Add(statistics_->gets_not_in_memory, 1);
  return ReadResult::kNotInMemory;
}

bool Reader::AdmitsBlocks() const {
  thread_local uint32_t reads = 0;
  if (++reads % kReadsPerAdmission != 0) return cache_has_room_.load(std::memory_order_relaxed);
  const rocksdb::Cache& cache = *instances_->cache();
  // Asking takes a lock for each shard.
  if (reads % (kReadsPerAdmission * kReadsPerAdmission) == 0) cache_has_room_ = cache.GetUsage() < cache.GetCapacity() / 8 * 7;
  return true;
}

ReadResult Reader::GetStored(Slice row_key, Tier tier, const rocksdb::Snapshot* snapshot, PinnableSlice* row) const {
  Add(statistics_->gets, 1);
  rocksdb::ColumnFamilyHandle* family = instances_->FamilyOfSpace(static_cast<uint8_t>(row_key[kGroupBytes]));
  std::optional<ReadWithoutWaiting> guard;
  if (tier == Tier::kMemory) guard.emplace();
  ReadOptions options;
  options.snapshot = snapshot;
  options.fill_cache = AdmitsBlocks();
  // Only iterators need the thread's counters (gaps/skipping-iterator.cc). A lookup would raise one for each comparison of keys.
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
  const Status status = instances_->data()->Get(options, family, row_key, row);
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
  return ResultOf(status);
}

ReadResult Reader::ReadReferred(const ValueReference& reference, Tier tier, char* to) const {
  std::optional<ReadWithoutWaiting> guard;
  if (tier == Tier::kMemory) guard.emplace();
  return ResultOf(ReadValue(instances_->segments, reference, to));
}

ReadResult Reader::Resolve(Tier tier, PinnableSlice* row) const {
  const std::optional<ValueReference> reference = DecodeValueReference(instances_->segments, *row);
  if (!reference) return ReadResult::kFound;
  std::string value(reference->length, '\0');
  const ReadResult result = ReadReferred(*reference, tier, value.data());
  if (result != ReadResult::kFound) return result;
  row->Reset();
  row->GetSelf()->swap(value);
  row->PinSelf();
  return result;
}

ReadResult Reader::Get(Slice row_key, Tier tier, PinnableSlice* value) const {
  const SegmentPin pin(&instances_->segments);
  const ReadResult result = GetStored(row_key, tier, nullptr, value);
  return result == ReadResult::kFound ? Resolve(tier, value) : result;
}

ReadResult Reader::GetInto(Slice row_key, Tier tier, std::span<char> room, size_t* value_bytes) const {
  const SegmentPin pin(&instances_->segments);
  PinnableSlice row;
  const ReadResult result = GetStored(row_key, tier, nullptr, &row);
  if (result != ReadResult::kFound) return result;
  const std::optional<ValueReference> reference = DecodeValueReference(instances_->segments, row);
  *value_bytes = reference ? reference->length : row.size();
  if (*value_bytes > room.size()) return result;
  if (reference) return ReadReferred(*reference, tier, room.data());
  std::memcpy(room.data(), row.data(), row.size());
  return result;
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
  // Millions of deleted keys may lie between two live ones. A loader thread passes them, and learns the gap.
  if (tier == Tier::kMemory && request.lower[0] == space::kHeader) options.max_skippable_internal_keys = kMaxSkippedHeaders;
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
  if (rows->status().IsBusy() || rows->status().IsIncomplete()) return ReadResult::kNotInMemory;
  if (!rows->status().ok()) return Failed(rows->status());
  page->set_done(!rows->Valid());
  return ReadResult::kFound;
}

}  // namespace basalt
