// The registers of a HyperLogLog. `registers` has a byte for each. src/protocols/redis/commands/hyperloglogs/ describes the dense and the
// sparse encoding. Any thread may call these.
#pragma once

#include "kernels/vectors.h"

namespace basalt {

constexpr size_t kRegisters = 16384;
constexpr size_t kRegisterValues = 64;
constexpr size_t kDenseRegisterBytes = kRegisters * 6 / 8;

/** Raises each register to its value in `dense`. */
void MergeDense(const uint8_t* dense, uint8_t* registers);

/** The same for sparse runs. Returns false unless they cover the registers exactly. */
bool MergeRuns(ReadBytes runs, uint8_t* registers);

void PackDense(const uint8_t* registers, uint8_t* dense);

/** Sets `histogram[v]` to the number of registers with the value v. */
void CountRegisters(const uint8_t* registers, int32_t* histogram);

}  // namespace basalt
