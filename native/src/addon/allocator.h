// The allocator of this process: jemalloc if scripts/node has preloaded it, otherwise that of the C library.
#pragma once

#include <napi.h>

namespace basalt {

/** Adjusts the allocator, and returns the object `allocator` of the addon (src/storage/addon/native-addon.ts). */
Napi::Object DefineAllocator(Napi::Env env);

/** Gives the pages that the allocator keeps for later back to the system. */
void ReturnFreeMemory();

}  // namespace basalt
