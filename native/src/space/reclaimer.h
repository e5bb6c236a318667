// Frees the disk space of rows that were deleted or overwritten.
//
// RocksDB frees that space when it compacts, and it compacts when much is written. Deletions write little, and an idle
// node writes nothing. So the reclaimer estimates the dead bytes in the tables, and compacts when that pays. It also has old
// values compressed (space/value-inliner.h).
//
// Threads: the work runs on a thread of its own. One other thread makes all calls.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

#include "apply/deleted-ranges.h"
#include "instances/instances.h"
#include "log/group-table.h"
#include "reports/events.h"
#include "reports/statistics.h"
#include "space/value-inliner.h"

namespace basalt {

class Reclaimer {
 public:
  /** `flush` flushes all families of the data, and waits for it. */
  Reclaimer(const EngineOptions& options, const Instances* instances, GroupTable* groups, DeletedRanges* deleted_ranges,
            EventQueue* events, Statistics* statistics, std::function<Status()> flush)
      : segment_bytes_(options.segment_bytes),
        instances_(instances),
        groups_(groups),
        deleted_ranges_(deleted_ranges),
        events_(events),
        statistics_(statistics),
        flush_(std::move(flush)),
        inliner_(instances, statistics) {}

  /**
   * Called every few seconds, with the disk space that may still be filled. Returns false if it has put the work off, because
   * much is being written.
   */
  bool Tick(uint64_t room_bytes);
  /** Requests compactions of all tables, whatever they cost. Each call moves deletions down by one level. */
  void ReclaimAll() { Request(Work::kAll); }
  /** Waits for the running compaction. */
  void Stop();

 private:
  enum class Work : uint8_t { kNone, kRanges, kRowsUnderLoad, kRows, kAll };

  /** Whether the writes since the last tick allow values to be inlined. */
  bool IsCalm() const;
  void Request(Work work);
  void Run();
  /** Returns false if it should run again, even if nothing more is written. */
  bool ReclaimRows(Work work);
  void CompactRiddledRange();
  void InlineValues();
  void CheckRead(const Status& status);
  void ReclaimRanges();
  void CompactLoneLevel0();
  bool Flush();

  const uint64_t segment_bytes_;
  const Instances* const instances_;
  GroupTable* const groups_;
  DeletedRanges* const deleted_ranges_;
  EventQueue* const events_;
  const Statistics* const statistics_;
  const std::function<Status()> flush_;
  ValueInliner inliner_;

  /** Only Tick uses these. */
  int postponed_ticks_ = 0;
  /** As of the last estimate on a quiet node. */
  uint64_t sequence_at_estimate_ = 0;
  int ticks_since_estimate_ = 0;

  /** Only ReclaimRows uses this: the sequence number of the oldest snapshot at its last call. */
  uint64_t oldest_snapshot_ = 0;
  std::atomic<bool> is_unfinished_{false};
  /** As of the last tick. */
  std::atomic<bool> is_loaded_{false};
  std::atomic<bool> is_quiet_{false};
  std::atomic<uint64_t> logged_at_tick_{0};
  std::atomic<uint64_t> sequence_at_tick_{0};
  std::atomic<uint64_t> calm_bytes_{0};
  std::atomic<uint64_t> room_bytes_{0};
  /** The ticks in a row before which little was logged. */
  std::atomic<int> calm_ticks_{0};

  std::mutex mutex_;
  std::condition_variable wake_;
  Work requested_ = Work::kNone;
  /** The disk is short of space. */
  std::atomic<bool> is_urgent_{false};
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

}  // namespace basalt
