// Writes log batches to the Raft log and syncs them. A log batch holds the log writes of one turn, and its number is
// its ticket. The log thread repeats one cycle: take all waiting log batches, write them as one, sync once, report the
// last ticket.
//
//   submitted    1      2 3 4              5 6
//   log thread   [ write 1, sync ][ write 2 to 4, sync ][ write 5 and 6, sync ]
//   reported                      1                     4                     6
//
// Log batches that arrive during a sync share the next one. A report of ticket 4 also covers tickets 2 and 3.
//
// After the first failure nothing more is written, synced or reported.
//
// Syncs in place: SubmitInPlace runs the same steps on the calling thread. This saves two thread wake-ups for a caller
// that would only wait. It works only when all earlier log batches are reported and the log thread is not writing.
//
// Compactions: the truncation record is written at once. The log thread deletes the compacted entries later, a few at a
// time, beside log batches or when it is idle. Entries that a crash leaves behind are found when the engine opens. Each
// entry gets its own delete, never a range tombstone: before RocksDB 8.5, an iterator over range tombstones can swallow
// a read error, and the log would seem shorter than it is.
//
// Threads: one thread submits, in the engine the JavaScript thread. Start, AddStale and Stop belong to the engine's
// owner.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <span>
#include <thread>
#include <vector>

#include "instances/write-ahead-log.h"
#include "log/group-table.h"
#include "log/log-work.h"
#include "reports/events.h"
#include "reports/statistics.h"

namespace basalt {

class LogThread {
 public:
  LogThread(const Instances* instances, WriteAheadLog* log, GroupTable* groups, EventQueue* events,
            Statistics* statistics, bool sync);
  ~LogThread() { Stop(false); }
  LogThread(const LogThread&) = delete;
  LogThread& operator=(const LogThread&) = delete;

  void Start();
  /** Registers entries that an earlier process compacted but did not delete. Must be called before Start. */
  void AddStale(uint32_t group, uint64_t first, uint64_t last) { trims_.push_back(Trim{group, first, last}); }
  /** Whether all compacted entries of the group are deleted. Waits for a running write. */
  bool IsTrimmed(uint32_t group);
  /** Checks the log batch against the logs, queues it and returns its ticket. */
  uint64_t Submit(LogWork work);
  /**
   * Writes and syncs the log batch on the calling thread. If this returns true, it is synced and its ticket is not
   * reported. Otherwise it was queued as by Submit, or the engine has failed.
   */
  bool SubmitInPlace(LogWork work);
  /** Stops the thread. With `drain`, it first syncs all queued log batches. */
  void Stop(bool drain);

 private:
  void Run();
  /**
   * Waits for work, then takes log batches from the front of the queue, up to a size that keeps the write short. Takes
   * none if only compacted entries are left to delete. Returns false when the thread must end.
   */
  bool TakeBatches(std::vector<LogWork>* taken);
  /** Writes the log batches as one, with up to `max_trimmed` deletes of compacted entries. */
  bool WriteAndSync(std::span<LogWork> batches, uint64_t max_trimmed);
  void AddChange(LogChange& change, WriteAheadLog::Write* write);
  void AddDelete(uint32_t group, uint64_t index, rocksdb::WriteBatch* rows);
  void AddTrims(uint64_t left, rocksdb::WriteBatch* rows);

  const Instances* const instances_;
  WriteAheadLog* const log_;
  GroupTable* const groups_;
  EventQueue* const events_;
  Statistics* const statistics_;
  const bool sync_;

  std::mutex mutex_;
  std::condition_variable wake_;
  std::vector<LogWork> queue_;
  uint64_t last_ticket_ = 0;
  /** The last ticket that is synced. */
  uint64_t synced_ticket_ = 0;
  bool stopping_ = false;
  bool drain_ = false;

  /**
   * Compacted entries [first, last] that still have rows. After Start only the log thread changes them, with `writing_`
   * locked. Syncs in place never add any.
   */
  struct Trim {
    uint32_t group;
    uint64_t first;
    uint64_t last;
  };
  std::deque<Trim> trims_;

  /** Held by the thread that writes: the log thread, or a caller of SubmitInPlace. Always taken before `mutex_`. */
  std::mutex writing_;
  std::thread thread_;
};

}  // namespace basalt
