// The vectors of one field. It is not thread-safe.
#pragma once

#include <memory>

#include "search/vectors/generation.h"

namespace basalt::search {

/**
 * Removed vectors keep their room. When they are a third of all, a *renewal* copies the others into the next generation, step by step.
 * Queries and new vectors use the current generation until the next one has everything.
 */
class VectorSet {
 public:
  /** A file's name is the prefix and the number of its generation. With an empty prefix, everything lies in memory. */
  VectorSet(const VectorShape& shape, const GraphOptions& options, std::string prefix)
      : shape_(shape), options_(options), prefix_(std::move(prefix)) {}

  Failure Open(uint64_t number, size_t count);

  const VectorShape& shape() const { return shape_; }
  uint64_t number() const { return number_; }
  const std::shared_ptr<Generation>& current() const { return current_; }
  /** Null unless a renewal is under way. */
  const Generation* next() const { return next_.get(); }
  Moment moment() const { return {current_->file().count(), removals_}; }
  bool IsRenewalDue() const;

  void Remove(std::span<const double> ids);
  void KeepOnly(std::span<const double> ids) { current_->KeepOnly(ids, ++removals_); }
  /** If a renewal is due or under way, copies about this many vectors. */
  Failure Renew(size_t most);

 private:
  std::shared_ptr<Generation> NewGeneration(uint64_t number) const;

  const VectorShape shape_;
  const GraphOptions options_;
  const std::string prefix_;
  uint64_t number_ = 0;
  uint64_t removals_ = 0;
  /** A slow query keeps its generation after a renewal. */
  std::shared_ptr<Generation> current_, next_;
  /** The slots of the current generation that the renewal has passed. */
  size_t copied_ = 0;
};

}  // namespace basalt::search
