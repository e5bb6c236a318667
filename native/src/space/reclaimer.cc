#include "space/reclaimer.h"

#include <pthread.h>

#include <algorithm>
#include <utility>

#include "base/thread-urgency.h"
#include "formats/row-format.h"
#include "gaps/skipping-database.h"
#include "rocksdb/experimental.h"
#include "space/dead-rows.h"

namespace basalt {
namespace {

/** Between two ticks. */
constexpr uint64_t kBusyLogBytes = uint64_t{64} << 20;
constexpr int kMaxPostponedTicks = 11;
/** With fewer written rows between two ticks, the node is quiet. */
constexpr uint64_t kQuietRows = 1000;
/**
 * With more, deleted ranges get no compactions of their own, which would take the processor and the disk from clients. They
 * count as dead rows, and ordinary compactions drop them, too.
 */
constexpr uint64_t kLoadedRows = 10'000;
constexpr int kTicksBetweenEstimates = 6;
/** Values are inlined after this many calm ticks. A tick is calm with less than a segment of log, or within both limits below. */
constexpr int kCalmTicks = 3;
/** Writing as much as the segments hold must take this many ticks. Most of their values are then old, and will stay. */
constexpr uint64_t kTicksOfTurnover = 32;
/** A paced pass holds a table for long. With more rows, tables could pile up above it and stall the writes. */
constexpr uint64_t kMaxCalmRows = 64 * 1024;
/** Fewer segments are not worth it. */
constexpr uint64_t kSegmentsBeforeInlining = 8;

/** Dead rows are compacted when they reach both figures. With a share of a third, two bytes are written to free one. */
struct Threshold {
  uint64_t bytes;
  double share;
};
constexpr Threshold kWhenQuiet{uint64_t{4} << 20, 0.2};
/** Ordinary compactions will come, too. */
constexpr Threshold kUnderLoad{uint64_t{64} << 20, 1.0 / 3};
/** A jump over a gap takes longer than a compaction of this many bytes. */
constexpr uint64_t kBytesPerJump = 256;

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

bool Reclaimer::Tick(uint64_t room_bytes) {
  // A move deletes its source piece by piece, and each compaction in between would rewrite the pieces that are left.
  const uint64_t logged = statistics_->log_bytes - logged_at_tick_;
  calm_bytes_ = std::min(instances_->segments.FileBytes() / kTicksOfTurnover, kBusyLogBytes);
  calm_ticks_ = IsCalm() ? std::min(calm_ticks_ + 1, kCalmTicks) : 0;
  logged_at_tick_ += logged;
  const bool is_busy = logged > kBusyLogBytes;
  room_bytes_ = room_bytes;
  const uint64_t sequence = instances_->data()->GetLatestSequenceNumber();
  const uint64_t rows = sequence - sequence_at_tick_.exchange(sequence);
  const bool is_quiet = rows < kQuietRows && !is_busy;
  is_quiet_ = is_quiet;
  is_loaded_ = rows > kLoadedRows;
  ticks_since_estimate_ = std::min(ticks_since_estimate_ + 1, kTicksBetweenEstimates);
  if (is_busy && ++postponed_ticks_ <= kMaxPostponedTicks) return false;
  postponed_ticks_ = 0;
  const uint64_t written = sequence - sequence_at_estimate_;
  const bool is_due = ticks_since_estimate_ == kTicksBetweenEstimates && (written > 0 || is_unfinished_);
  if (is_due || (is_quiet && written >= kQuietRows)) {
    ticks_since_estimate_ = 0;
    if (is_quiet) sequence_at_estimate_ = sequence;
    Request(is_quiet ? Work::kRows : Work::kRowsUnderLoad);
  } else {
    Request(Work::kRanges);
  }
  return true;
}

bool Reclaimer::IsCalm() const {
  const uint64_t logged = statistics_->log_bytes;
  if (logged < logged_at_tick_ + segment_bytes_) return true;
  return logged < logged_at_tick_ + calm_bytes_ && instances_->data()->GetLatestSequenceNumber() < sequence_at_tick_ + kMaxCalmRows;
}

void Reclaimer::Request(Work work) {
  std::lock_guard<std::mutex> lock(mutex_);
  if (stopping_) return;
  requested_ = std::max(requested_, work);
  is_urgent_ = requested_ == Work::kAll;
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
    is_urgent_ = false;
    lock.unlock();
    if (stopping_ || events_->failed()) return;
    if (work == Work::kAll) {
      // This only marks tables. If RocksDB refuses it, nothing is lost.
      rocksdb::experimental::SuggestCompactRange(instances_->data(), instances_->key_values, nullptr, nullptr)
          .PermitUncheckedError();
      CompactLoneLevel0();
    } else {
      if (work != Work::kRanges) is_unfinished_ = !ReclaimRows(work);
      CompactRiddledRange();
      if (!is_loaded_) ReclaimRanges();
      InlineValues();
    }
  }
}

bool Reclaimer::ReclaimRows(Work work) {
  const Threshold threshold = work == Work::kRows ? kWhenQuiet : kUnderLoad;
  // A compaction keeps the rows that a snapshot sees. Short reads do not matter.
  uint64_t oldest = 0;
  instances_->data()->GetIntProperty(rocksdb::DB::Properties::kOldestSnapshotSequence, &oldest);
  if (oldest == instances_->data()->GetLatestSequenceNumber()) oldest = 0;
  if (std::exchange(oldest_snapshot_, oldest) == oldest && oldest != 0) return false;
  bool is_done = oldest == 0;
  for (ColumnFamilyHandle* family : instances_->data_families()) {
    DeadRows rows(instances_->data(), family);
    const uint64_t least = std::max(threshold.bytes, static_cast<uint64_t>(threshold.share * static_cast<double>(rows.table_bytes())));
    if (rows.table_bytes() >= least && rows.EstimateBytes() >= least) {
      is_done &= Flush() && rows.Compact([this] { return stopping_ || events_->failed(); });
    }
    CheckRead(rows.status());
  }
  return is_done;
}

void Reclaimer::CompactRiddledRange() {
  rocksdb::DB* const database = instances_->data();
  Gaps& gaps = GapsOf(database, instances_->key_values);
  uint64_t unflushed_bytes = 0;
  database->GetAggregatedIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &unflushed_bytes);
  std::optional<DeadRows> rows;
  const auto due = gaps.riddled.Take([&](const RiddledRanges::Range& range) {
    if (!rows) rows.emplace(database, instances_->key_values);
    return range.jumps * kBytesPerJump >= unflushed_bytes + rows->CostBetween(range.begin, range.end);
  });
  if (due && Flush() && rows->CompactBetween(due->begin, due->end, [this] { return stopping_ || events_->failed(); })) {
    gaps.Forget(due->begin, due->end);
  }
  if (rows) CheckRead(rows->status());
}

void Reclaimer::InlineValues() {
  if (calm_ticks_ < kCalmTicks || instances_->segments.FileBytes() < kSegmentsBeforeInlining * segment_bytes_) return;
  // Clients use up room, too. So the pass ends when half of it is gone.
  const uint64_t room_bytes = room_bytes_;
  const auto should_stop = [this, room_bytes] {
    return calm_ticks_ < kCalmTicks || !IsCalm() || room_bytes_ < room_bytes / 2 || is_urgent_ || stopping_ || events_->failed();
  };
  CheckRead(inliner_.Run({is_quiet_, room_bytes, should_stop}));
}

void Reclaimer::CheckRead(const Status& status) {
  if (status.ok()) return;
  events_->Fail(Outcome(FailureCode(status), "A read of applied data failed (" + status.ToString() + "); the node must stop."));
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
    events_->Fail(Outcome(FailureCode(status), "A flush of applied data failed (" + status.ToString() + "); the node must stop."));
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
  CompactTables(instances_->data(), instances_->key_values, tables, family.levels.back());
}

}  // namespace basalt
