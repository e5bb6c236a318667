// The rows of both RocksDB instances: their keys, the applied record and the fields of raft_state.
// src/storage/engine/README.md defines the formats.
//
// Pure functions, safe on every thread. Decoders check bounds and format bytes, and return false on damage.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"

namespace basalt {

constexpr uint32_t kDirectoryFormat = 1;

namespace space {
constexpr uint8_t kMeta = 0x00;
constexpr uint8_t kHeader = 0x10;
constexpr uint8_t kElement = 0x11;
/** This space lives in the column family tombstones, all lower ones in kv_data. There is no higher space. */
constexpr uint8_t kTombstone = 0x40;
}  // namespace space

constexpr size_t kGroupBytes = 4;

inline std::string GroupPrefix(uint32_t group) {
  std::string prefix;
  AppendU32(&prefix, group);
  return prefix;
}

/** The key of a raft_log row: group u32 ‖ index u64. */
constexpr size_t kLogKeyBytes = 12;
inline void PutLogKey(char* to, uint32_t group, uint64_t index) {
  PutU32(to, group);
  PutU64(to + 4, index);
}
inline std::string LogKey(uint32_t group, uint64_t index) {
  char key[kLogKeyBytes];
  PutLogKey(key, group, index);
  return std::string(key, kLogKeyBytes);
}

/** The last byte of a raft_state key. */
enum class StateField : uint8_t { kHardState = 1, kConfiguration = 2, kTruncation = 3 };

inline std::string StateKey(uint32_t group, StateField field) {
  std::string key = GroupPrefix(group);
  key.push_back(static_cast<char>(field));
  return key;
}

struct HardState {
  uint64_t term = 0;
  uint64_t vote = 0;
  uint64_t commit = 0;
};
std::string EncodeHardState(const HardState& state);
bool DecodeHardState(Slice value, HardState* state);

struct Truncation {
  uint64_t index = 0;
  uint64_t term = 0;
};
std::string EncodeTruncation(const Truncation& truncation);
bool DecodeTruncation(Slice value, Truncation* truncation);

struct AppliedRecord {
  uint64_t index = 0;
  uint64_t term = 0;
  /** Hybrid logical clock: milliseconds u48 ‖ counter u16. */
  uint64_t hlc = 0;
};
/** The logical key of the applied record, 0x00 ‖ 0x01. */
inline Slice AppliedKey() { return Slice("\x00\x01", 2); }
std::string AppliedRowKey(uint32_t group);
constexpr size_t kAppliedRecordBytes = 25;
void PutAppliedRecord(char* to, const AppliedRecord& record);
bool DecodeAppliedRecord(Slice value, AppliedRecord* record);

/** The parts of an element's logical key. Also describes a complete element prefix, which ends after the version. */
struct ElementKey {
  uint32_t database = 0;
  Slice placement;  // db ‖ slot ‖ hash
  Slice user_key;
  Slice version;
  /** Length of the element prefix, including the version. */
  size_t prefix_bytes = 0;
};
bool ParseElementKey(Slice key, ElementKey* parts);
/** The key of the header that owns the element: space 0x10 ‖ placement ‖ user key. */
std::string HeaderKeyOf(const ElementKey& parts);

/**
 * The fields of a value header that the storage needs: the expiry (0 means never) and the version of the incarnation
 * that the elements belong to.
 */
struct ValueHeader {
  uint8_t encoding = 0;
  uint64_t expiry_ms = 0;
  /** The first time at which the key or one of its fields may expire. */
  uint64_t first_expiry_ms = 0;
  Slice version;
};
/** Whether rows with this version belong to the header: those of its incarnation, and of that one's companion. */
bool OwnsVersion(const ValueHeader& header, Slice version);
bool ReadValueHeader(Slice value, ValueHeader* header);

}  // namespace basalt
