// The compiler turns the loops of the kernels into vector instructions. On x86-64 it compiles a kernel once for each generation of
// processors, and the loader chooses among these. Every ARM64 processor has the instructions.
#pragma once

#include <cstdint>
#include <cstring>
#include <span>

#if defined(__x86_64__) && !defined(__SANITIZE_THREAD__)
#define BASALT_FOR_PROCESSORS(...) __attribute__((target_clones(__VA_ARGS__, "default")))
#else
#define BASALT_FOR_PROCESSORS(...)
#endif

namespace basalt {

using ReadBytes = std::span<const uint8_t>;
using WrittenBytes = std::span<uint8_t>;

/** Reads a number or a vector from any address. */
template <typename T>
inline T Unaligned(const uint8_t* bytes) {
  T value;
  std::memcpy(&value, bytes, sizeof(T));
  return value;
}

}  // namespace basalt
