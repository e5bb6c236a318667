// The kernels as JavaScript functions. src/storage/addon/native-kernels.ts declares them.
#pragma once

#include <napi.h>

namespace basalt {

Napi::Object DefineKernels(Napi::Env env);

}  // namespace basalt
