// USearch's HNSW graph over the vectors of a file. The key of a node is the slot of its vector. It is not thread-safe.
#pragma once

#include <cstdio>
#include <functional>
#include <usearch/index_plugins.hpp>

#include "search/vectors/node-arena.h"
#include "search/vectors/vector-file.h"

namespace basalt::search {

struct GraphOptions {
  /** HNSW's M and efConstruction. Without links, there is no graph. */
  size_t links;
  size_t breadth;
  /** The most threads that insert at once. */
  size_t threads;
};

struct Neighbour {
  float distance;
  uint32_t slot;
  auto operator<=>(const Neighbour&) const = default;
};

/** A removed vector stays in the graph, where it still guides searches. USearch could reuse its node, but that lowers the recall. */
class Graph {
 public:
  Graph(const GraphOptions& options, const VectorFile& vectors, std::string arena_path);

  /** Without the arena. */
  size_t memory_bytes() const { return index_.capacity() * sizeof(void*) + slots_.capacity() * sizeof(uint32_t); }
  size_t arena_bytes() const { return arena_.bytes(); }

  /** Those of the nodes. */
  std::span<const uint32_t> slots() const { return std::span(slots_).first(index_.size()); }

  Failure Insert(std::span<const uint32_t> slots);

  /** `query` is padded. */
  Failure Search(const char* query, size_t count, size_t breadth, const std::function<bool(uint32_t slot)>& is_allowed,
                 std::vector<Neighbour>& found) const;

  Failure Save(FILE* file) const;
  /** The graph must be empty. It must have only slots below `slots`. */
  Failure Load(FILE* file, size_t slots);

 private:
  class Walk;
  using Index = unum::usearch::index_gt<float, uint32_t, uint32_t, unum::usearch::aligned_allocator_gt<char, 64>, NodeAllocator>;

  Failure Reserve(size_t nodes);

  const GraphOptions options_;
  const VectorFile& vectors_;
  NodeArena arena_;
  Index index_;
  /** The keys again, by the numbers of the nodes. Reading one from its node would miss the processor's cache. */
  std::vector<uint32_t> slots_;
};

}  // namespace basalt::search
