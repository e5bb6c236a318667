// The payload of a normal log entry: a header of 34 bytes, then packed operations. src/storage/engine/README.md defines both
// formats.
//
// Every read is bounds-checked, because the bytes may come from another node or from a failing disk. Decoded slices
// point into the payload. Nothing here is shared between threads.
#pragma once

#include <cstdint>

#include "base/bytes.h"

namespace basalt {

constexpr size_t kPayloadHeaderBytes = 34;
constexpr uint8_t kFragmentFlag = 1;
constexpr uint8_t kLastFragmentFlag = 2;

struct PayloadHeader {
  uint8_t flags = 0;
  uint64_t term = 0;
  uint64_t route_epoch = 0;
  uint64_t hlc = 0;
  uint32_t operation_count = 0;
  uint32_t fragment = 0;

  bool is_fragment() const { return (flags & kFragmentFlag) != 0; }
  bool is_last_fragment() const { return (flags & kLastFragmentFlag) != 0; }
};

/** Returns a description of the damage, or nullptr if the header is sound. */
const char* DecodePayloadHeader(Slice payload, PayloadHeader* header);

enum class OperationTag : uint8_t { kPut = 0, kDelete = 1, kDeleteRange = 2 };

struct Operation {
  OperationTag tag = OperationTag::kPut;
  /** The logical key: it begins at the space byte and has no group. */
  Slice key;
  /** The value of a put, or the end of a delete-range. Empty for a delete. */
  Slice value;
  /** For the applier: where the payload and the value lie in a segment, or 0. */
  uint64_t payload_address = 0;
  uint64_t value_address = 0;
};

/** Iterates over the operations after a decoded header, and refuses operations that must not be applied. */
class OperationReader {
 public:
  OperationReader(Slice payload, const PayloadHeader& header)
      : reader_(Slice(payload.data() + kPayloadHeaderBytes, payload.size() - kPayloadHeaderBytes)),
        left_(header.operation_count) {}

  /** Returns false at the end and on damage. `damage` tells the two apart. */
  bool Next(Operation* operation);
  const char* damage() const { return damage_; }

 private:
  bool Damaged(const char* what) {
    damage_ = what;
    return false;
  }

  ByteReader reader_;
  uint32_t left_;
  const char* damage_ = nullptr;
};

}  // namespace basalt
