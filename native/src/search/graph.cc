#include "search/graph.h"

#include <atomic>
#include <thread>

namespace basalt::search {
namespace {

namespace usearch = unum::usearch;

/** Smaller batches do not pay for a thread. */
constexpr size_t kVectorsPerThread = 32;
/** The key of a node whose vector was removed. Ids begin at 1. */
constexpr uint64_t kRemoved = 0;

}  // namespace

/** Measures for one insertion or search. USearch announces the neighbours of a node before it measures them, in the same order. */
class Graph::Walk {
 public:
  /** Stands for the vector that is inserted or searched. */
  struct Origin {};

  Walk(const Graph& graph, const float* origin) : vectors_(graph.vectors_), distance_(graph.options_.distance), origin_(origin) {}

  void MoveTo(const float* origin) { origin_ = origin; }

  auto Announcer() {
    return [this](auto member, auto end) {
      announced_.clear();
      for (; member != end; ++member) {
        announced_.push_back(vectors_[get_slot(member)]);
        Prefetch(announced_.back());
      }
      at_ = 0;
    };
  }

  template <typename Member>
  float operator()(Origin, const Member& member) {
    const float* vector = vectors_[get_slot(member)];
    const bool has_next = at_ + 1 < announced_.size() && announced_[at_] == vector;
    return distance_(origin_, vector, vectors_.width(), has_next ? announced_[++at_] : origin_);
  }

  template <typename Member>
  float operator()(const Member& one, const Member& other) const {
    const float* vector = vectors_[get_slot(one)];
    return distance_(vector, vectors_[get_slot(other)], vectors_.width(), vector);
  }

 private:
  const VectorSlots& vectors_;
  const Distance distance_;
  const float* origin_;
  std::vector<const float*> announced_;
  size_t at_ = 0;
};

Graph::Graph(const GraphOptions& options)
    : options_(options), index_(usearch::index_config_t(options.links, 2 * options.links)), vectors_(options.dimensions) {}

const float* Graph::Find(uint64_t id) const {
  const auto found = living_.find(id);
  return found == living_.end() ? nullptr : vectors_[found->second];
}

Failure Graph::Insert(std::span<const double> ids, const std::function<const float*(size_t)>& vector_at) {
  const size_t first = nodes();
  std::atomic<Failure> failure = Reserve(first + ids.size());
  std::atomic<size_t> next = 0;
  const auto insert = [&](size_t thread) {
    Walk walk(*this, nullptr);
    for (size_t at; failure == nullptr && (at = next++) < ids.size();) {
      // USearch calls this before it measures the node.
      const auto place = [&](Index::member_ref_t node) {
        vectors_.Put(node.slot, vector_at(at));
        walk.MoveTo(vectors_[node.slot]);
      };
      auto added = index_.add(ids[at], Walk::Origin(), walk, {options_.breadth, thread}, place, walk.Announcer());
      if (!added) failure = added.error.release();
    }
  };
  std::vector<std::jthread> others;
  for (size_t thread = 1; thread < std::min(options_.threads, ids.size() / kVectorsPerThread); thread++) others.emplace_back(insert, thread);
  insert(0);
  others.clear();
  for (size_t slot = first; slot < nodes(); slot++) living_[index_.at(slot).key] = slot;
  return failure;
}

void Graph::Remove(uint64_t id) {
  if (const auto removed = living_.extract(id)) index_.at(removed.mapped()).key = kRemoved;
}

Failure Graph::Search(const float* query, size_t count, size_t breadth, const std::span<const double>* allowed,
                      std::map<uint64_t, float>& found) const {
  const auto is_allowed = [=](Index::member_cref_t node) {
    const uint64_t id = node.key;
    return id != kRemoved && (allowed == nullptr || std::ranges::binary_search(*allowed, static_cast<double>(id)));
  };
  Walk walk(*this, query);
  auto result = index_.search(Walk::Origin(), count, walk, {breadth}, is_allowed, walk.Announcer());
  if (!result) return result.error.release();
  for (size_t at = 0; at < result.size(); at++) found[result[at].member.key] = result[at].distance;
  return nullptr;
}

Failure Graph::Save(FILE* file) const {
  const auto write = [=](const void* bytes, size_t size) { return fwrite(bytes, 1, size, file) == size; };
  auto saved = index_.save_to_stream(write);
  if (!saved) return saved.error.release();
  for (size_t slot = 0; slot < nodes(); slot++) {
    if (!write(vectors_[slot], options_.dimensions * sizeof(float))) return "a graph's file cannot be written";
  }
  return nullptr;
}

Failure Graph::Load(FILE* file) {
  const auto read = [=](void* bytes, size_t size) { return fread(bytes, 1, size, file) == size; };
  auto loaded = index_.load_from_stream(read);
  if (!loaded) return loaded.error.release();
  if (const Failure failure = Reserve(nodes() + 1)) return failure;
  for (size_t slot = 0; slot < nodes(); slot++) {
    if (!read(vectors_[slot], options_.dimensions * sizeof(float))) return "a graph's file cannot be read";
    if (const uint64_t id = index_.at(slot).key; id != kRemoved) living_[id] = slot;
  }
  return nullptr;
}

Failure Graph::Reserve(size_t nodes) {
  const bool has_nodes = nodes <= index_.capacity() || index_.try_reserve({nodes + nodes / 2, options_.threads});
  return has_nodes && vectors_.Reserve(nodes) ? nullptr : "out of memory for vectors";
}

}  // namespace basalt::search
