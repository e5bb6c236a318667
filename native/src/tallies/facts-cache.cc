#include "tallies/facts-cache.h"

#include <algorithm>
#include <bit>
#include <random>

namespace basalt {
namespace {

constexpr size_t kFirstLines = 256;
constexpr size_t kGrowthFactor = 4;

uint64_t FoldedProduct(uint64_t left, uint64_t right) {
  const unsigned __int128 product = static_cast<unsigned __int128>(left) * right;
  return static_cast<uint64_t>(product) ^ static_cast<uint64_t>(product >> 64);
}

}  // namespace

FactsCache::FactsCache(size_t max_bytes) : max_lines_(std::bit_floor(max_bytes / sizeof(Line))), lines_(kFirstLines) {
  std::random_device device;
  for (uint64_t& seed : seeds_) seed = uint64_t{device()} << 32 | device() | 1;
}

FactsCache::Hash FactsCache::HashOf(uint64_t epoch, Slice key) const {
  Hash hash{seeds_[0], seeds_[1]};
  // Two Feistel rounds, which lose no bit of the state.
  const auto add = [this, &hash](uint64_t word) {
    hash.line ^= word;
    hash.mark += FoldedProduct(hash.line, seeds_[2]);
    hash.line += FoldedProduct(hash.mark, seeds_[3]);
  };
  add(epoch);
  size_t at = 0;
  for (; at + 8 <= key.size(); at += 8) add(GetU64(key.data() + at));
  uint64_t rest = 0;
  for (; at < key.size(); at++) rest = rest << 8 | static_cast<uint8_t>(key[at]);
  add(rest);
  add(key.size());
  hash.mark = std::max<uint64_t>(1, hash.mark >> (64 - kMarkBits));
  return hash;
}

RowFacts FactsCache::Exchange(const Hash& hash, const RowFacts& facts) {
  if (entries_ > lines_.size() && lines_.size() < max_lines_) {
    // An entry does not know its line in a larger table, so the cache begins anew.
    lines_.assign(std::min(max_lines_, lines_.size() * kGrowthFactor), Line());
    entries_ = 0;
  }
  Entry* const entries = lines_[hash.line & (lines_.size() - 1)].entries;
  size_t way = 0;
  while (way < kWays && static_cast<uint64_t>(entries[way] >> (kSizeBits + kTimeBits)) != hash.mark) way++;
  RowFacts old;
  if (way < kWays) {
    old.exists = true;
    old.bytes = static_cast<uint32_t>(entries[way] >> kTimeBits) & ((uint32_t{1} << kSizeBits) - 1);
    old.expiry_ms[kKeyExpiry] = static_cast<uint64_t>(entries[way]) & ((uint64_t{1} << kTimeBits) - 1);
  }
  const uint64_t expiry_ms = facts.expiry_ms[kKeyExpiry];
  if (facts.exists && facts.expiry_ms[kFieldExpiry] == 0 && facts.bytes >> kSizeBits == 0 && expiry_ms >> kTimeBits == 0) {
    if (!old.exists && entries[--way] == 0) entries_++;
    Entry entry = (Entry{hash.mark} << kSizeBits | facts.bytes) << kTimeBits | expiry_ms;
    for (size_t at = 0; at <= way; at++) std::swap(entry, entries[at]);
  } else if (old.exists) {
    *std::copy(entries + way + 1, entries + kWays, entries + way) = 0;
    entries_--;
  }
  return old;
}

}  // namespace basalt
