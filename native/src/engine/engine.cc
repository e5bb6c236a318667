#include "engine/engine.h"

#include <algorithm>
#include <chrono>

#include "base/assertion.h"
#include "base/elapsed.h"
#include "engine/disk-probe.h"
#include "reports/engine-figures.h"
#include "formats/row-format.h"
#include "reads/row-load.h"
#include "rocksdb/options.h"

namespace basalt {

Engine::Engine(const EngineOptions& options)
    : options_(options),
      wal_(&instances_, options.segment_bytes),
      metadata_(&instances_, &wal_),
      lagging_metadata_(&metadata_, &events_),
      log_store_(&instances_),
      snapshots_(&instances_),
      reader_(&instances_, &events_, &statistics_),
      log_thread_(&instances_, &wal_, &groups_, &events_, &statistics_, options.sync),
      log_space_(&instances_, &groups_, &statistics_),
      deleted_ranges_(&instances_),
      reclaimer_(options, &instances_, &groups_, &deleted_ranges_, &events_, &statistics_, [this] { return FlushData(true); }),
      tallies_(&instances_, options),
      apply_thread_(&instances_, &log_store_, &groups_, &events_, &statistics_, &deleted_ranges_, &tallies_),
      checkpoints_(&instances_, &wal_, &groups_, [this] { return FlushData(true); }),
      exported_snapshots_(&instances_),
      received_snapshots_(&instances_, &statistics_),
      group_changes_(&instances_, &wal_, &log_store_, &groups_, &log_thread_, &apply_thread_, &tallies_, &events_,
                     [this] { return FlushData(true); }),
      collector_(options, &instances_, &wal_, &groups_, &events_, &statistics_, &group_changes_.mutex(),
                 [this] { return FlushData(true); }) {}

Outcome Engine::Open(const EngineOptions& options, std::unique_ptr<Engine>* engine) {
  std::unique_ptr<Engine> opened(new Engine(options));
  Outcome outcome = opened->directory_.Create(options.directory);
  if (outcome.ok()) outcome = opened->directory_.Lock();
  if (outcome.ok()) outcome = opened->CheckLogEnd();
  if (outcome.ok()) outcome = opened->OpenInstances();
  if (outcome.ok()) outcome = opened->group_changes_.Recover();
  if (outcome.ok()) outcome = opened->LoadGroups();
  if (outcome.ok()) outcome = opened->tallies_.Open(opened->groups_.groups());
  if (outcome.ok()) outcome = opened->OpenSnapshots();
  // Nothing could report this failure yet. For example, a compaction may start as soon as the data is open, and fail.
  if (outcome.ok() && opened->events_.failed()) outcome = opened->events_.failure();
  if (!outcome.ok()) return outcome;
  opened->loaders_.Start(options.loader_threads);
  opened->row_readers_.Start(std::max(2U, std::thread::hardware_concurrency()) - 1);
  opened->log_thread_.Start();
  opened->apply_thread_.Start();
  opened->collector_.Start();
  *engine = std::move(opened);
  return Outcome();
}

// RocksDB's recovery deletes its write-ahead log, also the records after a damaged one. So it runs only if it would lose nothing.
Outcome Engine::CheckLogEnd() {
  const std::string mark = directory_.log_path() + kSequenceMark;
  const uint64_t synced = SyncedMark::Read(mark);
  if (synced == 0) return Outcome();
  uint64_t sequence = 0;
  Outcome outcome = instances_.ReadLogEnd(options_, directory_.log_path(), &sequence);
  return outcome.ok() ? SyncedMark::Check(mark, synced, sequence) : outcome;
}

Outcome Engine::OpenInstances() {
  const auto on_error = [this](const Status& status, const std::string& what) {
    events_.Fail(Outcome(FailureCode(status), what + " No later write was acknowledged, and the node must stop."));
  };
  Outcome outcome = instances_.OpenLog(options_, directory_.log_path(), on_error);
  if (outcome.ok()) outcome = wal_.Open();
  bool is_new = false;
  if (outcome.ok()) outcome = metadata_.Check(directory_.path(), options_.node_id, &is_new);
  if (outcome.ok()) outcome = metadata_.LeaveCheckpoint(directory_.log_path());
  if (outcome.ok()) {
    outcome = instances_.OpenData(options_, directory_.data_path(), on_error, [this] { DataFlushed(); });
  }
  if (outcome.ok() && is_new) outcome = metadata_.Mark(directory_.path(), options_.node_id);
  return outcome.ok() ? metadata_.FollowLevel() : outcome;
}

Outcome Engine::OpenSnapshots() {
  std::map<uint32_t, uint64_t> applied;
  for (const uint32_t group : groups_.groups()) applied[group] = groups_.applied(group).index;
  received_snapshots_.Open(directory_.snapshots_path());
  received_snapshots_.DropOutdated(applied);
  return exported_snapshots_.Open(directory_.snapshots_path());
}

Outcome Engine::LoadGroups() {
  // This includes groups that exist only in the data, so that their owner notices the missing log.
  std::vector<uint32_t> groups;
  Outcome outcome = log_store_.Groups(&groups);
  for (size_t at = 0; outcome.ok() && at < groups.size(); at++) outcome = LoadGroup(groups[at]);
  return outcome;
}

Outcome Engine::LoadGroup(uint32_t group) {
  LogBounds bounds;
  Outcome outcome = log_store_.ReadBounds(group, &bounds);
  if (!outcome.ok()) return outcome;
  AppliedRecord applied;
  rocksdb::PinnableSlice value;
  const Status status =
      instances_.data()->Get(rocksdb::ReadOptions(), instances_.key_values, AppliedRowKey(group), &value);
  const bool damaged = status.ok() ? !DecodeAppliedRecord(value, &applied) : !status.IsNotFound();
  if (damaged || applied.index < bounds.truncated.index) {
    return Outcome("STORAGE_CORRUPT",
                   "The data of shard " + std::to_string(group) +
                       (damaged ? " has no readable applied record" : " ends before its raft log begins") + ".");
  }
  groups_.Add(group, bounds, applied);
  if (bounds.first_stale_index > 0) log_thread_.AddStale(group, bounds.first_stale_index, bounds.truncated.index);
  return Outcome();
}

void Engine::SubmitLoad(std::function<void()> job) {
  loaders_.Submit([this, job = std::move(job)] {
    const auto start = std::chrono::steady_clock::now();
    job();
    Add(statistics_.loads, 1);
    Add(statistics_.load_micros, MicrosSince(start));
  });
}

void Engine::LoadRows(uint32_t group, const std::vector<Slice>& keys, SnapshotHandle snapshot, Tier first_tier,
                      uint32_t max_value_bytes, std::function<void(const Page&)> done) {
  auto load = std::make_shared<RowLoad>(&instances_, &reader_, group, keys, std::move(snapshot), max_value_bytes);
  const auto read = [this, load, done = std::move(done)](Tier tier) {
    const auto start = std::chrono::steady_clock::now();
    const ReadResult result = load->Read(tier);
    if (result == ReadResult::kFound) done(load->rows());
    Add(statistics_.loads, result == ReadResult::kNotInMemory ? 0 : 1);
    Add(statistics_.load_micros, MicrosSince(start));
    return result;
  };
  const auto read_from_disk = [this, read] { loaders_.Submit([read] { read(Tier::kAnywhere); }); };
  if (first_tier == Tier::kAnywhere) return read_from_disk();
  row_readers_.Submit([read, read_from_disk] {
    if (read(Tier::kMemory) == ReadResult::kNotInMemory) read_from_disk();
  });
}

void Engine::SubmitWalk(uint64_t load, LoaderPool::Walk walk) {
  loaders_.SubmitWalk(load, [this, walk = std::move(walk)](const std::atomic<bool>& stop) {
    const auto start = std::chrono::steady_clock::now();
    const bool more = walk(stop);
    if (!more) Add(statistics_.loads, 1);
    Add(statistics_.load_micros, MicrosSince(start));
    return more;
  });
}

Outcome Engine::ReadEntries(uint32_t group, uint64_t low, uint64_t high, size_t max_bytes,
                            std::vector<HeldEntry>* to) const {
  size_t bytes = 0;
  for (uint64_t index = low; index < high && (index == low || bytes <= max_bytes);) {
    // Alternate between memory and the log, because the range of held entries changes meanwhile.
    std::vector<HeldEntry> part;
    groups_.TakeHeld(group, index, high - 1, max_bytes - bytes, &part);
    if (part.empty()) {
      const uint64_t end = groups_.FirstHeldBehind(group, index, high - 1);
      Outcome outcome = log_store_.ReadEntries(group, index, end, max_bytes - bytes, &part);
      if (!outcome.ok()) return outcome;
    }
    for (HeldEntry& entry : part) {
      if (index > low && bytes + entry.payload.size() > max_bytes) return Outcome();
      bytes += entry.payload.size();
      index++;
      to->push_back(std::move(entry));
    }
  }
  return Outcome();
}

Status Engine::FlushData(bool wait) {
  rocksdb::FlushOptions options;
  options.wait = wait;
  // A flush of only one family would persist rows without the applied index that belongs to them.
  return instances_.data()->Flush(options, {instances_.key_values, instances_.tombstones, instances_.local_rows});
}

void Engine::Flush() {
  loaders_.Submit([this] { TryFlush(); });
}

void Engine::ReclaimSpace() {
  reclaimer_.ReclaimAll();
  loaders_.Submit([this] {
    TryFlush();
    if (!events_.failed()) log_space_.Reclaim();
  });
}

void Engine::ReclaimDeletions(uint64_t room_bytes) {
  if (!reclaimer_.Tick(room_bytes)) return;
  loaders_.Submit([this] {
    if (!events_.failed()) log_space_.Reclaim();
  });
}

void Engine::TryFlush() {
  if (events_.failed()) return;
  flush_is_wanted_ = true;
  const Status status = FlushData(false);
  // RocksDB has stopped writes until a running flush ends. The end of that flush tries again.
  if (status.IsTryAgain()) return;
  flush_is_wanted_ = false;
  if (status.ok()) return TellPersisted();
  events_.Fail(Outcome(FailureCode(status),
                       "A flush of applied data failed (" + status.ToString() + "); the node must stop."));
}

void Engine::DataFlushed() {
  Add(statistics_.data_flushes, 1);
  if (persisted_check_queued_.exchange(true)) return;
  loaders_.Submit([this] {
    persisted_check_queued_ = false;
    TellPersisted();
    if (flush_is_wanted_.exchange(false)) TryFlush();
  });
}

void Engine::TellPersisted() {
  // Two loader threads could otherwise report a lower index after a higher one.
  std::lock_guard<std::mutex> lock(telling_persisted_);
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kPersistedTier;
  for (const uint32_t group : groups_.groups()) {
    rocksdb::PinnableSlice value;
    const Status status = instances_.data()->Get(options, instances_.key_values, AppliedRowKey(group), &value);
    if (status.IsNotFound()) continue;
    AppliedRecord record;
    if (!status.ok() || !DecodeAppliedRecord(value, &record)) {
      reader_.Failed(status.ok() ? Status::Corruption("applied record") : status);
      return;
    }
    if (groups_.Persisted(group, record.index)) events_.Persisted(group, record.index);
  }
}

Outcome Engine::Checkpoint(const std::string& name, size_t kept) {
  if (events_.failed()) return events_.failure();
  // A copy of a half-changed group could not be opened.
  std::lock_guard<std::mutex> lock(group_changes_.mutex());
  return checkpoints_.Make(directory_.path(), name, kept);
}

Outcome Engine::BeginExport(uint32_t group, uint64_t max_bytes_per_second, std::unique_ptr<SnapshotExport>* begun) {
  BASALT_ASSERT(!groups_.Changes(group), "a group is not exported while it is restored or removed");
  SnapshotDescription description;
  description.group = group;
  SnapshotHandle snapshot = snapshots_.Take();
  rocksdb::ReadOptions options;
  options.snapshot = snapshot.get();
  rocksdb::PinnableSlice value;
  const Status status = instances_.data()->Get(options, instances_.key_values, AppliedRowKey(group), &value);
  if (!status.IsNotFound() && !(status.ok() && DecodeAppliedRecord(value, &description.applied))) {
    reader_.Failed(status.ok() ? Status::Corruption("applied record") : status);
    return events_.failure();
  }
  const Outcome outcome = exported_snapshots_.Create(&description.id);
  if (!outcome.ok()) return outcome;
  const std::string directory = exported_snapshots_.DirectoryOf(description.id);
  const SnapshotExport::Limits limits{options_.snapshot_file_bytes, max_bytes_per_second};
  *begun = std::make_unique<SnapshotExport>(&instances_, &events_, &statistics_, std::move(snapshot),
                                            std::move(description), directory, limits);
  return outcome;
}

Outcome Engine::Probe(uint64_t* micros) const {
  const Outcome outcome = ProbeDisk(directory_.log_path(), &instances_.disk, micros);
  if (!outcome.ok() || instances_.keeps_values_in_log) return outcome;
  return ProbeDisk(directory_.data_path(), &instances_.disk, micros);
}

Figures Engine::Gather() const {
  Figures figures;
  AppendCounters(statistics_, &figures);
  figures.emplace_back("applyQueueEntries", static_cast<double>(groups_.held_entries()));
  figures.emplace_back("applyQueueBytes", static_cast<double>(groups_.held_bytes()));
  figures.emplace_back("pinnedSnapshots", static_cast<double>(snapshots_.count()));
  figures.emplace_back("oldestPinnedSnapshotSeconds", static_cast<double>(snapshots_.oldest_seconds()));
  AppendInstanceFigures(instances_, directory_.log_path(), &figures);
  return figures;
}

void Engine::Shut(bool finish) {
  if (shut_) return;
  shut_ = true;
  finish = finish && !events_.failed();
  lagging_metadata_.Finish();
  group_changes_.Stop();
  collector_.Stop();
  // The log thread stops first: applying depends on the log, never the reverse.
  log_thread_.Stop(finish);
  apply_thread_.Stop(finish);
  reclaimer_.Stop();
  row_readers_.Stop();
  loaders_.Stop();
  snapshots_.ReleaseAll();
  if (finish && !events_.failed() && instances_.data() != nullptr) FinishData();
  instances_.Close();
  directory_.Unlock();
}

void Engine::FinishData() {
  // Data that is ahead of its log is refused at the next start. If the log thread does not sync, the log must be synced
  // here before the data is flushed.
  Status status = options_.sync ? Status::OK() : wal_.WriteSynced(rocksdb::WriteBatch());
  if (status.ok()) status = FlushData(true);
  if (status.ok()) return;
  events_.Fail(Outcome(FailureCode(status), "The final flush of applied data failed (" + status.ToString() + ")."));
}

}  // namespace basalt
