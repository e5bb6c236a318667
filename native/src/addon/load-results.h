// Hands results of loads from loader threads to the JavaScript thread, which takes each one by its id. Safe on every
// thread. src/storage/engine/native/native-packing.ts reads the packed forms.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "reads/range-walks.h"
#include "reads/reader.h"

namespace basalt {

class LoadResults {
 public:
  void Put(uint64_t load, std::string packed) {
    std::lock_guard<std::mutex> lock(mutex_);
    results_[load] = std::move(packed);
  }
  std::string Take(uint64_t load) {
    std::lock_guard<std::mutex> lock(mutex_);
    const auto found = results_.find(load);
    if (found == results_.end()) return std::string();
    std::string packed = std::move(found->second);
    results_.erase(found);
    return packed;
  }

 private:
  std::mutex mutex_;
  std::map<uint64_t, std::string> results_;
};

std::string PackPage(const Page& page);
/** Three little-endian u32 words for each slot: its number, the number of rows read, and the hash of the last one. */
std::string PackSlotSamples(const SlotSamples& samples);
/**
 * Little-endian u32 words come first: the numbers of orphans and databases, the rows examined, and 1 if the search
 * continues. Then follow the database ids, the lengths of all keys (orphans, next), and the bytes of these keys.
 */
std::string PackGarbage(const Garbage& garbage);

}  // namespace basalt
