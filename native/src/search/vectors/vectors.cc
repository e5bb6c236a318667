// The class `Vectors` of JavaScript. The threads of slow queries share a set with its owner, and all take turns.
#include <map>

#include "search/shared.h"
#include "search/values.h"
#include "search/vectors/vector-set.h"

namespace basalt::search {
namespace {

struct GuardedSet {
  std::mutex mutex;
  VectorSet set;
};

/** A set as it was at one moment. */
struct Pin {
  std::shared_ptr<GuardedSet> guarded;
  std::shared_ptr<const Generation> generation;
  Moment moment;
};

struct Closer {
  void operator()(FILE* file) const { fclose(file); }
};
using File = std::unique_ptr<FILE, Closer>;

class Vectors : public Napi::ObjectWrap<Vectors> {
 public:
  explicit Vectors(const Napi::CallbackInfo& info) : ObjectWrap(info) {
    if (info[0].IsNumber()) {
      pin_ = Shared<Pin>::Find(CountOf(info[0]));
      if (pin_) guarded_ = pin_->guarded;
      return;
    }
    const auto options = info[0].As<Napi::Object>();
    const auto count = [&](const char* name) { return CountOf(options.Get(name)); };
    const VectorShape shape{count("dimensions"), static_cast<NumberType>(count("type")), options.Get("isEuclidean").ToBoolean(),
                            options.Get("isScaled").ToBoolean()};
    guarded_.reset(new GuardedSet{{}, {shape, {count("links"), count("breadth"), count("threads")}, options.Get("prefix").As<Napi::String>()}});
    if (!Use(info, [&](VectorSet& set) { return set.Open(count("generation"), count("count")); })) guarded_.reset();
  }

  Napi::Value PinMoment(const Napi::CallbackInfo& info) {
    uint32_t handle = 0;
    const bool is_done = Use(info, [&](VectorSet& set) {
      const auto pin = std::make_shared<Pin>(Pin{guarded_, set.current(), set.moment()});
      handle = Shared<Pin>::HandleOf(pin);
      pins_[handle] = pin;
      return Failure();
    });
    return is_done ? Napi::Number::New(info.Env(), handle) : Napi::Value();
  }

  void Unpin(const Napi::CallbackInfo& info) { pins_.erase(CountOf(info[0])); }

  Napi::Value Figures(const Napi::CallbackInfo& info) {
    return Find(info, [&](VectorSet& set, std::vector<double>& found) {
      const Generation& current = *set.current();
      const auto of_both = [&](auto figure) { return (current.*figure)() + (set.next() == nullptr ? 0 : (set.next()->*figure)()); };
      const size_t figures[] = {set.number(),     current.file().count(), current.living(),
                                current.linked(), set.IsRenewalDue(),     of_both(&Generation::memory_bytes),
                                of_both(&Generation::disk_bytes)};
      found.assign(std::begin(figures), std::end(figures));
      return Failure();
    });
  }

  void Add(const Napi::CallbackInfo& info) {
    Use(info, [&](VectorSet& set) {
      const auto ids = NumbersOf(info[0]);
      const auto vectors = info[1].As<Napi::Uint8Array>();
      const size_t bytes = set.shape().dimensions * NumberBytes(set.shape().type);
      if (vectors.ByteLength() != ids.size() * bytes) return Failure{"the vectors do not fit their ids"};
      return set.current()->Append(ids, [&](size_t at) { return reinterpret_cast<const char*>(vectors.Data()) + at * bytes; });
    });
  }

  void Remove(const Napi::CallbackInfo& info) {
    Use(info, [&](VectorSet& set) {
      set.Remove(NumbersOf(info[0]));
      return Failure();
    });
  }

  void KeepOnly(const Napi::CallbackInfo& info) {
    Use(info, [&](VectorSet& set) {
      set.KeepOnly(NumbersOf(info[0]));
      return Failure();
    });
  }

  void Link(const Napi::CallbackInfo& info) {
    Use(info, [&](VectorSet& set) { return set.current()->Link(CountOf(info[0])); });
  }

  void Renew(const Napi::CallbackInfo& info) {
    Use(info, [&](VectorSet& set) { return set.Renew(CountOf(info[0])); });
  }

  void Check(const Napi::CallbackInfo& info) {
    Use(info, [&](VectorSet& set) {
      const VectorFile& file = set.current()->file();
      Failure failure;
      for (size_t slot = CountOf(info[0]), to = std::min(CountOf(info[1]), file.count()); slot < to && !failure; slot++) failure = file.Check(slot);
      return failure;
    });
  }

  Napi::Value Distances(const Napi::CallbackInfo& info) {
    return Query(info, [&](const Generation& generation, Moment moment, const char* query, std::vector<double>& found) {
      generation.Distances(moment, query, NumbersOf(info[1]), found);
      return Failure();
    });
  }

  Napi::Value Scan(const Napi::CallbackInfo& info) {
    return Query(info, [&](const Generation& generation, Moment moment, const char* query, std::vector<double>& found) {
      generation.Scan(moment, query, CountOf(info[1]), CountOf(info[2]), NumberOf(info[3]), found);
      return Failure();
    });
  }

  Napi::Value Nearest(const Napi::CallbackInfo& info) {
    const auto allowed = info[4].IsTypedArray() ? std::optional(NumbersOf(info[4])) : std::nullopt;
    return Query(info, [&](const Generation& generation, Moment moment, const char* query, std::vector<double>& found) {
      return generation.Nearest(moment, query, CountOf(info[1]), CountOf(info[2]), allowed, Deadline(NumberOf(info[3])), found);
    });
  }

  void Sync(const Napi::CallbackInfo& info) {
    Use(info, [&](VectorSet& set) { return set.current()->file().Sync(); });
  }

  void Save(const Napi::CallbackInfo& info) {
    const File file(fopen(info[0].As<Napi::String>().Utf8Value().c_str(), "we"));
    Use(info, [&](VectorSet& set) { return file ? set.current()->SaveGraph(file.get()) : Failure{"a graph's file cannot be created"}; });
  }

  void Load(const Napi::CallbackInfo& info) {
    const File file(fopen(info[0].As<Napi::String>().Utf8Value().c_str(), "re"));
    Use(info, [&](VectorSet& set) { return file ? set.current()->LoadGraph(file.get()) : Failure{"a graph's file cannot be opened"}; });
  }

  void Close(const Napi::CallbackInfo&) {
    guarded_.reset();
    pin_.reset();
    pins_.clear();
  }

 private:
  /** Returns false if the call has failed. */
  template <typename Call>
  bool Use(const Napi::CallbackInfo& info, Call call) {
    Failure failure = kClosed;
    if (guarded_) {
      const std::lock_guard lock(guarded_->mutex);
      failure = call(guarded_->set);
    }
    if (failure) Fail(info.Env(), failure);
    return !failure;
  }

  template <typename Call>
  Napi::Value Find(const Napi::CallbackInfo& info, Call call) {
    std::vector<double> found;
    return Use(info, [&](VectorSet& set) { return call(set, found); }) ? ArrayOf(info.Env(), found) : Napi::Value();
  }

  /** The first argument is the vector. */
  template <typename Call>
  Napi::Value Query(const Napi::CallbackInfo& info, Call call) {
    return Find(info, [&](VectorSet& set, std::vector<double>& found) {
      const Generation& generation = pin_ ? *pin_->generation : *set.current();
      const auto given = info[0].As<Napi::Float32Array>();
      std::vector<float> padded(given.Data(), given.Data() + given.ElementLength());
      padded.resize(generation.file().width());
      return call(generation, pin_ ? pin_->moment : set.moment(), reinterpret_cast<const char*>(padded.data()), found);
    });
  }

  std::shared_ptr<GuardedSet> guarded_;
  /** Only on the thread of a slow query. */
  std::shared_ptr<Pin> pin_;
  /** Those that the owner has lent, by their handles. */
  std::map<uint32_t, std::shared_ptr<Pin>> pins_;
};

}  // namespace

Napi::Function DefineVectors(Napi::Env env) {
  return Vectors::DefineClass(env, "Vectors",
                              {Vectors::InstanceMethod<&Vectors::PinMoment>("pin"),
                               Vectors::InstanceMethod<&Vectors::Unpin>("unpin"),
                               Vectors::InstanceMethod<&Vectors::Figures>("figures"),
                               Vectors::InstanceMethod<&Vectors::Add>("add"),
                               Vectors::InstanceMethod<&Vectors::Remove>("remove"),
                               Vectors::InstanceMethod<&Vectors::KeepOnly>("keepOnly"),
                               Vectors::InstanceMethod<&Vectors::Link>("link"),
                               Vectors::InstanceMethod<&Vectors::Renew>("renew"),
                               Vectors::InstanceMethod<&Vectors::Check>("check"),
                               Vectors::InstanceMethod<&Vectors::Distances>("distances"),
                               Vectors::InstanceMethod<&Vectors::Scan>("scan"),
                               Vectors::InstanceMethod<&Vectors::Nearest>("nearest"),
                               Vectors::InstanceMethod<&Vectors::Sync>("sync"),
                               Vectors::InstanceMethod<&Vectors::Save>("save"),
                               Vectors::InstanceMethod<&Vectors::Load>("load"),
                               Vectors::InstanceMethod<&Vectors::Close>("close")});
}

}  // namespace basalt::search
