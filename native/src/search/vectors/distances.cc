#include "search/vectors/distances.h"

#include <cstring>

namespace basalt::search {
namespace {

// The compiler makes one copy of the sums for each set of instructions, and the loader picks the best.
#if defined(__x86_64__)
#define BASALT_WIDEST_INSTRUCTIONS __attribute__((target_clones("arch=x86-64-v3", "default")))
#else
#define BASALT_WIDEST_INSTRUCTIONS
#endif
#define BASALT_INLINED __attribute__((always_inline)) inline

using Lanes = float __attribute__((vector_size(kLanes * sizeof(float))));
using IntegerLanes = int32_t __attribute__((vector_size(sizeof(Lanes))));
using BitLanes = uint32_t __attribute__((vector_size(sizeof(Lanes))));

constexpr size_t kCacheLineBytes = 64;

template <typename Narrow, typename Wide>
BASALT_INLINED void Widen(const char* bytes, Wide& wide) {
  const auto* n = reinterpret_cast<const Narrow*>(bytes);
  wide = Wide{n[0], n[1], n[2], n[3], n[4], n[5], n[6], n[7]};
}

template <NumberType kType>
BASALT_INLINED void LoadLanes(const char* vector, size_t at, Lanes& lanes) {
  const char* bytes = vector + at * NumberBytes(kType);
  if constexpr (kType == NumberType::kFloat32) {
    memcpy(&lanes, bytes, sizeof lanes);
  } else if constexpr (NumberBytes(kType) == 1) {
    IntegerLanes integers;
    if constexpr (kType == NumberType::kInt8) Widen<int8_t>(bytes, integers);
    else Widen<uint8_t>(bytes, integers);
    lanes = __builtin_convertvector(integers, Lanes);
  } else {
    BitLanes bits;
    Widen<uint16_t>(bytes, bits);
    // The bits of a finite half float move to their places in a float, and the factor corrects the bias of the exponent.
    if constexpr (kType == NumberType::kFloat16) lanes = reinterpret_cast<Lanes>((bits & 0x7fff) << 13 | (bits & 0x8000) << 16) * 0x1p112f;
    else lanes = reinterpret_cast<Lanes>(bits << 16);
  }
}

template <NumberType kOne, NumberType kOther, bool kIsEuclidean>
BASALT_INLINED void AddLanes(const char* one, const char* other, size_t at, Lanes& sum) {
  Lanes a, b;
  LoadLanes<kOne>(one, at, a);
  LoadLanes<kOther>(other, at, b);
  if constexpr (kIsEuclidean) sum += (a - b) * (a - b);
  else sum += a * b;
}

/** Four separate sums keep the processor's adders busy. */
template <NumberType kOne, NumberType kOther, bool kIsEuclidean>
BASALT_INLINED float SumOf(const char* one, const char* other, size_t width, const char* next) {
  constexpr size_t kBytes = NumberBytes(kOther);
  Lanes sums[4] = {};
  size_t at = 0;
  for (; at + 4 * kLanes <= width; at += 4 * kLanes) {
    Prefetch(next + at * kBytes);
    if constexpr (4 * kLanes * kBytes > kCacheLineBytes) Prefetch(next + at * kBytes + kCacheLineBytes);
    AddLanes<kOne, kOther, kIsEuclidean>(one, other, at, sums[0]);
    AddLanes<kOne, kOther, kIsEuclidean>(one, other, at + kLanes, sums[1]);
    AddLanes<kOne, kOther, kIsEuclidean>(one, other, at + 2 * kLanes, sums[2]);
    AddLanes<kOne, kOther, kIsEuclidean>(one, other, at + 3 * kLanes, sums[3]);
  }
  for (; at < width; at += kLanes) {
    Prefetch(next + at * kBytes);
    AddLanes<kOne, kOther, kIsEuclidean>(one, other, at, sums[0]);
  }
  const Lanes all = (sums[0] + sums[1]) + (sums[2] + sums[3]);
  return ((all[0] + all[4]) + (all[2] + all[6])) + ((all[1] + all[5]) + (all[3] + all[7]));
}

template <NumberType kType>
BASALT_INLINED float SumOfType(const Measure& measure, const char* one, bool is_query, const char* other, const char* next) {
  constexpr NumberType kQuery = NumberType::kFloat32;
  const size_t width = measure.width;
  if (is_query) return measure.is_euclidean ? SumOf<kQuery, kType, true>(one, other, width, next) : SumOf<kQuery, kType, false>(one, other, width, next);
  return measure.is_euclidean ? SumOf<kType, kType, true>(one, other, width, next) : SumOf<kType, kType, false>(one, other, width, next);
}

}  // namespace

BASALT_WIDEST_INSTRUCTIONS float Sum(const Measure& measure, const char* one, bool is_query, const char* other, const char* next) {
  switch (measure.type) {
    case NumberType::kFloat16: return SumOfType<NumberType::kFloat16>(measure, one, is_query, other, next);
    case NumberType::kBrainFloat16: return SumOfType<NumberType::kBrainFloat16>(measure, one, is_query, other, next);
    case NumberType::kInt8: return SumOfType<NumberType::kInt8>(measure, one, is_query, other, next);
    case NumberType::kUint8: return SumOfType<NumberType::kUint8>(measure, one, is_query, other, next);
    default: return SumOfType<NumberType::kFloat32>(measure, one, true, other, next);
  }
}

}  // namespace basalt::search
