// The vectors of one field, in memory: a plain table, or USearch's HNSW graph. An object belongs to the thread that has made it.
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <list>
#include <map>
#include <memory>
#include <thread>
#include <unordered_map>
#include <usearch/index_dense.hpp>

#include "search/values.h"

namespace basalt::search {
namespace {

namespace usearch = unum::usearch;

// The compiler makes one copy of a distance for each set of instructions, and the loader picks the best.
#if defined(__x86_64__)
#define BASALT_WIDEST_INSTRUCTIONS __attribute__((target_clones("arch=x86-64-v4", "arch=x86-64-v3", "default")))
#else
#define BASALT_WIDEST_INSTRUCTIONS
#endif

/** Separate sums let the compiler use vector instructions without reordering additions. */
constexpr size_t kLanes = 32;

template <typename Term>
__attribute__((always_inline)) inline float SumOf(size_t count, Term term) {
  float sums[kLanes] = {};
  size_t at = 0;
  for (; at + kLanes <= count; at += kLanes) {
    for (size_t lane = 0; lane < kLanes; lane++) sums[lane] += term(at + lane);
  }
  for (size_t lane = 0; at + lane < count; lane++) sums[lane] += term(at + lane);
  for (size_t half = kLanes / 2; half > 0; half /= 2) {
    for (size_t lane = 0; lane < half; lane++) sums[lane] += sums[lane + half];
  }
  return sums[0];
}

BASALT_WIDEST_INSTRUCTIONS float SquaredDistance(const float* one, const float* other, size_t count) {
  return SumOf(count, [=](size_t at) { return (one[at] - other[at]) * (one[at] - other[at]); });
}

BASALT_WIDEST_INSTRUCTIONS float ProductDistance(const float* one, const float* other, size_t count) {
  return 1 - SumOf(count, [=](size_t at) { return one[at] * other[at]; });
}

/** Smaller batches do not pay for a thread. */
constexpr size_t kVectorsPerThread = 32;
/** Marks the key of a removed vector. */
constexpr uint64_t kDead = uint64_t{1} << 62;
constexpr size_t kToleratedDead = 100;

using Graph = usearch::index_dense_t;

struct Closer {
  void operator()(FILE* file) const { fclose(file); }
};
using File = std::unique_ptr<FILE, Closer>;

// A removed vector stays in its graph, where it still guides searches. USearch could reuse its node, but that lowers the recall.
// When half of a graph is dead, a new one begins, and each change copies some of the living. Until all are copied, both are searched.
class Vectors : public Napi::ObjectWrap<Vectors> {
 public:
  explicit Vectors(const Napi::CallbackInfo& info) : ObjectWrap(info) {
    const auto options = info[0].As<Napi::Object>();
    const auto number = [&](const char* name) { return options.Get(name).As<Napi::Number>().Uint32Value(); };
    dimensions_ = number("dimensions");
    threads_ = number("threads");
    distance_ = options.Get("isEuclidean").ToBoolean() ? SquaredDistance : ProductDistance;
    if (number("links") == 0) return;
    config_ = usearch::index_dense_config_t(number("links"), number("breadth"));
    config_.connectivity_base = 2 * config_.connectivity;
    Ended(info, BeginGraph());
  }

  Napi::Value Add(const Napi::CallbackInfo& info) {
    const auto ids = info[0].As<Napi::Float64Array>();
    const float* all = info[1].As<Napi::Float32Array>().Data();
    const size_t count = ids.ElementLength();
    if (graphs_.empty()) {
      for (size_t at = 0; at < count; at++) table_[ids[at]].assign(all + at * dimensions_, all + (at + 1) * dimensions_);
      return {};
    }
    const char* failure = Insert(ids.Data(), all, count);
    return Ended(info, failure != nullptr ? failure : Renew(2 * count));
  }

  Napi::Value Remove(const Napi::CallbackInfo& info) {
    const auto ids = info[0].As<Napi::Float64Array>();
    for (size_t at = 0; at < ids.ElementLength(); at++) {
      const uint64_t id = ids[at];
      table_.erase(id);
      for (Graph& graph : graphs_) {
        if (!graph.contains(id)) continue;
        auto renamed = graph.rename(id, id | kDead);
        if (!renamed) return Ended(info, renamed.error.release());
        dead_ += &graph == &graphs_.back();
      }
    }
    return Ended(info, graphs_.empty() ? nullptr : Renew((ids.ElementLength() + 3) / 4));
  }

  Napi::Value Ids(const Napi::CallbackInfo& info) {
    std::vector<double> ids = graphs_.empty() ? std::vector<double>() : Living(graphs_.back());
    for (const double id : uncopied_) {
      if (graphs_.front().contains(id)) ids.push_back(id);
    }
    for (const auto& [id, vector] : table_) ids.push_back(id);
    return ArrayOf(info.Env(), ids);
  }

  Napi::Value Distances(const Napi::CallbackInfo& info) {
    const float* query = info[0].As<Napi::Float32Array>().Data();
    const auto ids = info[1].As<Napi::Float64Array>();
    std::vector<float> copy(dimensions_);
    std::vector<double> found;
    for (size_t at = 0; at < ids.ElementLength(); at++) {
      const auto copies = [&](const Graph& graph) { return graph.get(ids[at], copy.data()) == 1; };
      const float* vector = nullptr;
      if (const auto row = table_.find(ids[at]); row != table_.end()) vector = row->second.data();
      else if (std::ranges::any_of(graphs_, copies)) vector = copy.data();
      if (vector != nullptr) found.insert(found.end(), {ids[at], distance_(query, vector, dimensions_)});
    }
    return ArrayOf(info.Env(), found);
  }

  Napi::Value Nearest(const Napi::CallbackInfo& info) {
    const float* query = info[0].As<Napi::Float32Array>().Data();
    const size_t count = info[1].As<Napi::Number>().Uint32Value();
    const bool is_filtered = info[3].IsTypedArray();
    const double* first = is_filtered ? info[3].As<Napi::Float64Array>().Data() : nullptr;
    const double* last = is_filtered ? first + info[3].As<Napi::Float64Array>().ElementLength() : nullptr;
    const auto is_allowed = [=](uint64_t id) { return id < kDead && (!is_filtered || std::binary_search(first, last, id)); };
    std::map<uint64_t, float> distances;
    for (Graph& graph : graphs_) {
      graph.change_expansion_search(info[2].As<Napi::Number>().Uint32Value());
      auto result = graph.filtered_search(query, count, is_allowed, 0);
      if (!result) return Ended(info, result.error.release());
      for (size_t at = 0; at < result.size(); at++) distances[result[at].member.key] = result[at].distance;
    }
    std::vector<double> found;
    for (const auto& [id, distance] : distances) found.insert(found.end(), {static_cast<double>(id), distance});
    return ArrayOf(info.Env(), found);
  }

  Napi::Value Save(const Napi::CallbackInfo& info) {
    const File file(fopen(info[0].As<Napi::String>().Utf8Value().c_str(), "we"));
    if (!file) return Ended(info, "a graph's file cannot be created");
    for (const Graph& graph : graphs_) {
      auto saved = graph.save_to_stream([&](const void* bytes, size_t size) { return fwrite(bytes, 1, size, file.get()) == size; });
      if (!saved) return Ended(info, saved.error.release());
    }
    return Ended(info, fflush(file.get()) == 0 ? nullptr : "a graph's file cannot be written");
  }

  Napi::Value Load(const Napi::CallbackInfo& info) {
    const File file(fopen(info[0].As<Napi::String>().Utf8Value().c_str(), "re"));
    if (!file) return Ended(info, "a graph's file cannot be opened");
    graphs_.clear();
    while (ungetc(fgetc(file.get()), file.get()) != EOF) {
      if (const char* failure = BeginGraph()) return Ended(info, failure);
      Graph& graph = graphs_.back();
      auto loaded = graph.load_from_stream([&](void* bytes, size_t size) { return fread(bytes, 1, size, file.get()) == size; });
      if (!loaded) return Ended(info, loaded.error.release());
      // The file names only the kind of the distance, for which USearch has chosen a function of its own.
      graph.change_metric(Metric());
      if (const char* failure = Reserve(graph.size())) return Ended(info, failure);
      dead_ = graph.size() - Living(graph).size();
    }
    std::erase_if(uncopied_, [&](double id) { return graphs_.back().contains(id); });
    return {};
  }

  void Close(const Napi::CallbackInfo&) {
    graphs_.clear();
    uncopied_.clear();
    table_.clear();
  }

 private:
  // A function that returns a text has failed, unless that is null.

  static Napi::Value Ended(const Napi::CallbackInfo& info, const char* failure) {
    return failure == nullptr ? Napi::Value() : Fail(info.Env(), failure);
  }

  static std::vector<double> Living(const Graph& graph) {
    std::vector<uint64_t> ids(graph.size());
    graph.export_keys(ids.data(), 0, ids.size());
    std::erase_if(ids, [](uint64_t id) { return id >= kDead; });
    return {ids.begin(), ids.end()};
  }

  usearch::metric_punned_t Metric() const {
    return usearch::metric_punned_t::stateless(
        dimensions_, reinterpret_cast<std::uintptr_t>(distance_), usearch::metric_punned_signature_t::array_array_size_k,
        distance_ == SquaredDistance ? usearch::metric_kind_t::l2sq_k : usearch::metric_kind_t::ip_k,
        usearch::scalar_kind_t::f32_k);
  }

  const char* BeginGraph() {
    auto made = Graph::make(Metric(), config_);
    if (!made) return made.error.release();
    if (!graphs_.empty()) uncopied_ = Living(graphs_.back());
    graphs_.push_back(std::move(made.index));
    dead_ = 0;
    return Reserve(0);
  }

  const char* Reserve(size_t nodes) {
    return graphs_.back().try_reserve(usearch::index_limits_t(nodes + nodes / 2 + 1, threads_)) ? nullptr : "out of memory for vectors";
  }

  const char* Insert(const double* ids, const float* vectors, size_t count) {
    Graph& graph = graphs_.back();
    std::atomic<const char*> failure = graph.size() + count > graph.capacity() ? Reserve(graph.size() + count) : nullptr;
    std::atomic<size_t> next = 0;
    const auto insert = [&](size_t thread) {
      for (size_t at; failure == nullptr && (at = next++) < count;) {
        auto added = graph.add(ids[at], vectors + at * dimensions_, thread);
        if (!added) failure = added.error.release();
      }
    };
    std::vector<std::jthread> others;
    for (size_t thread = 1; thread < std::min(threads_, count / kVectorsPerThread); thread++) others.emplace_back(insert, thread);
    insert(0);
    others.clear();
    return failure;
  }

  /** Begins a new graph if that is due, and copies at most `most` vectors into it. */
  const char* Renew(size_t most) {
    if (graphs_.size() == 1) return 2 * dead_ > graphs_.back().size() + kToleratedDead ? BeginGraph() : nullptr;
    std::vector<double> ids;
    std::vector<float> vectors(std::min(most, uncopied_.size()) * dimensions_);
    for (; ids.size() < most && !uncopied_.empty(); uncopied_.pop_back()) {
      if (graphs_.front().get(uncopied_.back(), &vectors[ids.size() * dimensions_]) == 1) ids.push_back(uncopied_.back());
    }
    if (uncopied_.empty()) graphs_.pop_front();
    return Insert(ids.data(), vectors.data(), ids.size());
  }

  size_t dimensions_ = 0;
  size_t threads_ = 1;
  float (*distance_)(const float*, const float*, size_t) = nullptr;
  usearch::index_dense_config_t config_;
  /** The vectors are either in the table or in graphs, of which the last one is the newest. */
  std::unordered_map<uint64_t, std::vector<float>> table_;
  std::list<Graph> graphs_;
  /** Ids of the older graph. Some may have been removed since. */
  std::vector<double> uncopied_;
  /** In the newest graph. */
  size_t dead_ = 0;
};

}  // namespace

Napi::Function DefineVectors(Napi::Env env) {
  return Vectors::DefineClass(env, "Vectors",
                              {Vectors::InstanceMethod<&Vectors::Add>("add"),
                               Vectors::InstanceMethod<&Vectors::Remove>("remove"),
                               Vectors::InstanceMethod<&Vectors::Ids>("ids"),
                               Vectors::InstanceMethod<&Vectors::Distances>("distances"),
                               Vectors::InstanceMethod<&Vectors::Nearest>("nearest"),
                               Vectors::InstanceMethod<&Vectors::Save>("save"),
                               Vectors::InstanceMethod<&Vectors::Load>("load"),
                               Vectors::InstanceMethod<&Vectors::Close>("close")});
}

}  // namespace basalt::search
