// The distances between two vectors.
#pragma once

#include <cstddef>

namespace basalt::search {

/** Vectors are padded with zeros to a multiple of this many numbers, and are aligned to as many. */
constexpr size_t kLanes = 8;

/** A search reads megabytes once. They should not displace everything else from the processor's caches. */
inline void Prefetch(const float* numbers) { __builtin_prefetch(numbers, 0, 0); }

/**
 * Also begins to load `next`, the vector that the caller will measure after `other`. A search spends most of its time waiting for
 * memory, and the processor cannot guess where the next vector lies.
 */
using Distance = float (*)(const float* one, const float* other, size_t count, const float* next);

float SquaredDistance(const float* one, const float* other, size_t count, const float* next);

/** 1 minus the inner product. */
float ProductDistance(const float* one, const float* other, size_t count, const float* next);

}  // namespace basalt::search
