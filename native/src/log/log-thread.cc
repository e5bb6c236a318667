#include "log/log-thread.h"

#include <pthread.h>

#include <chrono>
#include <iterator>

#include "base/assertion.h"
#include "base/elapsed.h"
#include "base/thread-urgency.h"
#include "formats/log-entry.h"
#include "rocksdb/options.h"

namespace basalt {
namespace {

constexpr size_t kMaxWriteBytes = size_t{8} << 20;
/** The most deletes of compacted entries that one write carries. They take about a millisecond. */
constexpr uint64_t kMaxTrimmedEntries = 2048;

/** Whether the work leaves no compacted entries behind, which only the log thread may delete. */
bool IsPlain(const LogWork& work) {
  for (const LogChange& change : work.changes) {
    if (change.kind == LogChange::kCompact) return false;
  }
  return true;
}

}  // namespace

LogThread::LogThread(const Instances* instances, WriteAheadLog* log, GroupTable* groups, EventQueue* events,
                     Statistics* statistics, bool sync)
    : instances_(instances), log_(log), groups_(groups), events_(events), statistics_(statistics), sync_(sync) {}

void LogThread::Start() {
  thread_ = std::thread([this] {
    SetThreadUrgency(Urgency::kUrgent);
    Run();
  });
  pthread_setname_np(thread_.native_handle(), "basalt-log");
}

bool LogThread::IsTrimmed(uint32_t group) {
  std::lock_guard<std::mutex> writing(writing_);
  for (const Trim& trim : trims_) {
    if (trim.group == group) return false;
  }
  return true;
}

uint64_t LogThread::Submit(LogWork work) {
  groups_->Submit(&work);
  uint64_t ticket = 0;
  bool was_empty = false;
  {
    std::lock_guard<std::mutex> lock(mutex_);
    was_empty = queue_.empty();
    ticket = work.ticket = ++last_ticket_;
    queue_.push_back(std::move(work));
    Set(statistics_->log_queue_batches, queue_.size());
  }
  if (was_empty) wake_.notify_one();
  return ticket;
}

bool LogThread::SubmitInPlace(LogWork work) {
  // Do not wait for the log thread, which may be deleting compacted entries for a while.
  std::unique_lock<std::mutex> writing(writing_, std::try_to_lock);
  if (writing.owns_lock() && IsPlain(work)) {
    std::lock_guard<std::mutex> lock(mutex_);
    if (synced_ticket_ == last_ticket_ && !stopping_) work.ticket = ++last_ticket_;
  }
  if (work.ticket == 0) {
    if (writing.owns_lock()) writing.unlock();
    Submit(std::move(work));
    return false;
  }
  groups_->Submit(&work);
  if (events_->failed() || !WriteAndSync({&work, 1}, 0)) return false;
  groups_->Synced(work);
  if (sync_) Add(statistics_->log_syncs_in_place, 1);
  std::lock_guard<std::mutex> lock(mutex_);
  synced_ticket_ = work.ticket;
  // The data instance may have failed meanwhile. After a failure nothing is reported, not even a synced log batch.
  return !events_->failed();
}

void LogThread::Stop(bool drain) {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    stopping_ = true;
    drain_ = drain;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

bool LogThread::TakeBatches(std::vector<LogWork>* taken) {
  taken->clear();
  std::unique_lock<std::mutex> lock(mutex_);
  wake_.wait(lock, [this] { return stopping_ || !queue_.empty() || !trims_.empty(); });
  if (stopping_ && (!drain_ || queue_.empty())) return false;
  size_t bytes = 0;
  size_t count = 0;
  while (count < queue_.size() && (count == 0 || bytes + queue_[count].bytes <= kMaxWriteBytes)) {
    bytes += queue_[count++].bytes;
  }
  if (count == queue_.size()) {
    taken->swap(queue_);
  } else {
    const auto end = queue_.begin() + static_cast<std::ptrdiff_t>(count);
    taken->assign(std::make_move_iterator(queue_.begin()), std::make_move_iterator(end));
    queue_.erase(queue_.begin(), end);
  }
  Set(statistics_->log_queue_batches, queue_.size());
  return true;
}

void LogThread::Run() {
  std::vector<LogWork> batches;
  while (TakeBatches(&batches)) {
    {
      std::lock_guard<std::mutex> writing(writing_);
      if (events_->failed() || !WriteAndSync(batches, kMaxTrimmedEntries)) return;
    }
    if (batches.empty()) continue;
    for (const LogWork& work : batches) groups_->Synced(work);
    // Both happen under one lock. SubmitInPlace therefore succeeds only after all earlier tickets were reported, and it
    // does not refuse once JavaScript has seen that report.
    std::lock_guard<std::mutex> lock(mutex_);
    synced_ticket_ = batches.back().ticket;
    events_->LogSynced(synced_ticket_);
  }
}

bool LogThread::WriteAndSync(std::span<LogWork> batches, uint64_t max_trimmed) {
  const auto start = std::chrono::steady_clock::now();
  WriteAheadLog::Write write(log_);
  for (LogWork& work : batches) {
    for (LogChange& change : work.changes) AddChange(change, &write);
    Add(statistics_->log_bytes, work.bytes);
  }
  AddTrims(max_trimmed, write.rows());
  const Status status = write.Commit(sync_);
  Add(statistics_->log_write_micros, MicrosSince(start) - write.sync_micros());
  if (sync_) statistics_->AddSync(write.sync_micros());
  Add(statistics_->log_batches, batches.size());
  Add(statistics_->log_writes, 1);
  if (status.ok()) return true;
  events_->Fail(Outcome(FailureCode(status), "A write to the raft log failed (" + status.ToString() +
                                              "); no later write was acknowledged, and the node must stop."));
  return false;
}

void LogThread::AddChange(LogChange& change, WriteAheadLog::Write* write) {
  rocksdb::WriteBatch* rows = write->rows();
  Status status;
  switch (change.kind) {
    case LogChange::kAppend: {
      SealLogEntry(change.group, change.index, change.term, change.entry_type, change.bytes, change.length);
      change.address = write->AddEntry(change.group, change.index, Slice(change.bytes, change.length));
      Add(statistics_->log_entries, 1);
      break;
    }
    case LogChange::kHardState:
      status = rows->Put(instances_->raft_state, StateKey(change.group, StateField::kHardState),
                          EncodeHardState(change.hard_state));
      break;
    case LogChange::kCutSuffix:
      for (uint64_t index = change.first_removed; index <= change.last_removed; index++) AddDelete(change.group, index, rows);
      break;
    case LogChange::kCompact:
      status = rows->Put(instances_->raft_state, StateKey(change.group, StateField::kTruncation),
                          EncodeTruncation(Truncation{change.index, change.term}));
      if (change.first_removed <= change.last_removed) {
        trims_.push_back(Trim{change.group, change.first_removed, change.last_removed});
      }
      break;
    case LogChange::kConfiguration:
      status = rows->Put(instances_->raft_state, StateKey(change.group, StateField::kConfiguration),
                          Slice(change.bytes, change.length));
      break;
  }
  BASALT_ASSERT(status.ok(), "a log change can be added to a write batch");
}

void LogThread::AddDelete(uint32_t group, uint64_t index, rocksdb::WriteBatch* rows) {
  char key[kLogKeyBytes];
  PutLogKey(key, group, index);
  const Status status = rows->Delete(instances_->raft_log, Slice(key, kLogKeyBytes));
  BASALT_ASSERT(status.ok(), "a delete can be added to a write batch");
}

void LogThread::AddTrims(uint64_t left, rocksdb::WriteBatch* rows) {
  while (!trims_.empty() && left > 0) {
    Trim& trim = trims_.front();
    for (; trim.first <= trim.last && left > 0; left--) AddDelete(trim.group, trim.first++, rows);
    if (trim.first > trim.last) trims_.pop_front();
  }
}

}  // namespace basalt
