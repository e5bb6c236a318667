#include "instances/counters.h"

#include <algorithm>
#include <array>
#include <atomic>

#include "base/assertion.h"

namespace basalt {
namespace {

constexpr std::array<uint32_t, 7> kKeptTickers = {
    rocksdb::BLOCK_CACHE_HIT,     rocksdb::BLOCK_CACHE_MISS,  rocksdb::BLOOM_FILTER_USEFUL, rocksdb::COMPACT_READ_BYTES,
    rocksdb::COMPACT_WRITE_BYTES, rocksdb::FLUSH_WRITE_BYTES, rocksdb::STALL_MICROS};

class KeptCounters final : public rocksdb::Statistics {
 public:
  KeptCounters() { set_stats_level(rocksdb::StatsLevel::kExceptHistogramOrTimers); }

  const char* Name() const override { return "BasaltCounters"; }
  void recordTick(uint32_t ticker, uint64_t count) override {
    const size_t place = PlaceOf(ticker);
    if (place < counts_.size()) counts_[place].fetch_add(count, std::memory_order_relaxed);
  }
  uint64_t getTickerCount(uint32_t ticker) const override {
    BASALT_ASSERT(PlaceOf(ticker) < counts_.size(), "a counter that is read is kept");
    return counts_[PlaceOf(ticker)].load(std::memory_order_relaxed);
  }

  // The counters only grow, and there are no histograms.
  void setTickerCount(uint32_t, uint64_t) override {}
  uint64_t getAndResetTickerCount(uint32_t ticker) override { return getTickerCount(ticker); }
  void histogramData(uint32_t, rocksdb::HistogramData* data) const override { *data = {}; }
  void recordInHistogram(uint32_t, uint64_t) override {}
  bool HistEnabledForType(uint32_t) const override { return false; }

 private:
  static size_t PlaceOf(uint32_t ticker) { return std::ranges::find(kKeptTickers, ticker) - kKeptTickers.begin(); }

  std::array<std::atomic<uint64_t>, kKeptTickers.size()> counts_{};
};

}  // namespace

std::shared_ptr<rocksdb::Statistics> Counters() { return std::make_shared<KeptCounters>(); }

}  // namespace basalt
