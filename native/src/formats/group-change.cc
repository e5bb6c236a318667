#include "formats/group-change.h"

namespace basalt {
namespace {

constexpr uint8_t kChangeFormat = 1;

}  // namespace

std::string EncodeGroupChange(const GroupChange& change) {
  std::string value;
  value.push_back(static_cast<char>(kChangeFormat));
  value.push_back(static_cast<char>(change.kind));
  if (change.kind == GroupChange::kRemove) return value;
  AppendU64(&value, change.applied.index);
  AppendU64(&value, change.applied.term);
  AppendU64(&value, change.applied.hlc);
  AppendU64(&value, change.hard_state.term);
  AppendU64(&value, change.hard_state.vote);
  AppendU64(&value, change.hard_state.commit);
  return value + change.configuration;
}

bool DecodeGroupChange(Slice value, GroupChange* change) {
  ByteReader reader(value);
  const uint8_t format = reader.U8();
  const uint8_t kind = reader.U8();
  if (reader.failed() || format != kChangeFormat) return false;
  change->kind = static_cast<GroupChange::Kind>(kind);
  if (kind == GroupChange::kRemove) return reader.remaining() == 0;
  change->applied.index = reader.U64();
  change->applied.term = reader.U64();
  change->applied.hlc = reader.Raw64();
  change->hard_state.term = reader.U64();
  change->hard_state.vote = reader.Raw64();  // A replica id may be above 2^53.
  change->hard_state.commit = reader.U64();
  change->configuration = reader.Bytes(reader.remaining()).ToString();
  return !reader.failed() && kind == GroupChange::kRestore;
}

}  // namespace basalt
