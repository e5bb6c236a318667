#include "log/log-space.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "formats/row-format.h"
#include "rocksdb/options.h"

namespace basalt {
namespace {

constexpr uint64_t kMiB = uint64_t{1} << 20;
/** If more was logged between two calls, ordinary compactions will come. */
constexpr uint64_t kQuietBytes = kMiB;
constexpr uint64_t kLargeBytes = 8 * kMiB;
/** At most this many bytes are rewritten for each one that is freed. */
constexpr uint64_t kMaxRewrittenPerFreed = 3;
/** Room for the memtables, which are flushed first. */
constexpr uint64_t kFlushBytes = 64 * kMiB;

}  // namespace

void LogSpace::Reclaim() {
  std::unique_lock<std::mutex> lock(mutex_, std::try_to_lock);
  if (!lock.owns_lock()) return;
  const uint64_t logged = statistics_->log_bytes;
  if (logged - std::exchange(logged_bytes_, logged) > kQuietBytes) return;
  const uint64_t writes = statistics_->log_writes;
  if (std::exchange(examined_writes_, writes) == writes || !IsWorthRewriting()) return;

  // A failed write reaches the engine as a background error. If RocksDB only refuses, nothing is lost.
  rocksdb::DB* const log = instances_->log();
  instances_->FlushLog().PermitUncheckedError();
  // CompactRange would flush again, and before RocksDB 8.1 that flush can leave out a column family.
  rocksdb::ColumnFamilyMetaData family;
  log->GetColumnFamilyMetaData(instances_->raft_log, &family);
  std::vector<std::string> names;
  for (const rocksdb::LevelMetaData& level : family.levels) {
    for (const rocksdb::SstFileMetaData& table : level.files) names.push_back(table.name);
  }
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kNoCompression;
  options.output_file_size_limit = log->GetOptions(instances_->raft_log).target_file_size_base;
  if (!log->CompactFiles(options, instances_->raft_log, names, family.levels.back().level).ok()) examined_writes_ = UINT64_MAX;
}

bool LogSpace::IsWorthRewriting() const {
  const uint64_t compacted = CompactedBytes();
  if (compacted < kLargeBytes) return false;
  rocksdb::DB* const log = instances_->log();
  uint64_t total = 0;
  uint64_t free = 0;
  if (!log->GetIntProperty(instances_->raft_log, rocksdb::DB::Properties::kLiveSstFilesSize, &total)) return false;
  if (!log->GetEnv()->GetFreeSpace(log->GetName(), &free).ok()) return false;
  const uint64_t rewritten = total - std::min(total, compacted);
  // A full disk would end the node.
  return rewritten <= compacted * kMaxRewrittenPerFreed && rewritten + kFlushBytes < free;
}

// Everything between the live entries of two groups is dead: compacted entries, and those of groups that have left this node.
uint64_t LogSpace::CompactedBytes() const {
  uint64_t sum = 0;
  const auto add = [this, &sum](const std::string& begin, const std::string& end) {
    const rocksdb::Range range(begin, end);
    uint64_t bytes = 0;
    const rocksdb::Status status = instances_->log()->GetApproximateSizes(rocksdb::SizeApproximationOptions(),
                                                                          instances_->raft_log, &range, 1, &bytes);
    if (status.ok()) sum += bytes;
  };
  std::vector<uint32_t> groups = groups_->groups();
  std::sort(groups.begin(), groups.end());
  uint32_t next = 1;
  for (const uint32_t group : groups) {
    const uint64_t last = groups_->log_bounds(group).truncated.index;
    if (last > 0 || next < group) add(LogKey(std::min(next, group), 0), LogKey(group, last + 1));
    next = group + 1;
  }
  add(LogKey(next, 0), LogKey(UINT32_MAX, UINT64_MAX));
  return sum;
}

}  // namespace basalt
