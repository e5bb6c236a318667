// USearch's HNSW graph over our own vectors and distances. It is not thread-safe.
#pragma once

#include <cstdio>
#include <functional>
#include <map>
#include <span>
#include <unordered_map>
#include <usearch/index_plugins.hpp>

#include "search/distances.h"
#include "search/vector-slots.h"

namespace basalt::search {

struct GraphOptions {
  size_t dimensions;
  Distance distance;
  /** HNSW's M and efConstruction. */
  size_t links;
  size_t breadth;
  /** The most threads that insert at once. */
  size_t threads;
};

/** Says what went wrong. It is null after a success. */
using Failure = const char*;

/** A removed vector stays in the graph, where it still guides searches. USearch could reuse its node, but that lowers the recall. */
class Graph {
 public:
  explicit Graph(const GraphOptions& options);

  /** With the removed ones. */
  size_t nodes() const { return index_.size(); }
  /** By id. */
  const std::unordered_map<uint64_t, uint32_t>& living() const { return living_; }
  /** Null if the id is absent. */
  const float* Find(uint64_t id) const;

  Failure Insert(std::span<const double> ids, const std::function<const float*(size_t at)>& vector_at);
  void Remove(uint64_t id);

  /** Adds the nearest ids with their distances. `query` is padded. `allowed` is sorted, and null allows all. */
  Failure Search(const float* query, size_t count, size_t breadth, const std::span<const double>* allowed,
                 std::map<uint64_t, float>& found) const;

  Failure Save(FILE* file) const;
  /** The graph must be empty. */
  Failure Load(FILE* file);

 private:
  class Walk;
  using Index = unum::usearch::index_gt<float, uint64_t, uint32_t, unum::usearch::aligned_allocator_gt<char, 64>,
                                        unum::usearch::memory_mapping_allocator_gt<64>>;

  Failure Reserve(size_t nodes);

  const GraphOptions options_;
  Index index_;
  /** A node and its vector have the same slot. */
  VectorSlots vectors_;
  std::unordered_map<uint64_t, uint32_t> living_;
};

}  // namespace basalt::search
