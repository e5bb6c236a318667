#include "tallies/tally-reads.h"

#include <algorithm>

#include "formats/row-format.h"

namespace basalt {
namespace {

/** They take about ten milliseconds. */
constexpr uint64_t kRowsPerPart = 65536;
constexpr uint32_t kSlotCount = 16384;
constexpr size_t kSlotBytes = 2;

Status ReadTally(const Instances& instances, const rocksdb::Snapshot* snapshot, uint32_t group, TallyId id, Tally* tally) {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot;
  rocksdb::PinnableSlice value;
  const Status status = instances.data()->Get(options, instances.local_rows, TallyKey(group, id), &value);
  if (status.IsNotFound()) return Status::OK();
  return status.ok() ? DecodeTally(value, tally) : status;
}

bool IsInSlots(Slice key, const std::vector<uint32_t>& borders) {
  if (key.size() < kTallyIdBytes + kSlotBytes) return false;
  const size_t at = key[0] == kGlobalIndexSpace ? key.size() - kSlotBytes : kTallyIdBytes;
  const uint32_t slot = uint32_t{static_cast<uint8_t>(key[at])} << 8 | static_cast<uint8_t>(key[at + 1]);
  return (std::upper_bound(borders.begin(), borders.end(), slot) - borders.begin()) % 2 == 1;
}

}  // namespace

Status RowCount::Plan() {
  const auto& [group, id, hidden, now_ms, snapshot] = request_;
  is_planned_ = true;
  uint64_t applied_index = 0;
  Status status = ReadStamp(*instances_, snapshot.get(), group, &applied_index, &subtracts_);
  if (status.ok() && subtracts_) status = ReadTally(*instances_, snapshot.get(), group, id, &result_);
  if (!status.ok() || (subtracts_ && result_.rows == 0)) return status;

  const std::string prefix = GroupPrefix(group) + PrefixOfTally(id);
  std::vector<std::string> borders = {prefix};
  if (id >> 32 == kGlobalIndexSpace) {
    // These rows are not sorted by slot.
    subtracts_ = subtracts_ && hidden.empty();
  } else {
    uint32_t hidden_count = 0;
    for (size_t at = 1; at < hidden.size(); at += 2) hidden_count += hidden[at] - hidden[at - 1];
    subtracts_ = subtracts_ && hidden_count <= kSlotCount / 2;
    for (const uint32_t slot : hidden) borders.push_back(prefix + static_cast<char>(slot >> 8) + static_cast<char>(slot));
  }
  borders.push_back(GroupPrefix(group) + EndOfTally(id));
  for (size_t at = subtracts_ ? 2 : 1; at < borders.size(); at += 2) ranges_.push_back({false, borders[at - 1], borders[at]});
  if (!subtracts_) result_ = Tally();
  if (const uint64_t first_ms = result_.first_ms[kKeyExpiry]; first_ms != 0) {
    ranges_.push_back({true, ExpiryPrefix(group, id, kKeyExpiry, first_ms), ExpiryPrefix(group, id, kKeyExpiry, now_ms + 1)});
  }
  return status;
}

void RowCount::CountRow(Slice key, Slice value) {
  if (IsInSlots(key, request_.hidden_slots) != subtracts_) return;
  const auto count = [this](uint64_t* sum, uint64_t amount) { *sum = subtracts_ ? *sum - amount : *sum + amount; };
  const RowFacts facts = FactsOfStored(instances_->segments, key, value);
  const uint64_t expiry_ms = facts.expiry_ms[kKeyExpiry];
  count(&result_.bytes, facts.bytes);
  if (expiry_ms == 0 || expiry_ms > request_.now_ms) count(&result_.rows, 1);
  if (expiry_ms > request_.now_ms) count(&result_.expiring[kKeyExpiry], 1);
}

Status RowCount::Continue(const std::atomic<bool>& stop) {
  Status status = is_planned_ ? Status::OK() : Plan();
  RowWalker rows(*instances_, instances_->key_values, request_.snapshot.get());
  RowWalker index(*instances_, instances_->local_rows, request_.snapshot.get());
  for (uint64_t left = kRowsPerPart; status.ok() && !ranges_.empty() && left > 0 && !stop;) {
    const Range range = std::move(ranges_.back());
    ranges_.pop_back();
    status = (range.is_of_index ? index : rows).Walk(range.lower, range.upper, [&](Slice key, Slice value) {
      if (left == 0 || stop) {
        ranges_.push_back({range.is_of_index, key.ToString(), range.upper});
        return false;
      }
      left--;
      if (range.is_of_index) {
        result_.rows--;
        result_.expiring[kKeyExpiry]--;
      } else {
        CountRow(WithoutPrefix(key, kGroupBytes), value);
      }
      return true;
    });
  }
  return status;
}

Status FindExpiring(const Instances& instances, const ExpiringRequest& request, const std::function<bool(uint64_t, Slice)>& visit) {
  const TallyId id = request.id;
  const auto start_of = [&request, id](uint64_t ms) { return ExpiryPrefix(request.group, id, request.kind, ms); };
  rocksdb::ManagedSnapshot moment(instances.data());
  Tally tally;
  const Status status = ReadTally(instances, moment.snapshot(), request.group, id, &tally);
  if (!status.ok() || tally.expiring[request.kind] == 0) return status;
  std::string lower = start_of(tally.first_ms[request.kind]);
  if (request.after_key.size() >= kTallyIdBytes) {
    lower = std::max(lower, start_of(request.after_ms) + request.after_key.substr(kTallyIdBytes) + '\0');
  }
  std::string row = PrefixOfTally(id);
  RowWalker index(instances, instances.local_rows, moment.snapshot());
  return index.Walk(lower, start_of(request.until_ms + 1), [&row, &visit](Slice key, Slice) {
    row.resize(kTallyIdBytes);
    row.append(WithoutPrefix(key, kExpiryPrefixBytes).ToStringView());
    return visit(TimeOfExpiryRow(key), row);
  });
}

}  // namespace basalt
