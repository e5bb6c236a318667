#include "values/value-owners.h"

#include <algorithm>

#include "base/assertion.h"
#include "formats/row-format.h"

namespace basalt {
namespace {

constexpr char kOwnersFormat = 1;
constexpr size_t kOwnersInRow = 64;
/** Headers are read one by one. Other rows are also scanned, which is faster while they lie together in a table. */
constexpr size_t kLargeHeaderBytes = 1000;
constexpr size_t kLargeRowBytes = 8192;

std::string OwnersKey(Address address) {
  std::string key(1, 'v');
  AppendU64(&key, address);
  return key;
}

}  // namespace

bool IsLargeValue(Slice key, size_t value_bytes) {
  const uint8_t key_space = static_cast<uint8_t>(key[0]);
  if (key_space == space::kHeader) return value_bytes >= kLargeHeaderBytes;
  return value_bytes >= kLargeRowBytes && key_space != space::kMeta && key_space != space::kTombstone;
}

void ReferenceWriter::Put(const Instances& instances, std::string row_key, Slice value, Address address, Address area,
                          rocksdb::WriteBatch* batch) {
  char reference[kValueReferenceBytes];
  PutValueReference(reference, instances.segments, value, address);
  const Status status = batch->Put(instances.key_values, row_key, Slice(reference, sizeof(reference)));
  BASALT_ASSERT(status.ok(), "a reference can be added to a write batch");
  values_.push_back({area, {{address, static_cast<uint32_t>(value.size())}, std::move(row_key)}});
}

void ReferenceWriter::Finish(const Instances& instances, rocksdb::WriteBatch* batch) {
  std::sort(values_.begin(), values_.end(),
            [](const auto& left, const auto& right) { return left.second.address < right.second.address; });
  std::string row;
  for (size_t first = 0, at = 0; first < values_.size(); first = at) {
    row.assign(1, kOwnersFormat);
    for (; at < std::min(values_.size(), first + kOwnersInRow) && values_[at].first == values_[first].first; at++) {
      const OwnedValue& value = values_[at].second;
      AppendU32(&row, OffsetOf(value.address));
      AppendU32(&row, value.length);
      AppendU32(&row, static_cast<uint32_t>(value.row_key.size()));
      row += value.row_key;
    }
    const Status status = batch->Put(instances.local_rows, OwnersKey(values_[first].second.address), row);
    BASALT_ASSERT(status.ok(), "owners can be added to a write batch");
  }
  decltype(values_)().swap(values_);
}

OwnerReader::OwnerReader(const Instances& instances, uint32_t segment)
    : segment_(segment),
      lower_(OwnersKey(AddressOf(segment, 0))),
      upper_(OwnersKey(AddressOf(segment + 1, 0))),
      lower_bound_(lower_),
      upper_bound_(upper_) {
  rocksdb::ReadOptions options;
  options.iterate_lower_bound = &lower_bound_;
  options.iterate_upper_bound = &upper_bound_;
  options.fill_cache = false;
  // None covers these rows. Before RocksDB 8.5, they could hide a read error, and live values would seem to be garbage.
  options.ignore_range_deletions = true;
  rows_.reset(instances.data()->NewIterator(options, instances.local_rows));
}

bool OwnerReader::First() {
  rows_->Seek(lower_);
  return Decode();
}

bool OwnerReader::Next() {
  rows_->Next();
  return Decode();
}

bool OwnerReader::Seek(Address address) {
  rows_->SeekForPrev(OwnersKey(address));
  return Decode();
}

bool OwnerReader::Decode() {
  values_.clear();
  if (status_.ok()) status_ = rows_->status();
  if (!status_.ok() || !rows_->Valid()) return false;
  ByteReader fields(rows_->value());
  const bool is_known = fields.U8() == kOwnersFormat;
  while (!fields.failed() && fields.remaining() > 0) {
    const Extent extent{AddressOf(segment_, fields.U32()), fields.U32()};
    values_.push_back({extent, fields.Bytes(fields.U32()).ToString()});
  }
  if (!is_known || fields.failed()) status_ = Status::Corruption("the owners of large values");
  return status_.ok();
}

Status FindLiveValues(const Instances& instances, std::span<const OwnedValue> values, std::vector<LiveValue>* live) {
  if (values.empty()) return Status::OK();
  std::vector<Slice> keys;
  for (const OwnedValue& value : values) keys.push_back(value.row_key);
  // Some releases of RocksDB can answer wrongly if a key is asked for twice (its pull request 12295).
  const auto is_before = [](Slice left, Slice right) { return left.compare(right) < 0; };
  std::sort(keys.begin(), keys.end(), is_before);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  std::vector<rocksdb::PinnableSlice> rows(keys.size());
  std::vector<Status> statuses(keys.size());
  instances.data()->MultiGet(rocksdb::ReadOptions(), instances.key_values, keys.size(), keys.data(), rows.data(), statuses.data(), true);
  for (const OwnedValue& value : values) {
    const size_t at = static_cast<size_t>(std::lower_bound(keys.begin(), keys.end(), value.row_key, is_before) - keys.begin());
    if (statuses[at].IsNotFound()) continue;
    if (!statuses[at].ok()) return statuses[at];
    const std::optional<ValueReference> reference = DecodeValueReference(instances.segments, rows[at]);
    if (reference && reference->address == value.address) live->push_back({value, reference->checksum});
  }
  return Status::OK();
}

}  // namespace basalt
