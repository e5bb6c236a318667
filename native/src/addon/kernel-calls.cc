#include "addon/kernel-calls.h"

#include "addon/arguments.h"
#include "base/assertion.h"
#include "kernels/bits.h"
#include "kernels/patches.h"
#include "kernels/registers.h"

namespace basalt {
namespace {

/** The arguments of a kernel. Napi::CallbackInfo would cost as much as a short kernel. */
class KernelCall {
 public:
  KernelCall(napi_env env, napi_callback_info info) : env_(env) {
    size_t count = std::size(values_);
    napi_get_cb_info(env, info, &count, values_, nullptr, nullptr);
  }

  size_t Number(size_t at) const { return ToU32(env_, values_[at]); }

  WrittenBytes Bytes(size_t at) const {
    const Slice bytes = ToBytes(env_, values_[at]);
    return {reinterpret_cast<uint8_t*>(const_cast<char*>(bytes.data())), bytes.size()};
  }

  /** The part [from, to) of the bytes in argument `at`. */
  WrittenBytes Part(size_t at, size_t from, size_t to) const {
    const WrittenBytes bytes = Bytes(at);
    BASALT_ASSERT(from <= to && to <= bytes.size(), "a kernel stays within its bytes");
    return bytes.subspan(from, to - from);
  }

  uint8_t* AtLeast(size_t at, size_t size) const { return Part(at, 0, size).data(); }

  napi_value Answer(bool truth) const {
    napi_value value = nullptr;
    napi_get_boolean(env_, truth, &value);
    return value;
  }

 private:
  napi_env env_;
  napi_value values_[6];
};

napi_value CallCountBits(napi_env env, napi_callback_info info) {
  const KernelCall call(env, info);
  return FromDouble(env, static_cast<double>(CountBits(call.Part(0, call.Number(1), call.Number(2)))));
}

napi_value CallFindOtherByte(napi_env env, napi_callback_info info) {
  const KernelCall call(env, info);
  const size_t from = call.Number(1);
  return FromDouble(env, static_cast<double>(from + FindOtherByte(call.Part(0, from, call.Number(2)), call.Number(3))));
}

napi_value CallCombineBits(napi_env env, napi_callback_info info) {
  const KernelCall call(env, info);
  const ReadBytes source = call.Bytes(1);
  const size_t at = call.Number(3);
  CombineBits(static_cast<BitOperation>(call.Number(0)), source, call.Part(2, at, at + source.size()).data());
  return nullptr;
}

napi_value CallReadPatched(napi_env env, napi_callback_info info) {
  const KernelCall call(env, info);
  const size_t from = call.Number(2), at = call.Number(5);
  return call.Answer(ReadPatched(call.Bytes(0), call.Bytes(1), from, call.Part(4, at, at + call.Number(3) - from)));
}

napi_value CallMergeDense(napi_env env, napi_callback_info info) {
  const KernelCall call(env, info);
  const size_t from = call.Number(1);
  MergeDense(call.Part(0, from, from + kDenseRegisterBytes).data(), call.AtLeast(2, kRegisters));
  return nullptr;
}

napi_value CallMergeRuns(napi_env env, napi_callback_info info) {
  const KernelCall call(env, info);
  return call.Answer(MergeRuns(call.Part(0, call.Number(1), call.Number(2)), call.AtLeast(3, kRegisters)));
}

napi_value CallPackDense(napi_env env, napi_callback_info info) {
  const KernelCall call(env, info);
  const size_t at = call.Number(2);
  PackDense(call.AtLeast(0, kRegisters), call.Part(1, at, at + kDenseRegisterBytes).data());
  return nullptr;
}

napi_value CallCountRegisters(napi_env env, napi_callback_info info) {
  const KernelCall call(env, info);
  int32_t histogram[kRegisterValues];
  CountRegisters(call.AtLeast(0, kRegisters), histogram);
  std::memcpy(call.AtLeast(1, sizeof(histogram)), histogram, sizeof(histogram));
  return nullptr;
}

}  // namespace

Napi::Object DefineKernels(Napi::Env env) {
  Napi::Object kernels = Napi::Object::New(env);
  const auto define = [&](const char* name, napi_callback kernel) {
    napi_value function = nullptr;
    napi_create_function(env, name, NAPI_AUTO_LENGTH, kernel, nullptr, &function);
    kernels.Set(name, function);
  };
  define("countBits", CallCountBits);
  define("findOtherByte", CallFindOtherByte);
  define("combineBits", CallCombineBits);
  define("readPatched", CallReadPatched);
  define("mergeDense", CallMergeDense);
  define("mergeRuns", CallMergeRuns);
  define("packDense", CallPackDense);
  define("countRegisters", CallCountRegisters);
  return kernels;
}

}  // namespace basalt
