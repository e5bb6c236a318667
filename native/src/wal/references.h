// Rows that name bytes in a segment, in place of holding them:
//
//   raft_log   | format u8 (2) | address u64 | length u32 |
//   kv_data    | first 64 bytes of the value | secret u64 | format u8 (1) | address u64 | length u32 | CRC32C u32 |
//
// A reader that needs only the first bytes of a value, such as its expiry, can treat a reference as the value itself.
// References never leave the node. Safe on every thread.
#pragma once

#include <optional>
#include <string>

#include "base/bytes.h"
#include "wal/segments.h"

namespace basalt {

struct Extent {
  Address address = 0;
  uint32_t length = 0;
};

std::string EncodeEntryReference(const Extent& extent);
/** Empty if the row holds the entry itself. */
std::optional<Extent> DecodeEntryReference(Slice row);

constexpr size_t kValueHeadBytes = 64;
constexpr size_t kValueReferenceBytes = kValueHeadBytes + 25;

struct ValueReference : Extent {
  uint32_t checksum = 0;
};

/** Writes kValueReferenceBytes. The value has at least kValueHeadBytes. */
void PutValueReference(char* to, const Segments& segments, Slice value, Address address);
/** Empty if the row holds the value itself. */
std::optional<ValueReference> DecodeValueReference(const Segments& segments, Slice row);
/** The length of the value that the row holds or refers to. */
size_t ValueLength(const Segments& segments, Slice row);

/** The caller of these two has held a SegmentPin since before it read the row. */
Status ReadValue(const Segments& segments, const ValueReference& reference, char* to);
/** If `row` is a reference, reads its value into `buffer` and points `row` there. */
Status ResolveValue(const Segments& segments, Slice* row, std::string* buffer);

}  // namespace basalt
