#include "search/vector-set.h"

namespace basalt::search {
namespace {

constexpr size_t kToleratedRemoved = 100;
constexpr Failure kNoMemory = "out of memory for vectors";

}  // namespace

VectorSet::VectorSet(const GraphOptions& options) : options_(options), slots_(options.dimensions) {
  if (options.links > 0) BeginGraph();
}

Failure VectorSet::Add(std::span<const double> ids, const float* vectors) {
  const auto vector_at = [&](size_t at) { return vectors + at * options_.dimensions; };
  if (!graphs_.empty()) {
    const Failure failure = graphs_.back().Insert(ids, vector_at);
    return failure != nullptr ? failure : Renew(2 * ids.size());
  }
  if (!slots_.Reserve(1 + table_.size() + ids.size())) return kNoMemory;
  for (size_t at = 0; at < ids.size(); at++) {
    const uint32_t slot = free_slots_.empty() ? 1 + table_.size() : free_slots_.back();
    if (!free_slots_.empty()) free_slots_.pop_back();
    slots_.Put(table_[ids[at]] = slot, vector_at(at));
  }
  return nullptr;
}

Failure VectorSet::Remove(std::span<const double> ids) {
  for (const uint64_t id : ids) {
    if (const auto removed = table_.extract(id)) free_slots_.push_back(removed.mapped());
    for (Graph& graph : graphs_) graph.Remove(id);
  }
  return graphs_.empty() ? nullptr : Renew((ids.size() + 3) / 4);
}

std::vector<double> VectorSet::Ids() const {
  std::vector<double> ids;
  for (const auto& [id, slot] : graphs_.empty() ? table_ : graphs_.back().living()) ids.push_back(id);
  std::ranges::copy_if(uncopied_, std::back_inserter(ids), [&](double id) { return graphs_.front().Find(id) != nullptr; });
  return ids;
}

Failure VectorSet::Distances(const float* query, std::span<const double> ids, std::vector<double>& found) {
  if ((query = Padded(query)) == nullptr) return kNoMemory;
  std::vector<const float*> vectors;
  for (const double id : ids) vectors.push_back(Find(id));
  vectors.push_back(nullptr);
  for (size_t at = 0; at < ids.size(); at++) {
    if (vectors[at] == nullptr) continue;
    const float* next = vectors[at + 1] != nullptr ? vectors[at + 1] : query;
    found.insert(found.end(), {ids[at], options_.distance(query, vectors[at], slots_.width(), next)});
  }
  return nullptr;
}

Failure VectorSet::Nearest(const float* query, size_t count, size_t breadth, const std::span<const double>* allowed,
                           std::vector<double>& found) {
  if ((query = Padded(query)) == nullptr) return kNoMemory;
  std::map<uint64_t, float> distances;
  for (const Graph& graph : graphs_) {
    if (const Failure failure = graph.Search(query, count, breadth, allowed, distances)) return failure;
  }
  for (const auto& [id, distance] : distances) found.insert(found.end(), {static_cast<double>(id), distance});
  return nullptr;
}

Failure VectorSet::Save(FILE* file) const {
  for (const Graph& graph : graphs_) {
    if (const Failure failure = graph.Save(file)) return failure;
  }
  return fflush(file) == 0 ? nullptr : "a graph's file cannot be written";
}

Failure VectorSet::Load(FILE* file) {
  graphs_.clear();
  while (ungetc(fgetc(file), file) != EOF) {
    BeginGraph();
    if (const Failure failure = graphs_.back().Load(file)) return failure;
  }
  std::erase_if(uncopied_, [&](double id) { return graphs_.back().Find(id) != nullptr; });
  return nullptr;
}

const float* VectorSet::Find(uint64_t id) const {
  for (const Graph& graph : graphs_) {
    if (const float* vector = graph.Find(id)) return vector;
  }
  const auto row = table_.find(id);
  return row == table_.end() ? nullptr : slots_[row->second];
}

const float* VectorSet::Padded(const float* query) {
  if (!slots_.Reserve(1)) return nullptr;
  slots_.Put(0, query);
  return slots_[0];
}

void VectorSet::BeginGraph() {
  uncopied_ = Ids();
  std::ranges::sort(uncopied_);
  graphs_.emplace_back(options_);
}

Failure VectorSet::Renew(size_t most) {
  Graph& oldest = graphs_.front();
  if (graphs_.size() == 1) {
    if (oldest.nodes() > 2 * oldest.living().size() + kToleratedRemoved) BeginGraph();
    return nullptr;
  }
  std::vector<double> ids;
  for (; ids.size() < most && !uncopied_.empty(); uncopied_.pop_back()) {
    if (oldest.Find(uncopied_.back()) != nullptr) ids.push_back(uncopied_.back());
  }
  const Failure failure = graphs_.back().Insert(ids, [&](size_t at) { return oldest.Find(ids[at]); });
  if (uncopied_.empty()) graphs_.pop_front();
  return failure;
}

}  // namespace basalt::search
