// CRC32C (Castagnoli), the checksum of log entries. Uses the processor's instruction where there is one, otherwise a
// table. Both give the same values as src/base/primitives/bytes/hashes.ts. Pure functions, safe on every thread.
#pragma once

#include <cstddef>
#include <cstdint>

namespace basalt {

/** `crc` is the checksum of the preceding bytes, or 0 at the start. */
uint32_t Crc32c(uint32_t crc, const char* data, size_t length);

/** The table version, for tests and for processors without the instruction. */
uint32_t Crc32cByTable(uint32_t crc, const char* data, size_t length);

}  // namespace basalt
