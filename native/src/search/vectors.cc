// The class `Vectors` of JavaScript. Several threads may share a set, and take turns.
#include "search/shared.h"
#include "search/values.h"
#include "search/vector-set.h"

namespace basalt::search {
namespace {

struct GuardedSet {
  explicit GuardedSet(const GraphOptions& options) : set(options) {}
  std::mutex mutex;
  VectorSet set;
};

struct Closer {
  void operator()(FILE* file) const { fclose(file); }
};
using File = std::unique_ptr<FILE, Closer>;

std::span<const double> IdsOf(Napi::Value list) {
  const auto ids = list.As<Napi::Float64Array>();
  return {ids.Data(), ids.ElementLength()};
}

const float* FloatsOf(Napi::Value list) { return list.As<Napi::Float32Array>().Data(); }

uint32_t NumberOf(Napi::Value number) { return number.As<Napi::Number>().Uint32Value(); }

class Vectors : public Napi::ObjectWrap<Vectors> {
 public:
  explicit Vectors(const Napi::CallbackInfo& info) : ObjectWrap(info) {
    if (info[0].IsNumber()) {
      guarded_ = Shared<GuardedSet>::Find(handle_ = NumberOf(info[0]));
      return;
    }
    const auto options = info[0].As<Napi::Object>();
    guarded_ = std::make_shared<GuardedSet>(GraphOptions{
        .dimensions = NumberOf(options.Get("dimensions")),
        .distance = options.Get("isEuclidean").ToBoolean() ? SquaredDistance : ProductDistance,
        .links = NumberOf(options.Get("links")),
        .breadth = NumberOf(options.Get("breadth")),
        .threads = NumberOf(options.Get("threads")),
    });
    handle_ = Shared<GuardedSet>::HandleOf(guarded_);
  }

  Napi::Value Handle(const Napi::CallbackInfo& info) { return Napi::Number::New(info.Env(), handle_); }

  void Add(const Napi::CallbackInfo& info) {
    Use(info, [&](VectorSet& set) { return set.Add(IdsOf(info[0]), FloatsOf(info[1])); });
  }

  void Remove(const Napi::CallbackInfo& info) {
    Use(info, [&](VectorSet& set) { return set.Remove(IdsOf(info[0])); });
  }

  Napi::Value Ids(const Napi::CallbackInfo& info) {
    return Find(info, [&](VectorSet& set, std::vector<double>& found) {
      found = set.Ids();
      return Failure();
    });
  }

  Napi::Value Distances(const Napi::CallbackInfo& info) {
    return Find(info, [&](VectorSet& set, std::vector<double>& found) { return set.Distances(FloatsOf(info[0]), IdsOf(info[1]), found); });
  }

  Napi::Value Nearest(const Napi::CallbackInfo& info) {
    const bool is_filtered = info[3].IsTypedArray();
    const auto allowed = is_filtered ? IdsOf(info[3]) : std::span<const double>();
    return Find(info, [&](VectorSet& set, std::vector<double>& found) {
      return set.Nearest(FloatsOf(info[0]), NumberOf(info[1]), NumberOf(info[2]), is_filtered ? &allowed : nullptr, found);
    });
  }

  void Save(const Napi::CallbackInfo& info) {
    const File file(fopen(info[0].As<Napi::String>().Utf8Value().c_str(), "we"));
    Use(info, [&](VectorSet& set) { return file ? set.Save(file.get()) : "a graph's file cannot be created"; });
  }

  void Load(const Napi::CallbackInfo& info) {
    const File file(fopen(info[0].As<Napi::String>().Utf8Value().c_str(), "re"));
    Use(info, [&](VectorSet& set) { return file ? set.Load(file.get()) : "a graph's file cannot be opened"; });
  }

  void Close(const Napi::CallbackInfo&) { guarded_.reset(); }

 private:
  /** Returns false if the call has failed. */
  template <typename Call>
  bool Use(const Napi::CallbackInfo& info, Call call) {
    if (!guarded_) {
      Fail(info.Env(), "The index is closed", "SEARCH_CLOSED");
      return false;
    }
    const std::lock_guard lock(guarded_->mutex);
    const Failure failure = call(guarded_->set);
    if (failure != nullptr) Fail(info.Env(), failure);
    return failure == nullptr;
  }

  template <typename Call>
  Napi::Value Find(const Napi::CallbackInfo& info, Call call) {
    std::vector<double> found;
    return Use(info, [&](VectorSet& set) { return call(set, found); }) ? ArrayOf(info.Env(), found) : Napi::Value();
  }

  std::shared_ptr<GuardedSet> guarded_;
  uint32_t handle_ = 0;
};

}  // namespace

Napi::Function DefineVectors(Napi::Env env) {
  return Vectors::DefineClass(env, "Vectors",
                              {Vectors::InstanceMethod<&Vectors::Handle>("handle"),
                               Vectors::InstanceMethod<&Vectors::Add>("add"),
                               Vectors::InstanceMethod<&Vectors::Remove>("remove"),
                               Vectors::InstanceMethod<&Vectors::Ids>("ids"),
                               Vectors::InstanceMethod<&Vectors::Distances>("distances"),
                               Vectors::InstanceMethod<&Vectors::Nearest>("nearest"),
                               Vectors::InstanceMethod<&Vectors::Save>("save"),
                               Vectors::InstanceMethod<&Vectors::Load>("load"),
                               Vectors::InstanceMethod<&Vectors::Close>("close")});
}

}  // namespace basalt::search
