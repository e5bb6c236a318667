#include "addon/allocator.h"

#include <dlfcn.h>
#include <malloc.h>

#include <cstdint>
#include <string>

namespace basalt {
namespace {

/**
 * Allocations of at least this size get a mapping of their own, which returns to the system when they are freed.
 * Without a fixed threshold, glibc raises it whenever a larger block is freed. Memtable blocks then land in heaps,
 * whose holes stay with the process (perf-reports/runtime.md).
 */
constexpr int kOwnMappingBytes = 256 * 1024;

using ControlFunction = int (*)(const char* name, void* value, size_t* bytes, void* next, size_t next_bytes);

/** Null without jemalloc. */
ControlFunction Mallctl() {
  static const ControlFunction function = reinterpret_cast<ControlFunction>(dlsym(RTLD_DEFAULT, "mallctl"));
  return function;
}

/** Reads one of jemalloc's values, and replaces it by `next` if that is given. Returns false without jemalloc. */
template <typename T>
bool Control(const char* name, T* value, T* next = nullptr) {
  size_t bytes = sizeof(T);
  return Mallctl() != nullptr && Mallctl()(name, value, &bytes, next, next == nullptr ? 0 : sizeof(T)) == 0;
}

std::string Name() {
  const char* version = nullptr;
  if (!Control("version", &version)) return "libc";
  const std::string whole = version;
  return "jemalloc-" + whole.substr(0, whole.find('-'));
}

/** glibc would have to walk its free lists, with their locks held. So only jemalloc has figures. */
Napi::Value Usage(const Napi::CallbackInfo& info) {
  // jemalloc's statistics are those of the last new epoch. The number 4096 stands for all arenas.
  uint64_t epoch = 1;
  size_t allocated = 0, active = 0, resident = 0, free_pages = 0, page_bytes = 0;
  const bool known = Control("epoch", &epoch, &epoch) && Control("stats.allocated", &allocated) &&
                     Control("stats.active", &active) && Control("stats.resident", &resident) &&
                     Control("stats.arenas.4096.pdirty", &free_pages) && Control("arenas.page", &page_bytes);
  if (!known) return info.Env().Undefined();
  Napi::Object usage = Napi::Object::New(info.Env());
  usage.Set("allocatedBytes", static_cast<double>(allocated));
  usage.Set("activeBytes", static_cast<double>(active));
  usage.Set("residentBytes", static_cast<double>(resident));
  usage.Set("freeBytes", static_cast<double>(free_pages * page_bytes));
  return usage;
}

}  // namespace

void ReturnFreeMemory() {
  if (Mallctl() != nullptr) Mallctl()("arena.4096.purge", nullptr, nullptr, nullptr, 0);
#ifdef __GLIBC__
  if (Mallctl() == nullptr) malloc_trim(0);
#endif
}

Napi::Object DefineAllocator(Napi::Env env) {
#ifdef M_MMAP_THRESHOLD
  mallopt(M_MMAP_THRESHOLD, kOwnMappingBytes);
#endif
  Napi::Object allocator = Napi::Object::New(env);
  allocator.Set("name", Name());
  allocator.Set("usage", Napi::Function::New(env, Usage));
  return allocator;
}

}  // namespace basalt
