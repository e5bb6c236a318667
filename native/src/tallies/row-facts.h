// The facts about one row that its tally and the expiry index need. Pure functions, safe on every thread.
#pragma once

#include <array>
#include <cstdint>

#include "base/bytes.h"
#include "wal/references.h"

namespace basalt {

/** A tally counts the rows whose logical keys begin with the same space u8 ‖ id u32. The id is a database, a table or an index. */
using TallyId = uint64_t;
constexpr size_t kTallyIdBytes = 5;
constexpr uint8_t kFirstTalliedSpace = 0x10;
constexpr uint8_t kItemSpace = 0x12;
constexpr uint8_t kGlobalIndexSpace = 0x13;
constexpr uint8_t kLastTalliedSpace = kGlobalIndexSpace;

inline TallyId TallyIdOf(uint8_t space, uint32_t id) { return uint64_t{space} << 32 | id; }
inline TallyId TallyIdOf(Slice key) { return TallyIdOf(static_cast<uint8_t>(key[0]), GetU32(key.data() + 1)); }

inline bool IsTallied(Slice key) {
  return key.size() >= kTallyIdBytes && key[0] >= kFirstTalliedSpace && key[0] <= kLastTalliedSpace;
}

/** A header has up to two times: that of its key, and an earlier one of its first field. */
enum ExpiryKind : uint8_t { kKeyExpiry = 0, kFieldExpiry = 1 };
constexpr std::array<ExpiryKind, 2> kExpiryKinds = {kKeyExpiry, kFieldExpiry};

/** Times have 48 bits here. Those from the year 10889 on count as the last one before this. */
constexpr uint64_t kEndOfTime = (uint64_t{1} << 48) - 1;

struct RowFacts {
  bool exists = false;
  /** Of key and value. For an item, its size by DynamoDB's rules, and 0 for an entry of an index. */
  uint32_t bytes = 0;
  /** By ExpiryKind. 0 means never. */
  std::array<uint64_t, 2> expiry_ms = {};
};

/** `head` has at least the first 64 bytes of the value. A header that cannot be decoded never expires: its readers report it. */
RowFacts FactsOf(Slice key, Slice head, size_t value_bytes);
/** The same for a value as RocksDB holds it. */
RowFacts FactsOfStored(const Segments& segments, Slice key, Slice stored);

}  // namespace basalt
