#include "apply/deleted-ranges.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "formats/row-format.h"
#include "rocksdb/db.h"
#include "rocksdb/experimental.h"

namespace basalt {
namespace {

/** Deletions of less than this wait for ordinary compactions. */
constexpr uint64_t kLargeBytes = uint64_t{8} << 20;
/** Smaller deletions count as large if together they are, and are at least this part of their group. */
constexpr uint64_t kGroupDivisor = 10;
/** Further ranges are not remembered. */
constexpr size_t kMaxRanges = 1000;
/** More than there are levels. A pinned snapshot may keep rows for longer. Then ordinary compactions free the space. */
constexpr int kMaxRequests = 12;

}  // namespace

void DeletedRanges::Add(std::vector<DeletedRange> ranges) {
  std::lock_guard<std::mutex> lock(mutex_);
  const size_t added = std::min(ranges.size(), kMaxRanges - std::min(kMaxRanges, ranges_.size()));
  std::move(ranges.begin(), ranges.begin() + static_cast<std::ptrdiff_t>(added), std::back_inserter(ranges_));
  count_ = ranges_.size();
}

uint64_t DeletedRanges::BytesOnDisk(const DeletedRange& range) const {
  const rocksdb::Range wanted(range.begin, range.end);
  uint64_t bytes = 0;
  const rocksdb::Status status = instances_->data()->GetApproximateSizes(rocksdb::SizeApproximationOptions(),
                                                                instances_->key_values, &wanted, 1, &bytes);
  return status.ok() ? bytes : 0;
}

bool DeletedRanges::RequestCompactions() {
  std::vector<DeletedRange> ranges;
  {
    std::lock_guard<std::mutex> lock(mutex_);
    ranges.swap(ranges_);
  }
  std::vector<DeletedRange> large;
  bool needs_flush = false;
  std::vector<uint64_t> sizes;
  std::map<std::string, uint64_t> deleted_by_group;
  for (const DeletedRange& range : ranges) {
    sizes.push_back(range.requests == kMaxRequests ? 0 : BytesOnDisk(range));
    deleted_by_group[range.begin.substr(0, kGroupBytes)] += sizes.back();
  }
  for (auto& [group, bytes] : deleted_by_group) {
    // No key space has this byte.
    if (bytes >= kLargeBytes && bytes * kGroupDivisor < BytesOnDisk({group, group + '\xff'})) bytes = 0;
  }
  for (size_t at = 0; at < ranges.size(); at++) {
    DeletedRange& range = ranges[at];
    const uint64_t together = deleted_by_group[range.begin.substr(0, kGroupBytes)];
    if (sizes[at] == 0 || std::max(sizes[at], together) < kLargeBytes) continue;
    if (range.requests++ == 0) needs_flush = true;
    const rocksdb::Slice begin(range.begin);
    const rocksdb::Slice end(range.end);
    // This only marks tables. If RocksDB refuses it, nothing is lost.
    rocksdb::experimental::SuggestCompactRange(instances_->data(), instances_->key_values, &begin, &end)
        .PermitUncheckedError();
    large.push_back(std::move(range));
  }
  std::lock_guard<std::mutex> lock(mutex_);
  // Ranges that were added meanwhile stay, too.
  std::move(large.begin(), large.end(), std::back_inserter(ranges_));
  count_ = ranges_.size();
  return needs_flush;
}

}  // namespace basalt
