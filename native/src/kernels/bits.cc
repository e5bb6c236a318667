#include "kernels/bits.h"

#include <bit>

namespace basalt {
namespace {

#ifdef __x86_64__
/** The loader cannot choose by this instruction, so CountBits does. */
__attribute__((target("avx512vpopcntdq,avx512vl"))) uint64_t CountByVectors(ReadBytes bytes) {
  uint64_t sum = 0;
  size_t at = 0;
  for (; at + 8 <= bytes.size(); at += 8) sum += std::popcount(Unaligned<uint64_t>(&bytes[at]));
  for (; at < bytes.size(); at++) sum += std::popcount(bytes[at]);
  return sum;
}
#endif

}  // namespace

BASALT_FOR_PROCESSORS("popcnt") uint64_t CountBits(ReadBytes bytes) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx512vpopcntdq") && __builtin_cpu_supports("avx512vl")) return CountByVectors(bytes);
#endif
  // Four sums, so that no addition waits for the one before it.
  uint64_t sums[4] = {};
  size_t at = 0;
  for (; at + 32 <= bytes.size(); at += 32) {
    for (size_t lane = 0; lane < 4; lane++) sums[lane] += std::popcount(Unaligned<uint64_t>(&bytes[at + 8 * lane]));
  }
  for (; at < bytes.size(); at++) sums[0] += std::popcount(bytes[at]);
  return sums[0] + sums[1] + sums[2] + sums[3];
}

BASALT_FOR_PROCESSORS("avx2") size_t FindOtherByte(ReadBytes bytes, uint8_t byte) {
  constexpr size_t kBlockBytes = 256;
  const uint64_t word = byte * 0x0101010101010101u;
  size_t at = 0;
  for (; at + kBlockBytes <= bytes.size(); at += kBlockBytes) {
    uint64_t differences = 0;
    for (size_t offset = 0; offset < kBlockBytes; offset += 8) differences |= Unaligned<uint64_t>(&bytes[at + offset]) ^ word;
    if (differences != 0) break;
  }
  while (at < bytes.size() && bytes[at] == byte) at++;
  return at;
}

BASALT_FOR_PROCESSORS("avx2") void CombineBits(BitOperation operation, ReadBytes source, uint8_t* target) {
  const size_t size = source.size();
  switch (operation) {
    case BitOperation::kAnd:
      for (size_t at = 0; at < size; at++) target[at] &= source[at];
      break;
    case BitOperation::kOr:
      for (size_t at = 0; at < size; at++) target[at] |= source[at];
      break;
    case BitOperation::kXor:
      for (size_t at = 0; at < size; at++) target[at] ^= source[at];
      break;
    case BitOperation::kNot:
      for (size_t at = 0; at < size; at++) target[at] = ~source[at];
      break;
  }
}

}  // namespace basalt
