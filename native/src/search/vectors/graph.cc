#include "search/vectors/graph.h"

#include <algorithm>
#include <atomic>
#include <limits>
#include <thread>

namespace basalt::search {
namespace {

namespace usearch = unum::usearch;

/** Smaller batches do not pay for a thread. */
constexpr size_t kVectorsPerThread = 32;

/**
 * For each thread, the node that it is inserting. The other threads must not descend to that node, because USearch links it from its top
 * level down, and empties each level's list when it gets there:
 *
 *   1. One thread links B on level 1.
 *   2. Another inserts A. It descends to B, finds no neighbours on level 0, and links A only with B.
 *   3. The first thread replaces B's list on level 0. Nothing leads to A any more, nor to the nodes that have joined A.
 */
using Unfinished = std::vector<std::atomic<size_t>>;
constexpr size_t kNoNode = SIZE_MAX;

}  // namespace

/** Measures for one insertion or search. USearch announces the neighbours of a node before it measures them, in the same order. */
class Graph::Walk {
 public:
  /** Stands for the vector that is inserted or searched. */
  struct Origin {};

  Walk(const Graph& graph, const char* query) : graph_(graph), origin_(query), is_query_(true) {}
  Walk(const Graph& graph, const Unfinished& unfinished) : graph_(graph), is_query_(false), unfinished_(unfinished) {}

  void MoveTo(const char* origin) { origin_ = origin; }

  auto Announcer() {
    return [this](auto member, auto end) {
      announced_.clear();
      for (; member != end; ++member) {
        announced_.push_back(VectorOf(member));
        Prefetch(announced_.back());
      }
      at_ = 0;
    };
  }

  template <typename Member>
  float operator()(Origin, const Member& member) {
    const char* vector = VectorOf(member);
    const bool has_next = at_ + 1 < announced_.size() && announced_[at_] == vector;
    const float distance = graph_.vectors_.Distance(origin_, is_query_, vector, has_next ? announced_[++at_] : origin_);
    const bool is_unfinished = std::ranges::any_of(unfinished_, [&](const auto& node) { return node == get_slot(member); });
    return is_unfinished ? std::numeric_limits<float>::infinity() : distance;
  }

  template <typename Member>
  float operator()(const Member& one, const Member& other) const {
    const char* vector = VectorOf(one);
    return graph_.vectors_.Distance(vector, false, VectorOf(other), vector);
  }

 private:
  template <typename Member>
  const char* VectorOf(const Member& member) const {
    return graph_.vectors_[graph_.slots_[get_slot(member)]];
  }

  const Graph& graph_;
  const char* origin_ = nullptr;
  const bool is_query_;
  const std::span<const std::atomic<size_t>> unfinished_;
  std::vector<const char*> announced_;
  size_t at_ = 0;
};

Graph::Graph(const GraphOptions& options, const VectorFile& vectors, std::string arena_path)
    : options_(options),
      vectors_(vectors),
      arena_(std::move(arena_path)),
      index_(usearch::index_config_t(options.links, 2 * options.links), {}, &arena_) {}

Failure Graph::Insert(std::span<const uint32_t> slots) {
  if (const Failure failure = Reserve(index_.size() + slots.size())) return failure;
  std::atomic<const char*> problem = nullptr;
  std::atomic<size_t> next = 0;
  Unfinished unfinished(std::max<size_t>(1, std::min(options_.threads, slots.size() / kVectorsPerThread)));
  for (auto& node : unfinished) node = kNoNode;
  const auto insert = [&](size_t thread) {
    Walk walk(*this, unfinished);
    for (size_t at = next++; problem == nullptr && at < slots.size(); at = next++) {
      // USearch calls this before it measures the node.
      const auto place = [&](Index::member_ref_t node) {
        slots_[node.slot] = slots[at];
        unfinished[thread] = node.slot;
      };
      walk.MoveTo(vectors_[slots[at]]);
      auto added = index_.add(slots[at], Walk::Origin(), walk, {options_.breadth, thread}, place, walk.Announcer());
      unfinished[thread] = kNoNode;
      if (!added) problem = added.error.release();
    }
  };
  std::vector<std::jthread> others;
  for (size_t thread = 1; thread < unfinished.size(); thread++) others.emplace_back(insert, thread);
  insert(0);
  others.clear();
  return {arena_.has_failed() ? "the disk has no room for a graph" : problem.load()};
}

Failure Graph::Search(const char* query, size_t count, size_t breadth, const std::function<bool(uint32_t)>& is_allowed,
                      std::vector<Neighbour>& found) const {
  Walk walk(*this, query);
  const auto is_wanted = [&](Index::member_cref_t node) { return is_allowed(slots_[node.slot]); };
  auto result = index_.search(Walk::Origin(), count, walk, {breadth}, is_wanted, walk.Announcer());
  if (!result) return {result.error.release()};
  for (size_t at = 0; at < result.size(); at++) found.push_back({result[at].distance, result[at].member.key});
  return {};
}

Failure Graph::Save(FILE* file) const {
  auto saved = index_.save_to_stream([=](const void* bytes, size_t size) { return fwrite(bytes, 1, size, file) == size; });
  return {saved ? nullptr : saved.error.release()};
}

Failure Graph::Load(FILE* file, size_t slots) {
  auto loaded = index_.load_from_stream([&](void* bytes, size_t size) { return !arena_.has_failed() && fread(bytes, 1, size, file) == size; });
  if (!loaded) return {loaded.error.release()};
  if (const Failure failure = Reserve(index_.size() + 1)) return failure;
  for (size_t node = 0; node < index_.size(); node++) {
    slots_[node] = index_.at(node).key;
    if (slots_[node] >= slots) return Damage("a graph does not belong to its vectors");
  }
  return {};
}

Failure Graph::Reserve(size_t nodes) {
  if (nodes > index_.capacity() && !index_.try_reserve({nodes + nodes / 4, options_.threads})) return {"out of memory for a graph"};
  slots_.reserve(index_.capacity());
  slots_.resize(index_.capacity());
  return {};
}

}  // namespace basalt::search
