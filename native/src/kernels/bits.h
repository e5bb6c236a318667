// Counts, finds and combines the bits of strings. Any thread may call these.
#pragma once

#include "kernels/vectors.h"

namespace basalt {

enum class BitOperation { kAnd, kOr, kXor, kNot };

uint64_t CountBits(ReadBytes bytes);

/** The position of the first byte that differs from `byte`, or the size if there is none. */
size_t FindOtherByte(ReadBytes bytes, uint8_t byte);

/** Combines each byte of `source` into the same byte of `target`. `kNot` ignores the old one. Both may be the same bytes. */
void CombineBits(BitOperation operation, ReadBytes source, uint8_t* target);

}  // namespace basalt
