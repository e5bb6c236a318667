#include "tallies/tally-rows.h"

#include <algorithm>

#include "formats/row-format.h"

namespace basalt {
namespace {

constexpr char kTallyFormat = 1;

}  // namespace

std::string EncodeTally(const Tally& tally) {
  std::string value;
  AppendU64(&value, tally.rows);
  AppendU64(&value, tally.bytes);
  for (const ExpiryKind kind : kExpiryKinds) {
    AppendU64(&value, tally.expiring[kind]);
    AppendU64(&value, tally.first_ms[kind]);
  }
  return value;
}

Status DecodeTally(Slice value, Tally* tally) {
  ByteReader reader(value);
  tally->rows = reader.U64();
  tally->bytes = reader.Raw64();
  for (const ExpiryKind kind : kExpiryKinds) {
    tally->expiring[kind] = reader.U64();
    tally->first_ms[kind] = reader.U64();
  }
  return reader.failed() || reader.remaining() != 0 ? Status::Corruption("tally") : Status::OK();
}

std::string SectionKey(uint32_t group, TallySection section) {
  return kTallyMark + GroupPrefix(group) + static_cast<char>(section);
}

std::string PrefixOfTally(TallyId id) {
  std::string prefix(1, static_cast<char>(id >> 32));
  AppendU32(&prefix, static_cast<uint32_t>(id));
  return prefix;
}

std::string EndOfTally(TallyId id) {
  std::string end = PrefixOfTally(id + 1);
  while (end.back() == 0) end.pop_back();
  return end;
}

std::string TallyKey(uint32_t group, TallyId id) { return SectionKey(group, TallySection::kTallies) + PrefixOfTally(id); }

void PutExpiryPrefix(char* to, uint32_t group, TallyId id, ExpiryKind kind, uint64_t ms) {
  to[0] = kTallyMark;
  PutU32(to + 1, group);
  to[5] = static_cast<char>(static_cast<uint64_t>(TallySection::kExpiries) + 2 * ((id >> 32) - kFirstTalliedSpace) + kind);
  PutU16(to + 6, static_cast<uint16_t>(id >> 16));
  PutU64(to + 8, id << 48 | std::min(ms, kEndOfTime));
}

std::string ExpiryPrefix(uint32_t group, TallyId id, ExpiryKind kind, uint64_t ms) {
  std::string prefix(kExpiryPrefixBytes, '\0');
  PutExpiryPrefix(prefix.data(), group, id, kind, ms);
  return prefix;
}

std::string EncodeStamp(uint64_t applied_index) {
  std::string value(1, kTallyFormat);
  AppendU64(&value, applied_index);
  return value;
}

Status ReadStamp(const Instances& instances, const rocksdb::Snapshot* snapshot, uint32_t group, uint64_t* applied_index,
                 bool* is_current) {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot;
  std::string value;
  AppliedRecord applied;
  Status status = instances.data()->Get(options, instances.key_values, AppliedRowKey(group), &value);
  if (status.ok() && !DecodeAppliedRecord(value, &applied)) return Status::Corruption("applied record");
  if (!status.ok() && !status.IsNotFound()) return status;
  *applied_index = applied.index;
  status = instances.data()->Get(options, instances.local_rows, SectionKey(group, TallySection::kStamp), &value);
  *is_current = status.ok() && value == EncodeStamp(applied.index);
  return status.IsNotFound() ? Status::OK() : status;
}

}  // namespace basalt
