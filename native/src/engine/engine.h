// One open data directory. The engine creates both RocksDB instances and the threads, connects them, and shuts them
// down in order.
//
// After a failure, submitted work is refused or ignored and Close writes nothing more. Reads still answer.
//
// Threads: one thread submits log batches and takes the events, in production the JavaScript thread. All other methods
// may be called from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "apply/apply-thread.h"
#include "apply/deleted-ranges.h"
#include "base/outcome.h"
#include "engine/checkpoints.h"
#include "engine/lagging-metadata.h"
#include "instances/directory.h"
#include "instances/engine-options.h"
#include "instances/instances.h"
#include "instances/node-metadata.h"
#include "instances/snapshots.h"
#include "log/group-table.h"
#include "log/log-space.h"
#include "log/log-store.h"
#include "log/log-thread.h"
#include "reads/loader-pool.h"
#include "reads/reader.h"
#include "reports/events.h"
#include "reports/statistics.h"
#include "space/reclaimer.h"
#include "transfer/exported-snapshots.h"
#include "transfer/group-changes.h"
#include "transfer/received-snapshots.h"
#include "transfer/snapshot-export.h"
#include "values/segment-collector.h"

namespace basalt {

class Engine {
 public:
  static Outcome Open(const EngineOptions& options, std::unique_ptr<Engine>* engine);
  ~Engine() { Shut(false); }
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  EventQueue& events() { return events_; }
  GroupTable& groups() { return groups_; }
  const Reader& reader() const { return reader_; }
  const LogStore& log_store() const { return log_store_; }
  const NodeMetadata& metadata() const { return metadata_; }
  LaggingMetadata& lagging_metadata() { return lagging_metadata_; }
  const Instances& instances() const { return instances_; }
  const Tallies& tallies() const { return tallies_; }
  const SegmentCollector& collector() const { return collector_; }
  Snapshots& snapshots() { return snapshots_; }

  uint64_t SubmitLog(LogWork work) { return log_thread_.Submit(std::move(work)); }
  bool SubmitLogInPlace(LogWork work) { return log_thread_.SubmitInPlace(std::move(work)); }
  void SubmitApply(uint32_t group, uint64_t last_index) { apply_thread_.Submit(group, last_index); }
  void HurryApply() { apply_thread_.Hurry(); }
  /** Runs `job` on a loader thread. Drops it if the engine closes first. */
  void SubmitLoad(std::function<void()> job);
  /** The same for a read that may take minutes. `load` identifies it for CancelWalk. */
  void SubmitWalk(uint64_t load, LoaderPool::Walk walk);
  void CancelWalk(uint64_t load) { loaders_.CancelWalk(load); }
  /** Requests an atomic flush of both data families. */
  void Flush();
  /** Flushes deletions and requests compactions that remove the deleted rows from the disk. */
  void ReclaimSpace();
  /** The same, but only where it pays, and seldom while much is written. Called every few seconds. */
  void ReclaimDeletions(uint64_t room_bytes);
  void SetPace(double rest_per_work) { instances_.rest_per_work = rest_per_work; }
  /** Reads rows of one moment on other threads, and calls `done` there, unless a read fails. Without a snapshot, they are the latest. */
  void LoadRows(uint32_t group, const std::vector<Slice>& keys, SnapshotHandle snapshot, Tier first_tier, uint32_t max_value_bytes,
                std::function<void(const Page&)> done);
  /** Reads entries from memory where they are held, and from the log otherwise. */
  Outcome ReadEntries(uint32_t group, uint64_t low, uint64_t high, size_t max_bytes, std::vector<HeldEntry>* to) const;

  /** Makes a checkpoint and waits for it. Called on a loader thread, one at a time. See engine/checkpoints.h. */
  Outcome Checkpoint(const std::string& name, size_t kept);

  /**
   * Begins an export of the group's rows as they are now. The caller runs it as a walk. Codes: SNAPSHOT_FAILED,
   * STORAGE_FAILED.
   */
  Outcome BeginExport(uint32_t group, uint64_t max_bytes_per_second, std::unique_ptr<SnapshotExport>* begun);
  ExportedSnapshots& exported_snapshots() { return exported_snapshots_; }
  ReceivedSnapshots& received_snapshots() { return received_snapshots_; }
  GroupChanges& group_changes() { return group_changes_; }

  /** Probes each file system of the directory, and returns the longest time. Called on a loader thread, one at a time. */
  Outcome Probe(uint64_t* micros) const;
  Figures Gather() const;

  /** Finishes submitted work, flushes the data and unlocks the directory. Blocks. A second call does nothing. */
  void Close() { Shut(true); }
  /** Stops at once, like a crash, when the JavaScript environment is torn down. */
  void Abandon() { Shut(false); }

 private:
  explicit Engine(const EngineOptions& options);
  Outcome CheckLogEnd();
  Outcome OpenInstances();
  Outcome OpenSnapshots();
  Outcome LoadGroups();
  Outcome LoadGroup(uint32_t group);
  void FinishData();
  Status FlushData(bool wait);
  void TryFlush();
  /** Reads which applied indexes have reached disk and reports them. Runs on a loader thread. */
  void TellPersisted();
  void DataFlushed();
  void Shut(bool finish);

  const EngineOptions options_;
  Directory directory_;
  EventQueue events_;
  Statistics statistics_;
  GroupTable groups_;
  Instances instances_;
  WriteAheadLog wal_;
  NodeMetadata metadata_;
  LaggingMetadata lagging_metadata_;
  LogStore log_store_;
  Snapshots snapshots_;
  Reader reader_;
  LogThread log_thread_;
  LogSpace log_space_;
  DeletedRanges deleted_ranges_;
  Reclaimer reclaimer_;
  Tallies tallies_;
  ApplyThread apply_thread_;
  LoaderPool loaders_;
  /** These never wait for the disk. So there is one for each core that the JavaScript thread leaves. */
  LoaderPool row_readers_;
  Checkpoints checkpoints_;
  ExportedSnapshots exported_snapshots_;
  ReceivedSnapshots received_snapshots_;
  GroupChanges group_changes_;
  SegmentCollector collector_;
  std::mutex telling_persisted_;
  std::atomic<bool> persisted_check_queued_{false};
  std::atomic<bool> flush_is_wanted_{false};
  bool shut_ = false;
};

}  // namespace basalt
