// Applies committed entries of all groups to the data instance. Several entries go into one atomic RocksDB write,
// together with the group's applied record and tallies, and without a write-ahead log.
//
// Entries come from memory if GroupTable still holds them, otherwise from raft_log (the replay after a start). Only
// entries that this node's own log has synced are applied. The first failure ends the thread.
//
// While there is work, the thread looks for more once a millisecond instead of being woken for each entry. A wake-up
// costs the JavaScript thread about 10 µs, and entries are cheaper to apply together. The thread sleeps only after it
// has found nothing for a while. Under load it also pauses between its writes. Replies to writes do not wait for
// applying. Long reads do, so they call Hurry.
//
// Submit and Hurry may be called from any thread. Start and Stop belong to the engine's owner.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <thread>
#include <vector>

#include "apply/apply-pacing.h"
#include "apply/deleted-ranges.h"
#include "apply/group-applier.h"
#include "instances/instances.h"
#include "log/group-table.h"
#include "log/log-store.h"
#include "reports/events.h"
#include "reports/statistics.h"
#include "tallies/tallies.h"

namespace basalt {

class ApplyThread {
 public:
  ApplyThread(const Instances* instances, const LogStore* log, GroupTable* groups, EventQueue* events,
              Statistics* statistics, DeletedRanges* deleted_ranges, Tallies* tallies);
  ~ApplyThread() { Stop(false); }
  ApplyThread(const ApplyThread&) = delete;
  ApplyThread& operator=(const ApplyThread&) = delete;

  void Start();
  /** Requests that the group's entries up to `last_index` are applied. Its log must have synced them. */
  void Submit(uint32_t group, uint64_t last_index);
  /** A client waits until entries are applied. The thread makes no pauses for a while. */
  void Hurry();
  /**
   * Waits until everything requested for the group is applied, then forgets the group, because its rows are about to be
   * replaced. Returns false if the thread has ended.
   */
  bool Release(uint32_t group);
  /** Stops the thread. With `drain`, it first applies everything requested. */
  void Stop(bool drain);

 private:
  void Run();
  /** Forgets the groups in `releases_` that have no work left. Called with `mutex_` locked. */
  void ForgetReleased(const std::map<uint32_t, uint64_t>& targets);
  /** Returns when there is work or the thread must stop. */
  void WaitForWork(std::unique_lock<std::mutex>* lock);
  /** Adds new requests to `targets`, and waits for one if it is empty. Returns false when the thread must end. */
  bool TakeTargets(std::map<uint32_t, uint64_t>* targets);
  GroupApplier* ApplierOf(uint32_t group);
  /** Applies some of the group's entries. Returns false on failure. */
  bool ApplySome(uint32_t group, GroupApplier* applier, uint64_t target);
  bool Fetch(uint32_t group, uint64_t index, uint64_t target, std::vector<HeldEntry>* entries);
  bool Write(uint32_t group, GroupApplier* applier);

  const Instances* const instances_;
  const LogStore* const log_;
  GroupTable* const groups_;
  EventQueue* const events_;
  Statistics* const statistics_;
  DeletedRanges* const deleted_ranges_;
  Tallies* const tallies_;

  std::mutex mutex_;
  std::condition_variable wake_;
  std::map<uint32_t, uint64_t> targets_;
  std::set<uint32_t> releases_;
  std::condition_variable released_;
  bool ended_ = false;
  bool stopping_ = false;
  bool drain_ = false;
  /** The thread sleeps and must be woken for new work. */
  bool asleep_ = false;
  std::chrono::steady_clock::time_point hurries_until_;

  std::map<uint32_t, std::unique_ptr<GroupApplier>> appliers_;
  rocksdb::WriteBatch batch_;
  ApplyPacing pacing_;
  std::thread thread_;
};

}  // namespace basalt
