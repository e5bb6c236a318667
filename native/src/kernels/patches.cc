#include "kernels/patches.h"

#include <algorithm>

namespace basalt {

bool ReadPatched(ReadBytes chunk, ReadBytes patches, size_t from, WrittenBytes target) {
  constexpr size_t kHeadBytes = 3;
  const size_t to = from + target.size();
  const size_t stored = std::clamp(chunk.size(), from, to) - from;
  if (stored > 0) std::memcpy(target.data(), &chunk[from], stored);
  std::fill(target.begin() + stored, target.end(), 0);
  for (size_t at = 0; at < patches.size();) {
    if (patches.size() - at < kHeadBytes) return false;
    const size_t start = size_t{patches[at]} << 8 | patches[at + 1];
    const size_t length = size_t{patches[at + 2]} + 1;
    at += kHeadBytes;
    if (patches.size() - at < length) return false;
    const size_t first = std::max(start, from), end = std::min(start + length, to);
    if (first + 1 == end) target[first - from] = patches[at + first - start];
    else if (first < end) std::memcpy(&target[first - from], &patches[at + first - start], end - first);
    at += length;
  }
  return true;
}

}  // namespace basalt
