// The sums from which the distances between two vectors are made.
#pragma once

#include <cstddef>
#include <cstdint>

namespace basalt::search {

/** Vectors are padded with zeros to a multiple of this many numbers. */
constexpr size_t kLanes = 8;

/** In the order of src/storage/addon/native-search.ts. */
enum class NumberType : uint8_t { kFloat32, kFloat16, kBrainFloat16, kInt8, kUint8 };

constexpr size_t NumberBytes(NumberType type) { return type == NumberType::kFloat32 ? 4 : type >= NumberType::kInt8 ? 1 : 2; }

/** A search reads megabytes once. They should not displace everything else from the processor's caches. */
inline void Prefetch(const void* bytes) { __builtin_prefetch(bytes, 0, 0); }

struct Measure {
  NumberType type;
  /** The sum is that of the squared differences. Otherwise it is that of the products. */
  bool is_euclidean;
  /** The numbers of a vector with its padding. */
  size_t width;
};

/**
 * `one` has floats if it is a query, and else the type of `other`. Also begins to load `next`, the vector that the caller will measure
 * after `other`. A search spends most of its time waiting for memory, and the processor cannot guess where the next vector lies.
 */
float Sum(const Measure& measure, const char* one, bool is_query, const char* other, const char* next);

}  // namespace basalt::search
