#include "kernels/registers.h"

#include <algorithm>
#include <bit>

namespace basalt {
namespace {

static_assert(std::endian::native == std::endian::little, "words are unpacked from their lowest byte");

using Bytes16 = uint8_t __attribute__((vector_size(16)));
using Words4 = uint32_t __attribute__((vector_size(16)));

/** Raises 16 registers by the first 12 bytes of `packed`. Each word gets three of these, and spreads their four registers over its bytes. */
__attribute__((always_inline)) inline void MergeSixteen(Bytes16 packed, uint8_t* registers) {
  const Words4 words = (Words4)__builtin_shuffle(packed, Bytes16{0, 1, 2, 2, 3, 4, 5, 5, 6, 7, 8, 8, 9, 10, 11, 11});
  const Bytes16 values = (Bytes16)((words & 0x3f) | (words << 2 & 0x3f00) | (words << 4 & 0x3f0000) | (words << 6 & 0x3f000000));
  const Bytes16 old = Unaligned<Bytes16>(registers);
  const Bytes16 raised = values > old ? values : old;
  std::memcpy(registers, &raised, sizeof(raised));
}

}  // namespace

BASALT_FOR_PROCESSORS("avx2", "ssse3") void MergeDense(const uint8_t* dense, uint8_t* registers) {
  for (size_t left = kRegisters / 16; left > 1; left--, dense += 12, registers += 16) MergeSixteen(Unaligned<Bytes16>(dense), registers);
  // A whole vector would reach beyond the end.
  Bytes16 last = {};
  std::memcpy(&last, dense, 12);
  MergeSixteen(last, registers);
}

bool MergeRuns(ReadBytes runs, uint8_t* registers) {
  size_t first = 0;
  for (size_t at = 0; at < runs.size() && first <= kRegisters;) {
    const uint8_t opcode = runs[at++];
    if (opcode & 0x80) {
      const uint8_t value = (opcode >> 2 & 0x1f) + 1;
      const size_t end = first + (opcode & 3) + 1;
      if (end > kRegisters) return false;
      for (; first < end; first++) registers[first] = std::max(registers[first], value);
    } else if (opcode & 0x40) {
      first += (size_t{opcode & 0x3fu} << 8 | (at < runs.size() ? runs[at++] : 0)) + 1;
    } else {
      first += opcode + 1;
    }
  }
  return first == kRegisters;
}

void PackDense(const uint8_t* registers, uint8_t* dense) {
  for (size_t left = kRegisters / 8; left > 0; left--, registers += 8, dense += 6) {
    uint64_t word = Unaligned<uint64_t>(registers);
    word = (word & 0x003f003f003f003f) | (word >> 2 & 0x0fc00fc00fc00fc0);
    word = (word & 0x00000fff00000fff) | (word >> 4 & 0x00fff00000fff000);
    word = (word & 0xffffff) | (word >> 8 & 0xffffff000000);
    std::memcpy(dense, &word, 6);
  }
}

void CountRegisters(const uint8_t* registers, int32_t* histogram) {
  // Neighbours often have the same value. With one table, each increment would wait for the one before it.
  int32_t tables[8][kRegisterValues] = {};
  for (size_t at = 0; at < kRegisters; at += 8) {
    if (Unaligned<uint64_t>(registers + at) == 0) continue;
    for (size_t lane = 0; lane < 8; lane++) tables[lane][registers[at + lane] % kRegisterValues]++;
  }
  histogram[0] = kRegisters;
  for (size_t value = 1; value < kRegisterValues; value++) {
    histogram[value] = 0;
    for (const auto& table : tables) histogram[value] += table[value];
    histogram[0] -= histogram[value];
  }
}

}  // namespace basalt
