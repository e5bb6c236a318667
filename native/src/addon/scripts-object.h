// The JavaScript class `ScriptState`: one state of Lua. src/storage/addon/native-scripts.ts describes its methods.
//
// A method that runs a script returns its next request. The content of the request is copied to the shared buffer if it
// fits, otherwise `fetch` copies it.
#pragma once

#include <napi.h>

#include <memory>
#include <string>

#include "scripts/script-state.h"

namespace basalt {

class ScriptsObject : public Napi::ObjectWrap<ScriptsObject> {
 public:
  static Napi::Function Define(Napi::Env env);

  explicit ScriptsObject(const Napi::CallbackInfo& info);

 private:
  using Value = Napi::Value;
  using Info = Napi::CallbackInfo;

  Value Compile(const Info& info);
  Value Run(const Info& info);
  Value Load(const Info& info);
  Value CallFunction(const Info& info);
  Value Resume(const Info& info);
  Value Resumer(const Info& info);
  static napi_value ResumeShared(napi_env env, napi_callback_info info);
  Value Kill(const Info& info);
  Value SwapRandom(const Info& info);
  Value Fetch(const Info& info);
  Value UsedBytes(const Info& info);

  Value RequestOf(const Info& info, ScriptState::Request request);
  double Publish(ScriptState::Request request);

  std::unique_ptr<ScriptState> state_;
  Napi::Reference<Napi::Uint8Array> exchange_reference_;
  char* exchange_ = nullptr;
  size_t exchange_bytes_ = 0;
};

}  // namespace basalt
