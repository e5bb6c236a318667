// One file of vectors with its graph, and the notes of which vectors are removed. It is not thread-safe.
#pragma once

#include <optional>

#include "search/vectors/copies.h"
#include "search/vectors/graph.h"

namespace basalt::search {

/** The vectors that a query sees: the first `count` vectors, without those that the first `removals` calls have removed. */
struct Moment {
  size_t count;
  uint64_t removals;
};

class Generation {
 public:
  /** With an empty path, everything lies in memory. */
  Generation(const VectorShape& shape, const GraphOptions& options, std::string path);

  Failure Open(size_t count);

  const VectorFile& file() const { return file_; }
  size_t living() const { return living_; }
  /** The vectors before this slot are in the graph, need no node, or were removed before they got there. */
  size_t linked() const { return graph_ ? linked_ : file_.count(); }
  size_t memory_bytes() const;
  size_t disk_bytes() const { return file_.count() * file_.record_bytes() + (graph_ ? graph_->arena_bytes() : 0); }
  bool IsLiving(size_t slot, uint64_t removals = kLiving - 1) const { return removed_by_[slot] > removals; }

  /** The ids are not lower than any before. */
  template <typename VectorAt>
  Failure Append(std::span<const double> ids, VectorAt vector_at) {
    const size_t before = file_.count();
    const Failure failure = file_.Append(ids, vector_at);
    removed_by_.resize(file_.count(), kLiving);
    living_ += file_.count() - before;
    return failure;
  }

  /** `removal` is the number of this call. */
  void Remove(std::span<const double> ids, uint64_t removal);
  /** The same for all ids but these, which are rising. */
  void KeepOnly(std::span<const double> ids, uint64_t removal);
  /** Puts at most this many further vectors into the graph. */
  Failure Link(size_t most);

  // These take a padded query. They add pairs of an id and a distance to `found`, in which a document is as near as its nearest vector.

  /** The ids are rising. Those without a vector are left out. */
  void Distances(Moment moment, const char* query, std::span<const double> ids, std::vector<double>& found) const;
  /** Measures the documents whose first vector is in these slots, and leaves out those beyond the limit. */
  void Scan(Moment moment, const char* query, size_t from, size_t to, float limit, std::vector<double>& found) const;
  /** Follows the graph to `count` vectors, which may belong to fewer documents. `allowed` is rising. */
  Failure Nearest(Moment moment, const char* query, size_t count, size_t breadth, std::optional<std::span<const double>> allowed,
                  Deadline deadline, std::vector<double>& found) const;

  Failure SaveGraph(FILE* file) const;
  /** Call this right after `Open` and `KeepOnly`. A graph that is newer than the vectors is not taken. */
  Failure LoadGraph(FILE* file);

 private:
  static constexpr uint64_t kLiving = UINT64_MAX;

  /** Of the document that begins at `slot`, which moves on to the next one. */
  float NearestOfDocument(Moment moment, const char* query, size_t& slot, const char* next) const;
  /** Notes the vector. Returns false if searches find it without a node of its own. */
  bool NeedsNode(uint32_t slot);
  /** Adds at most `count` allowed vectors, among which are the copies of the nodes that the graph finds. */
  Failure SearchGraph(const char* query, size_t count, size_t breadth, const std::function<bool(uint32_t slot)>& is_allowed,
                      std::vector<Neighbour>& found) const;

  const std::string path_;
  VectorFile file_;
  std::optional<Graph> graph_;
  Copies copies_{file_};
  /** The first vector of zeros, a usual placeholder. It is near to all others, and as a node would displace their links to each other. */
  std::optional<uint32_t> zeros_;
  /** By slot: the number of the call that has removed the vector. */
  std::vector<uint64_t> removed_by_;
  size_t living_ = 0;
  size_t linked_ = 0;
  /** The latest removal because of which a vector was left out of the graph. */
  uint64_t skipped_removal_ = 0;
};

}  // namespace basalt::search
