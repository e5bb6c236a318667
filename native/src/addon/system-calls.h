// The system calls that Node lacks. src/storage/addon/native-addon.ts describes them.
#pragma once

#include <napi.h>

namespace basalt {

/** Returns the object `system` of the addon. */
Napi::Object DefineSystemCalls(Napi::Env env);

}  // namespace basalt
