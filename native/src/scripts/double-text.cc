#include "scripts/double-text.h"

#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <string_view>

namespace basalt {
namespace {

constexpr double kLargestWithAllDigits = 0x1p62;
constexpr int kMaxTrailingZeros = 7;
constexpr int kMaxPlaces = 6;
constexpr int kMaxSmallExponent = 3;

std::string PositiveDoubleText(double value) {
  char text[32];
  const char* const end = std::to_chars(text, text + sizeof(text), value, std::chars_format::scientific).ptr;
  const std::string_view scientific(text, static_cast<size_t>(end - text));
  const size_t mark = scientific.find('e');
  const std::string mantissa(scientific.substr(0, mark));
  const int exponent = std::stoi(std::string(scientific.substr(mark + 1)));
  std::string digits = mantissa.size() == 1 ? mantissa : mantissa[0] + mantissa.substr(2);
  const int places = static_cast<int>(digits.size()) - 1 - exponent;
  const bool is_plain = places <= 0 ? -places <= kMaxTrailingZeros : places <= kMaxPlaces || std::abs(exponent) <= kMaxSmallExponent;
  if (!is_plain) return mantissa + (exponent < 0 ? "e" : "e+") + std::to_string(exponent);
  if (places <= 0) return digits.append(static_cast<size_t>(-places), '0');
  if (exponent < 0) return "0." + std::string(static_cast<size_t>(-exponent - 1), '0') + digits;
  return digits.insert(static_cast<size_t>(exponent + 1), ".");
}

}  // namespace

std::string DoubleText(double value) {
  if (std::isnan(value)) return "nan";
  if (std::signbit(value)) return "-" + DoubleText(-value);
  if (std::isinf(value)) return "inf";
  if (value <= kLargestWithAllDigits && value == std::floor(value)) return std::to_string(static_cast<int64_t>(value));
  return PositiveDoubleText(value);
}

}  // namespace basalt
