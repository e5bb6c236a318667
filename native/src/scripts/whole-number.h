// Turns a number of a script into an integer. A plain cast is undefined for NaN and beyond the range, and processors differ there.
#pragma once

#include <cstdint>

namespace basalt {

/** Drops the fraction. Any number that does not fit gives the lowest integer, as in Redis on x86-64. */
constexpr int64_t WholeNumber(double number) { return number >= -0x1p63 && number < 0x1p63 ? static_cast<int64_t>(number) : INT64_MIN; }

}  // namespace basalt
