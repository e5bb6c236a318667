#include "tallies/row-facts.h"

#include <algorithm>

#include "formats/row-format.h"

namespace basalt {
namespace {

constexpr uint8_t kExpiringItemFormat = 2;

uint64_t IndexedTime(uint64_t ms) { return std::min(ms, kEndOfTime - 1); }

}  // namespace

RowFacts FactsOf(Slice key, Slice head, size_t value_bytes) {
  RowFacts facts;
  facts.exists = true;
  if (key[0] >= kItemSpace) {
    ByteReader item(head);
    const uint8_t format = item.U8();
    facts.bytes = item.U32();
    if (key[0] == kItemSpace && format == kExpiringItemFormat) facts.expiry_ms[kKeyExpiry] = IndexedTime(item.Raw64());
    return facts;
  }
  facts.bytes = static_cast<uint32_t>(key.size() + value_bytes);
  ValueHeader header;
  if (key[0] == space::kHeader && ReadValueHeader(head, &header)) {
    const uint64_t key_ms = IndexedTime(header.expiry_ms), first_ms = IndexedTime(header.first_expiry_ms);
    facts.expiry_ms = {key_ms, first_ms == key_ms ? 0 : first_ms};
  }
  return facts;
}

RowFacts FactsOfStored(const Segments& segments, Slice key, Slice stored) {
  return FactsOf(key, stored, ValueLength(segments, stored));
}

}  // namespace basalt
