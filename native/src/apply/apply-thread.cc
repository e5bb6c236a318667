#include "apply/apply-thread.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <string>

#include "base/assertion.h"
#include "base/thread-urgency.h"
#include "memtable/memtable.h"
#include "rocksdb/options.h"

namespace basalt {
namespace {

/**
 * Collected entries are written once they reach one of these limits. Larger writes spread their fixed cost better,
 * smaller ones delay readers less.
 */
constexpr size_t kMaxBatchBytes = size_t{4} << 20;
constexpr size_t kMaxBatchOperations = 32768;
/** A batch in fragments is written in one piece, however large. A larger buffer than this is freed afterwards. */
constexpr size_t kMaxKeptBytes = 4 * kMaxBatchBytes;

constexpr auto kLookInterval = std::chrono::milliseconds(1);
constexpr int kLooksBeforeSleep = 20;
constexpr auto kHurry = std::chrono::milliseconds(100);

Status Insert(const Instances& instances, rocksdb::WriteBatch* batch) {
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  const InsertHint hint(*batch);
  std::lock_guard<std::mutex> changing(instances.row_changes);
  return instances.data()->Write(options, batch);
}

}  // namespace

ApplyThread::ApplyThread(const Instances* instances, const LogStore* log, GroupTable* groups, EventQueue* events,
                         Statistics* statistics, DeletedRanges* deleted_ranges, Tallies* tallies)
    : instances_(instances),
      log_(log),
      groups_(groups),
      events_(events),
      statistics_(statistics),
      deleted_ranges_(deleted_ranges),
      tallies_(tallies) {}

void ApplyThread::Start() {
  thread_ = std::thread([this] {
    SetThreadUrgency(Urgency::kBackground);
    Run();
    std::lock_guard<std::mutex> lock(mutex_);
    ended_ = true;
    released_.notify_all();
  });
  pthread_setname_np(thread_.native_handle(), "basalt-apply");
}

void ApplyThread::Submit(uint32_t group, uint64_t last_index) {
  groups_->SubmitApply(group, last_index);
  bool asleep = false;
  {
    std::lock_guard<std::mutex> lock(mutex_);
    uint64_t& target = targets_[group];
    target = std::max(target, last_index);
    asleep = asleep_;
    asleep_ = false;
  }
  if (asleep) wake_.notify_one();
}

void ApplyThread::Hurry() {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    hurries_until_ = std::chrono::steady_clock::now() + kHurry;
  }
  wake_.notify_one();
}

bool ApplyThread::Release(uint32_t group) {
  std::unique_lock<std::mutex> lock(mutex_);
  releases_.insert(group);
  asleep_ = false;
  wake_.notify_one();
  released_.wait(lock, [this, group] { return ended_ || releases_.count(group) == 0; });
  return releases_.count(group) == 0;
}

void ApplyThread::ForgetReleased(const std::map<uint32_t, uint64_t>& targets) {
  for (auto each = releases_.begin(); each != releases_.end();) {
    if (targets.count(*each) > 0) {
      ++each;
      continue;
    }
    appliers_.erase(*each);
    each = releases_.erase(each);
    released_.notify_all();
  }
}

void ApplyThread::Stop(bool drain) {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    stopping_ = true;
    drain_ = drain;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void ApplyThread::WaitForWork(std::unique_lock<std::mutex>* lock) {
  const auto has_work = [this] { return stopping_ || !targets_.empty() || !releases_.empty(); };
  if (const auto pause = pacing_.NextPause(std::chrono::steady_clock::now()); pause.count() > 0) {
    wake_.wait_for(*lock, pause, [this] { return stopping_ || std::chrono::steady_clock::now() < hurries_until_; });
  }
  for (int look = 0; look < kLooksBeforeSleep && !has_work(); look++) {
    wake_.wait_for(*lock, kLookInterval, [this] { return stopping_; });
  }
  asleep_ = true;
  wake_.wait(*lock, has_work);
  asleep_ = false;
}

bool ApplyThread::TakeTargets(std::map<uint32_t, uint64_t>* targets) {
  std::unique_lock<std::mutex> lock(mutex_);
  do {
    if (targets->empty()) WaitForWork(&lock);
    if (stopping_ && !drain_) return false;
    for (const auto& each : targets_) {
      uint64_t& target = (*targets)[each.first];
      target = std::max(target, each.second);
    }
    targets_.clear();
    ForgetReleased(*targets);
  } while (targets->empty() && !stopping_);
  return !targets->empty();
}

GroupApplier* ApplyThread::ApplierOf(uint32_t group) {
  std::unique_ptr<GroupApplier>& applier = appliers_[group];
  if (!applier) applier = std::make_unique<GroupApplier>(group, groups_->applied(group));
  return applier.get();
}

void ApplyThread::Run() {
  std::map<uint32_t, uint64_t> targets;
  while (TakeTargets(&targets)) {
    for (auto each = targets.begin(); each != targets.end();) {
      GroupApplier* applier = ApplierOf(each->first);
      if (applier->next_index() > each->second) {
        each = targets.erase(each);
        continue;
      }
      if (events_->failed() || !ApplySome(each->first, applier, each->second)) return;
      ++each;
    }
  }
}

bool ApplyThread::Fetch(uint32_t group, uint64_t index, uint64_t target, std::vector<HeldEntry>* entries) {
  groups_->TakeHeld(group, index, target, kMaxBatchBytes, entries);
  if (!entries->empty()) return true;
  const uint64_t end = groups_->FirstHeldBehind(group, index, target);
  const Outcome outcome = log_->ReadEntries(group, index, end, kMaxBatchBytes, entries);
  Add(statistics_->replayed_entries, entries->size());
  if (!outcome.ok()) events_->Fail(outcome);
  return outcome.ok();
}

bool ApplyThread::ApplySome(uint32_t group, GroupApplier* applier, uint64_t target) {
  std::vector<HeldEntry> entries;
  if (!Fetch(group, applier->next_index(), target, &entries)) return false;
  for (HeldEntry& entry : entries) {
    const uint64_t index = entry.index;
    const char* damage = applier->Add(std::move(entry));
    if (damage) {
      events_->Fail(Outcome("CORRUPT_PAYLOAD", "Entry " + std::to_string(index) + " of shard " +
                                                   std::to_string(group) + " cannot be applied (" + damage +
                                                   "); nothing of it was applied."));
      return false;
    }
    const bool full = applier->collected_bytes() >= kMaxBatchBytes ||
                      applier->collected_operations() >= kMaxBatchOperations;
    if (full && !Write(group, applier)) return false;
  }
  return !applier->has_collected() || Write(group, applier);
}

bool ApplyThread::Write(uint32_t group, GroupApplier* applier) {
  const auto start = std::chrono::steady_clock::now();
  batch_.Clear();
  const size_t written = applier->Pack(*instances_, &batch_);
  const Status counted = tallies_->Prepare(group, applier->record().index, applier->packed(), &batch_);
  if (!counted.ok()) {
    events_->Fail(Outcome(FailureCode(counted), "A read of applied data failed (" + counted.ToString() + "); the node must stop."));
    return false;
  }
  const Status status = Insert(*instances_, &batch_);
  if (!status.ok()) {
    events_->Fail(Outcome(FailureCode(status), "A write of applied data failed (" + status.ToString() +
                                                "); no later entry was applied, and the node must stop."));
    return false;
  }
  const auto passed = std::chrono::steady_clock::now() - start;
  Add(statistics_->apply_micros,
      static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(passed).count()));
  Add(statistics_->apply_batches, 1);
  Add(statistics_->apply_entries, applier->collected_entries());
  Add(statistics_->apply_operations, applier->collected_operations());
  Add(statistics_->apply_written_operations, written);
  Add(statistics_->apply_bytes, applier->collected_bytes());
  pacing_.Applied(applier->collected_entries(), applier->collected_operations(), applier->collected_bytes());
  tallies_->Written(group);
  groups_->Applied(group, applier->record());
  std::vector<DeletedRange> ranges = applier->TakeDeletedRanges();
  if (!ranges.empty()) deleted_ranges_->Add(std::move(ranges));
  applier->Clear();
  if (batch_.GetDataSize() > kMaxKeptBytes) batch_ = rocksdb::WriteBatch();
  events_->Applied(group, groups_->applied(group).index);
  return true;
}

}  // namespace basalt
