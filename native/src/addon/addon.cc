// The entry point of the addon. It keeps no state. Each environment that loads it gets its own constructors, and
// everything else belongs to the engines and sockets that are opened through them.
#include <napi.h>

#include "addon/allocator.h"
#include "addon/engine-object.h"
#include "addon/kernel-calls.h"
#include "addon/scripts-object.h"
#include "addon/sockets-object.h"
#include "addon/system-calls.h"

namespace {

Napi::Object Initialise(Napi::Env env, Napi::Object exports) {
  exports.Set("Engine", basalt::EngineObject::Define(env));
  exports.Set("ScriptState", basalt::ScriptsObject::Define(env));
  exports.Set("Sockets", basalt::SocketsObject::Define(env));
  exports.Set("allocator", basalt::DefineAllocator(env));
  exports.Set("kernels", basalt::DefineKernels(env));
  exports.Set("system", basalt::DefineSystemCalls(env));
  return exports;
}

}  // namespace

NODE_API_MODULE(basalt, Initialise)
