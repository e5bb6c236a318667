// A block of postings: some of the documents that have one token. src/database/search/README.md has the format. Pure functions.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "search/failure.h"

namespace basalt::search {

constexpr Failure kDamagedBlock = Damage("a block of postings cannot be decoded");

struct Posting {
  uint64_t id = 0;
  uint32_t frequency = 0;
  /** The words of the document. It is 0 for a token without positions, such as a tag. */
  uint32_t length = 0;
  /** One varint for each occurrence. */
  std::string_view positions;
};

inline void PutVarint(std::string& bytes, uint64_t number) {
  for (; number >= 0x80; number >>= 7) bytes.push_back(static_cast<char>(number | 0x80));
  bytes.push_back(static_cast<char>(number));
}

/** Reads zeros after the end of its bytes, and remembers that. */
class VarintReader {
 public:
  explicit VarintReader(std::string_view bytes) : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}

  bool IsOver() const { return at_ == end_; }
  bool IsDamaged() const { return is_damaged_; }

  uint64_t Next() {
    // Numbers of one and of two bytes alternate at random, so no branch tells them apart.
    if (end_ - at_ >= 2 && (at_[0] & at_[1] & 0x80) == 0) [[likely]] {
      const uint32_t first = static_cast<uint8_t>(at_[0]), second = static_cast<uint8_t>(at_[1]), has_second = first >> 7;
      at_ += 1 + has_second;
      return (first & 0x7f) | (second << 7 & -has_second);
    }
    uint64_t number = 0;
    for (int shift = 0; at_ != end_ && shift < 64; shift += 7) {
      const uint8_t byte = *at_++;
      number |= static_cast<uint64_t>(byte & 0x7f) << shift;
      if (byte < 0x80) return number;
    }
    is_damaged_ = true;
    return 0;
  }

  std::string_view Bytes(uint64_t count) {
    is_damaged_ |= count > static_cast<uint64_t>(end_ - at_);
    const char* start = at_;
    at_ = is_damaged_ ? end_ : at_ + count;
    return {start, static_cast<size_t>(at_ - start)};
  }

  /** The bytes of the next `count` varints. */
  std::string_view Varints(uint64_t count) {
    const char* start = at_;
    while (count > 0 && at_ != end_) count -= static_cast<uint8_t>(*at_++) < 0x80;
    is_damaged_ |= count > 0;
    return {start, static_cast<size_t>(at_ - start)};
  }

 private:
  const char* at_;
  const char* end_;
  bool is_damaged_ = false;
};

/** Visits the postings in the order of their ids, until `visit` returns false. Returns false if the block is damaged. */
template <bool kWithPositions, typename Visit>
bool ReadBlock(std::string_view block, Visit visit) {
  VarintReader rest(block);
  VarintReader heads(rest.Bytes(rest.Next()));
  for (Posting posting; !heads.IsOver();) {
    posting.id += heads.Next();
    const uint64_t length = heads.Next();
    posting.length = length >> 1;
    posting.frequency = (length & 1) != 0 ? heads.Next() : 1;
    if constexpr (kWithPositions) posting.positions = rest.Varints(posting.length == 0 ? 0 : posting.frequency);
    if (!visit(posting)) break;
  }
  return !heads.IsDamaged() && !rest.IsDamaged();
}

inline void PutHead(std::string& heads, const Posting& posting, uint64_t previous_id) {
  PutVarint(heads, posting.id - previous_id);
  PutVarint(heads, posting.length << 1 | (posting.frequency > 1));
  if (posting.frequency > 1) PutVarint(heads, posting.frequency);
}

inline std::string BlockOf(std::span<const Posting> postings) {
  std::string heads;
  for (size_t at = 0; at < postings.size(); at++) PutHead(heads, postings[at], at == 0 ? 0 : postings[at - 1].id);
  std::string block;
  PutVarint(block, heads.size());
  block += heads;
  for (const Posting& posting : postings) block += posting.positions;
  return block;
}

}  // namespace basalt::search
