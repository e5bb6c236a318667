#include "search/distances.h"

namespace basalt::search {
namespace {

// The compiler makes one copy of a distance for each set of instructions, and the loader picks the best.
#if defined(__x86_64__)
#define BASALT_WIDEST_INSTRUCTIONS __attribute__((target_clones("arch=x86-64-v3", "default")))
#else
#define BASALT_WIDEST_INSTRUCTIONS
#endif

using Lanes = float __attribute__((vector_size(kLanes * sizeof(float)), may_alias));

/** Four separate sums keep the processor's adders busy. */
template <typename Add>
__attribute__((always_inline)) inline float SumOf(const float* one, const float* other, size_t count, const float* next, Add add) {
  Lanes sums[4] = {};
  const auto step = [&](size_t sum, size_t at) {
    add(sums[sum], *reinterpret_cast<const Lanes*>(one + at), *reinterpret_cast<const Lanes*>(other + at));
  };
  size_t at = 0;
  for (; at + 4 * kLanes <= count; at += 4 * kLanes) {
    Prefetch(next + at);
    Prefetch(next + at + 2 * kLanes);
    step(0, at);
    step(1, at + kLanes);
    step(2, at + 2 * kLanes);
    step(3, at + 3 * kLanes);
  }
  for (; at < count; at += kLanes) {
    Prefetch(next + at);
    step(0, at);
  }
  const Lanes all = (sums[0] + sums[1]) + (sums[2] + sums[3]);
  return ((all[0] + all[4]) + (all[2] + all[6])) + ((all[1] + all[5]) + (all[3] + all[7]));
}

}  // namespace

BASALT_WIDEST_INSTRUCTIONS float SquaredDistance(const float* one, const float* other, size_t count, const float* next) {
  return SumOf(one, other, count, next, [](Lanes& sum, const Lanes& a, const Lanes& b) { sum += (a - b) * (a - b); });
}

BASALT_WIDEST_INSTRUCTIONS float ProductDistance(const float* one, const float* other, size_t count, const float* next) {
  return 1 - SumOf(one, other, count, next, [](Lanes& sum, const Lanes& a, const Lanes& b) { sum += a * b; });
}

}  // namespace basalt::search
