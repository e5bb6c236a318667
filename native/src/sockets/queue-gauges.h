// The queued output of each connection, in bytes. The connection's I/O thread writes it, and any thread may read it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <memory>

#include "base/assertion.h"
#include "sockets/connection-table.h"

namespace basalt {

class QueueGauges {
 public:
  QueueGauges() { BASALT_ASSERT(words_ != nullptr, "there is memory for the gauges"); }

  void Set(int32_t id, size_t bytes) {
    const uint64_t word = static_cast<uint64_t>(id) << kByteBits | std::min<uint64_t>(bytes, kMaxBytes);
    __atomic_store_n(&words_[ConnectionTable::PlaceOf(id)], word, __ATOMIC_RELAXED);
  }

  size_t Get(int32_t id) const {
    const uint64_t word = __atomic_load_n(&words_[ConnectionTable::PlaceOf(id)], __ATOMIC_RELAXED);
    // The word may still be that of an earlier connection in this place.
    return word >> kByteBits == static_cast<uint64_t>(id) ? word & kMaxBytes : 0;
  }

 private:
  static constexpr int kByteBits = 33;
  static constexpr uint64_t kMaxBytes = (uint64_t{1} << kByteBits) - 1;

  /** With calloc, only the pages that are used take memory. */
  const std::unique_ptr<uint64_t[], void (*)(void*)> words_{
      static_cast<uint64_t*>(calloc(ConnectionTable::kMaxConnections, sizeof(uint64_t))), free};
};

}  // namespace basalt
