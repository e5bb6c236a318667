#include "tallies/row-facts.h"

#include "formats/row-format.h"

namespace basalt {

RowFacts FactsOf(Slice key, Slice head, size_t value_bytes) {
  RowFacts facts;
  facts.exists = true;
  if (key[0] >= kItemSpace) {
    ByteReader item(head);
    item.U8();
    facts.bytes = item.U32();
    return facts;
  }
  facts.bytes = static_cast<uint32_t>(key.size() + value_bytes);
  ValueHeader header;
  if (key[0] == space::kHeader && ReadValueHeader(head, &header)) {
    facts.expiry_ms = {header.expiry_ms, header.first_expiry_ms == header.expiry_ms ? 0 : header.first_expiry_ms};
  }
  return facts;
}

RowFacts FactsOfStored(const Segments& segments, Slice key, Slice stored) {
  return FactsOf(key, stored, ValueLength(segments, stored));
}

}  // namespace basalt
