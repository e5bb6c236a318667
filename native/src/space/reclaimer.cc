#include "space/reclaimer.h"

#include <pthread.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <utility>

#include "base/thread-urgency.h"
#include "formats/row-format.h"
#include "rocksdb/experimental.h"

namespace basalt {
namespace {

/** Between two ticks. */
constexpr uint64_t kBusyLogBytes = uint64_t{64} << 20;
constexpr int kMaxPostponedTicks = 11;

/** The keys of all groups that this node does not have. Tables may still hold the rows of those that it had. */
std::vector<DeletedRange> RangesBetween(std::vector<uint32_t> groups) {
  std::sort(groups.begin(), groups.end());
  groups.push_back(UINT32_MAX);
  std::vector<DeletedRange> ranges;
  uint32_t next = 1;
  for (const uint32_t group : groups) {
    if (next < group) ranges.push_back({GroupPrefix(next), GroupPrefix(group)});
    next = group + 1;
  }
  return ranges;
}

}  // namespace

bool Reclaimer::Tick() {
  // A move deletes its source piece by piece, and each compaction in between would rewrite the pieces that are left.
  const uint64_t logged = statistics_->log_bytes;
  const bool is_busy = logged - std::exchange(logged_at_tick_, logged) > kBusyLogBytes;
  if (is_busy && ++postponed_ticks_ <= kMaxPostponedTicks) return false;
  postponed_ticks_ = 0;
  Request(Work::kRanges);
  return true;
}

void Reclaimer::Request(Work work) {
  std::lock_guard<std::mutex> lock(mutex_);
  if (stopping_) return;
  requested_ = std::max(requested_, work);
  if (!thread_.joinable()) thread_ = std::thread([this] { Run(); });
  wake_.notify_one();
}

void Reclaimer::Stop() {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void Reclaimer::Run() {
  pthread_setname_np(pthread_self(), "basalt-reclaim");
  SetThreadUrgency(Urgency::kBackground);
  for (;;) {
    std::unique_lock<std::mutex> lock(mutex_);
    wake_.wait(lock, [this] { return stopping_ || requested_ != Work::kNone; });
    const Work work = std::exchange(requested_, Work::kNone);
    lock.unlock();
    if (stopping_ || events_->failed()) return;
    if (work == Work::kAll) {
      // This only marks tables. If RocksDB refuses it, nothing is lost.
      rocksdb::experimental::SuggestCompactRange(instances_->data(), instances_->key_values, nullptr, nullptr)
          .PermitUncheckedError();
      CompactLoneLevel0();
    } else {
      ReclaimRanges();
    }
  }
}

void Reclaimer::ReclaimRanges() {
  if (deleted_ranges_->empty()) deleted_ranges_->Add(RangesBetween(groups_->groups()));
  if (deleted_ranges_->RequestCompactions() && !Flush()) return;
  if (!deleted_ranges_->empty()) CompactLoneLevel0();
}

bool Reclaimer::Flush() {
  if (events_->failed()) return false;
  const Status status = flush_();
  if (!status.ok() && !status.IsTryAgain()) {
    events_->Fail(Outcome("STORAGE_FAILED", "A flush of applied data failed (" + status.ToString() + "); the node must stop."));
  }
  return status.ok();
}

// RocksDB follows no suggestion for the lowest level that has tables. In a small database, that is level 0, where deleted rows
// would then stay. It has a few write buffers at most, so this takes seconds.
void Reclaimer::CompactLoneLevel0() {
  rocksdb::ColumnFamilyMetaData family;
  instances_->data()->GetColumnFamilyMetaData(instances_->key_values, &family);
  const std::vector<rocksdb::SstFileMetaData>& tables = family.levels.front().files;
  if (tables.size() < 2 || tables.size() != family.file_count) return;
  // A compaction that fills the disk would stop the node.
  struct statvfs disk {};
  if (statvfs(tables.front().db_path.c_str(), &disk) != 0 || disk.f_bavail * disk.f_frsize < 2 * family.size) return;
  std::vector<std::string> names;
  for (const rocksdb::SstFileMetaData& table : tables) names.push_back(table.name);
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;
  options.output_file_size_limit = instances_->data()->GetOptions(instances_->key_values).target_file_size_base;
  // It is refused while another compaction has these tables. A failed write is reported as for any compaction.
  instances_->data()->CompactFiles(options, instances_->key_values, names, family.levels.back().level).PermitUncheckedError();
}

}  // namespace basalt
