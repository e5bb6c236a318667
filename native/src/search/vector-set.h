// The vectors of one field, in memory: a plain table, or graphs. It is not thread-safe.
#pragma once

#include <list>

#include "search/graph.h"

namespace basalt::search {

/** When half of a graph is removed, a new one begins, and each change copies some of the living. Until all are copied, both are searched. */
class VectorSet {
 public:
  /** Without `links`, it is a table. */
  explicit VectorSet(const GraphOptions& options);

  /** The ids must be new. Their vectors follow one another. */
  Failure Add(std::span<const double> ids, const float* vectors);
  Failure Remove(std::span<const double> ids);
  std::vector<double> Ids() const;

  // Both add pairs of an id and a distance to `found`.
  Failure Distances(const float* query, std::span<const double> ids, std::vector<double>& found);
  Failure Nearest(const float* query, size_t count, size_t breadth, const std::span<const double>* allowed, std::vector<double>& found);

  Failure Save(FILE* file) const;
  Failure Load(FILE* file);

 private:
  const float* Find(uint64_t id) const;
  /** Null if there is no memory. */
  const float* Padded(const float* query);
  void BeginGraph();
  /** Begins a new graph if that is due, and copies at most `most` vectors into it. */
  Failure Renew(size_t most);

  const GraphOptions options_;
  /** Slot 0 has the query. The others are those of the table. */
  VectorSlots slots_;
  std::unordered_map<uint64_t, uint32_t> table_;
  std::vector<uint32_t> free_slots_;
  /** The last one is the newest. */
  std::list<Graph> graphs_;
  /** Ids of the older graph. Some may have been removed since. */
  std::vector<double> uncopied_;
};

}  // namespace basalt::search
