#include "values/segment-collector.h"

#include <pthread.h>

#include <algorithm>
#include <utility>

#include "base/thread-urgency.h"

namespace basalt {
namespace {

// Sizes are in segments of the smallest size, which is 8 MiB. Those for flushes and spare files grow with BatchUnit.
/** Under load this much garbage is always allowed, so that a small database seldom copies a value. */
constexpr uint64_t kFreeGarbage = 32;
/** The data is flushed when this much waits for it. */
constexpr uint64_t kRetiredBeforeFlush = 6;
constexpr uint64_t kLoggedBeforeFlush = 12;
constexpr uint64_t kLoggedBeforeQuietFlush = 2;
constexpr uint64_t kMaxReplayed = 16;
constexpr uint64_t kMaxSpare = 12;

constexpr double kGarbagePerLiveByte = 0.4;
/** The largest shares of live bytes at which a segment is emptied: in any case, and if space is wanted. */
constexpr double kCheapShare = 0.02;
constexpr double kCostlyShare = 0.7;

/** A round begins after this many ticks, or when a segment's worth was logged. */
constexpr int kTicksBetweenRounds = 50;
/** The node is quiet after this many rounds, each of which has logged less than this part of a segment. */
constexpr int kQuietRounds = 5;
constexpr uint64_t kQuietDivisor = 32;
constexpr size_t kEstimatesPerSegment = 4;
constexpr size_t kEstimatesPerSlowRound = 16;
constexpr uint64_t kLargeRecordBytes = uint64_t{128} << 10;
constexpr size_t kMaxEmptiedInRound = 8;

/** The rest of an open segment's file will still be used. */
uint64_t OccupiedBytes(const Segment& segment) {
  return std::max<uint64_t>(segment.is_open ? segment.end : segment.file_bytes, 1);
}

double ShareOf(const SegmentUse& use, const Segment& segment) {
  return static_cast<double>(use.bytes()) / static_cast<double>(OccupiedBytes(segment));
}

}  // namespace

SegmentCollector::SegmentCollector(const EngineOptions& options, const Instances* instances, WriteAheadLog* log,
                                   const GroupTable* groups, EventQueue* events, Statistics* statistics,
                                   std::mutex* changes, std::function<Status()> flush_data)
    : segment_bytes_(options.segment_bytes),
      tick_(options.collector_tick_ms),
      instances_(instances),
      log_(log),
      groups_(groups),
      events_(events),
      statistics_(statistics),
      changes_(changes),
      flush_data_(std::move(flush_data)),
      mover_(instances, log, options.segment_bytes) {}

void SegmentCollector::Start() {
  thread_ = std::thread([this] {
    SetThreadUrgency(Urgency::kBackground);
    Run();
  });
  pthread_setname_np(thread_.native_handle(), "basalt-collect");
}

void SegmentCollector::Stop() {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

uint64_t SegmentCollector::ValueBytes(uint32_t group) const {
  uint64_t bytes = 0;
  std::lock_guard<std::mutex> lock(mutex_);
  for (const auto& [segment, use] : uses_) {
    if (const auto found = use.value_bytes.find(group); found != use.value_bytes.end()) bytes += found->second;
  }
  return bytes;
}

bool SegmentCollector::is_quiet() const { return quiet_rounds_ == kQuietRounds; }

// Each flush leads to compactions, which cost more in a large database.
uint64_t SegmentCollector::BatchUnit() const {
  return std::clamp(instances_->segments.FileBytes() / 256, segment_bytes_, 16 * segment_bytes_);
}

void SegmentCollector::Run() {
  for (uint64_t before = 0; !events_->failed();) {
    int ticks = 0;
    do {
      const int step = is_quiet() ? kTicksBetweenRounds : 1;
      std::unique_lock<std::mutex> lock(mutex_);
      if (wake_.wait_for(lock, step * tick_, [this] { return stopping_.load(); })) return;
      ticks += step;
    } while (ticks < kTicksBetweenRounds && statistics_->log_bytes - before < segment_bytes_);
    const uint64_t logged = statistics_->log_bytes - before;
    before += logged;
    const Status status = instances_->segments.secret == 0 || events_->failed() ? Status::OK() : Round(logged);
    // RocksDB refuses a flush while it has stopped writes.
    if (status.ok() || status.IsTryAgain()) continue;
    events_->Fail(Outcome(FailureCode(status), "The space of old segments cannot be freed (" + status.ToString() +
                                                   "); the node must stop."));
  }
}

Status SegmentCollector::Round(uint64_t logged_bytes) {
  quiet_rounds_ = logged_bytes < segment_bytes_ / kQuietDivisor ? std::min(quiet_rounds_ + 1, kQuietRounds) : 0;
  const uint64_t flushes = statistics_->data_flushes;
  if (std::exchange(flushes_seen_, flushes) != flushes) logged_since_flush_ = 0;
  logged_since_flush_ += logged_bytes;

  Segments& segments = instances_->segments;
  Status status = segments.files()->GetFreeSpace(segments.directory(), {}, &room_bytes_, nullptr);
  for (rocksdb::DB* database : {instances_->log(), instances_->data()}) {
    uint64_t bytes = 0;
    database->GetAggregatedIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &bytes);
    room_bytes_ -= std::min(room_bytes_, bytes);
  }
  const size_t logged = logged_bytes / segment_bytes_;
  if (status.ok()) status = Estimate(logged == 0 ? kEstimatesPerSlowRound : logged * kEstimatesPerSegment);
  for (size_t left = kMaxEmptiedInRound + 2 * logged; status.ok() && left > 0 && !stopping_; left--) {
    const auto [segment, max_share] = Choose();
    if (!segment) break;
    status = Empty(*segment, max_share);
  }
  if (status.ok() && room_bytes_ > 0) status = Flush();
  const uint64_t records = statistics_->log_writes - records_seen_;
  records_seen_ += records;
  if (status.ok()) status = RemoveRetired(logged_bytes > records * kLargeRecordBytes);
  const uint64_t spare_bytes = kMaxSpare * BatchUnit();
  return status.ok() ? segments.LimitSpares(is_quiet() ? 0 : std::min(spare_bytes, room_bytes_ / 16)) : status;
}

void SegmentCollector::SetUse(uint32_t segment, SegmentUse use) {
  std::lock_guard<std::mutex> lock(mutex_);
  uses_[segment] = std::move(use);
}

Status SegmentCollector::Estimate(size_t count) {
  std::vector<SegmentHandle> all = instances_->segments.All();
  std::erase_if(all, [this](const SegmentHandle& segment) { return retired_.contains(segment->number); });
  const uint64_t writes =
      instances_->log()->GetLatestSequenceNumber() + instances_->data()->GetLatestSequenceNumber() + statistics_->inlined_bytes;
  if (std::exchange(writes_seen_, writes) != writes) outdated_estimates_ = all.size();
  const auto is_next = [this](const SegmentHandle& segment) { return segment->number > last_estimated_; };
  std::rotate(all.begin(), std::find_if(all.begin(), all.end(), is_next), all.end());
  all.resize(std::min({all.size(), count, outdated_estimates_}));
  outdated_estimates_ -= all.size();
  for (const SegmentHandle& segment : all) {
    SegmentUse use;
    const Status status = EstimateUse(*instances_, *groups_, *segment, &random_, &use);
    if (!status.ok()) return status;
    SetUse(last_estimated_ = segment->number, std::move(use));
  }
  return Status::OK();
}

std::pair<SegmentHandle, double> SegmentCollector::Choose() const {
  SegmentHandle emptiest;
  double least_share = 1, live = 0, garbage = 0;
  for (const SegmentHandle& segment : instances_->segments.All()) {
    const auto use = uses_.find(segment->number);
    if (use == uses_.end() || (segment->is_open && (segment->kind == SegmentKind::kLog || !is_quiet()))) continue;
    const double share = std::min(ShareOf(use->second, *segment), 1.0);
    live += share * static_cast<double>(OccupiedBytes(*segment));
    garbage += (1 - share) * static_cast<double>(OccupiedBytes(*segment));
    if (share >= least_share) continue;
    least_share = share;
    emptiest = segment;
  }
  const double wanted = std::max(static_cast<double>(kFreeGarbage * segment_bytes_), live * kGarbagePerLiveByte);
  const double allowed = is_quiet() ? static_cast<double>(segment_bytes_) : wanted;
  const bool wants_space = garbage > static_cast<double>(room_bytes_ / 4) || (garbage > allowed && !instances_->is_inlining);
  const double max_share = wants_space ? kCostlyShare : kCheapShare;
  // An estimate may be too low by chance. Its segment is then emptied later, when that costs less.
  return {least_share <= max_share ? emptiest : nullptr, std::min(max_share + 0.1, least_share + 0.25)};
}

Status SegmentCollector::Empty(const Segment& segment, double max_share) {
  std::lock_guard<std::mutex> changes(*changes_);
  SegmentContent content;
  Status status = ListContent(*instances_, *groups_, segment.number, &content);
  if (!status.ok()) return status;
  const uint64_t bytes = content.use.bytes();
  const bool must_wait = content.has_unapplied_entries || 2 * bytes > room_bytes_;
  if (must_wait || ShareOf(content.use, segment) > max_share) {
    // It counts as full until its next estimate.
    if (must_wait) content.use.entry_bytes = segment.file_bytes;
    SetUse(segment.number, std::move(content.use));
    return status;
  }
  if (segment.is_open) status = mover_.Close();
  if (status.ok()) status = mover_.Move(content);
  if (!status.ok()) return status;
  room_bytes_ -= bytes;
  Add(statistics_->segment_moved_bytes, bytes);
  retired_[segment.number] = {instances_->segments.Retire(), segment.file_bytes, !content.owner_rows.empty()};
  std::lock_guard<std::mutex> lock(mutex_);
  uses_.erase(segment.number);
  return status;
}

Status SegmentCollector::Flush() {
  uint64_t waiting_bytes = 0, replayed_bytes = 0;
  bool replays_retired = false;
  for (const auto& [number, retired] : retired_) {
    if (retired.awaits_flush) waiting_bytes += retired.bytes;
  }
  for (const SegmentHandle& segment : instances_->segments.All()) {
    if (!log_->MayReplay(*segment) || segment->number == log_->last_segment()) continue;
    replayed_bytes += segment->end;
    replays_retired |= retired_.contains(segment->number);
  }
  const uint64_t unit = BatchUnit();
  // References fill a memtable slowly, but the Raft logs are compacted only after a flush.
  const bool is_due = is_quiet() ? waiting_bytes > 0 || logged_since_flush_ >= kLoggedBeforeQuietFlush * segment_bytes_
                                 : waiting_bytes >= std::min(kRetiredBeforeFlush * unit, room_bytes_ / 8 + 1) ||
                                       logged_since_flush_ >= kLoggedBeforeFlush * unit;
  if (is_due) {
    const Status status = flush_data_();
    if (!status.ok()) return status;
    logged_since_flush_ = 0;
    for (auto& each : retired_) each.second.awaits_flush = false;
  }
  return replays_retired || replayed_bytes >= kMaxReplayed * segment_bytes_ ? log_->Flush() : Status::OK();
}

Status SegmentCollector::RemoveRetired(bool has_large_records) {
  Segments& segments = instances_->segments;
  std::vector<uint32_t> numbers;
  for (const auto& [number, retired] : retired_) {
    if (retired.awaits_flush || log_->MayReplay(*segments.Find(number))) continue;
    if (!segments.IsPinned(number, retired.retirement)) numbers.push_back(number);
  }
  if (numbers.empty()) return Status::OK();
  std::lock_guard<std::mutex> changes(*changes_);
  rocksdb::WriteBatch rows;
  Status status;
  for (const uint32_t number : numbers) {
    if (status.ok()) status = DeleteSegmentRows(*instances_, number, &rows);
  }
  if (status.ok()) status = log_->WriteSynced(rows);
  for (const uint32_t number : numbers) {
    // Large records are written faster over cached pages. Small ones would dirty large pages as a whole (perf-reports/log.md).
    if (!has_large_records) segments.Find(number)->file->InvalidateCache(0, 0).PermitUncheckedError();
    if (status.ok()) status = segments.Remove(number);
    retired_.erase(number);
  }
  return status;
}

}  // namespace basalt
