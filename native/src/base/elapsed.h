// Durations for the statistics.
#pragma once

#include <chrono>
#include <cstdint>

namespace basalt {

inline uint64_t MicrosSince(std::chrono::steady_clock::time_point start) {
  const auto passed = std::chrono::steady_clock::now() - start;
  return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(passed).count());
}

}  // namespace basalt
