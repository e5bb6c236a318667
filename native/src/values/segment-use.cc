#include "values/segment-use.h"

#include <algorithm>

#include "instances/segment-rows.h"

namespace basalt {
namespace {

constexpr uint64_t kProbes = 24;
constexpr size_t kValuesPerLookup = 256;

Status ListEntries(const Instances& instances, uint32_t segment, uint32_t group, const EntrySpan& span, uint64_t applied,
                   SegmentContent* content) {
  const std::string upper = LogKey(group, span.last + 1);
  const Slice upper_bound(upper);
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &upper_bound;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> rows(instances.log()->NewIterator(options, instances.raft_log));
  for (rows->Seek(LogKey(group, span.first)); rows->Valid(); rows->Next()) {
    const std::optional<Extent> extent = DecodeEntryReference(rows->value());
    if (!extent || SegmentOf(extent->address) != segment) continue;
    if (GetU64(rows->key().data() + kGroupBytes) > applied) content->has_unapplied_entries = true;
    content->entries.push_back({*extent, rows->key().ToString()});
    content->use.entry_bytes += extent->length;
  }
  return rows->status();
}

}  // namespace

uint64_t SegmentUse::bytes() const {
  uint64_t sum = entry_bytes;
  for (const auto& each : value_bytes) sum += each.second;
  return sum;
}

Status EstimateUse(const Instances& instances, const GroupTable& groups, const Segment& segment, std::mt19937_64* random,
                   SegmentUse* use) {
  EntrySpans spans;
  Status status = ReadEntrySpans(instances, segment.number, &spans);
  for (const auto& [group, span] : spans) {
    const LogBounds log = groups.log_bounds(group);
    const uint64_t first = std::max(span.first, log.truncated.index + 1), last = std::min(span.last, log.last_index);
    if (first <= last) use->entry_bytes += span.bytes * (last - first + 1) / (span.last - span.first + 1);
  }
  OwnerReader owners(instances, segment.number);
  std::vector<OwnedValue> probed;
  const uint64_t stride = owners.First() ? segment.end / kProbes : 0;
  for (uint64_t probe = 0; status.ok() && stride > 0 && probe < kProbes; probe++) {
    const Address address = AddressOf(segment.number, probe * stride + (*random)() % stride);
    if (!owners.Seek(address)) continue;
    for (const OwnedValue& value : owners.values()) {
      if (address >= value.address && address < value.address + value.length) probed.push_back(value);
    }
  }
  std::vector<LiveValue> live;
  if (status.ok()) status = FindLiveValues(instances, probed, &live);
  for (const LiveValue& value : live) use->value_bytes[GetU32(value.row_key.data())] += stride;
  return status.ok() ? owners.status() : status;
}

Status ListContent(const Instances& instances, const GroupTable& groups, uint32_t segment, SegmentContent* content) {
  EntrySpans spans;
  Status status = ReadEntrySpans(instances, segment, &spans);
  for (const auto& [group, span] : spans) {
    if (status.ok()) status = ListEntries(instances, segment, group, span, groups.applied(group).index, content);
  }
  if (!status.ok() || content->has_unapplied_entries) return status;
  // All entries were applied before this reader began, so it sees every owner.
  OwnerReader owners(instances, segment);
  std::vector<OwnedValue> values;
  for (bool found = owners.First(); found;) {
    content->owner_rows.push_back(owners.key().ToString());
    values.insert(values.end(), owners.values().begin(), owners.values().end());
    found = owners.Next();
    if (found && values.size() < kValuesPerLookup) continue;
    status = FindLiveValues(instances, values, &content->values);
    if (!status.ok()) return status;
    values.clear();
  }
  for (const LiveValue& value : content->values) content->use.value_bytes[GetU32(value.row_key.data())] += value.length;
  return owners.status();
}

}  // namespace basalt
