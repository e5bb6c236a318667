// Changes of a whole group: a received snapshot replaces it, or it is removed.
//
// Such a change touches both instances. A record in the log instance makes them agree after a crash:
//
//   restore                                  after a crash
//   1. sync the record                       the group is unchanged; the record is dropped
//   2. ingest all files in one call          the data has the snapshot's applied entry: step 3 follows
//   3. change log and state, delete          done
//      the record, sync (one write)
//
//   removal: 1. sync the record   2. delete the rows   3. delete log, state and record      a restart repeats all of it
//
// While a group changes, nothing is submitted for it. A change first waits until earlier submissions are synced and
// applied. After a failed write, the engine has failed, as everywhere.
//
// Changes run on loader threads, one at a time. Recover belongs to the opening engine.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include "apply/apply-thread.h"
#include "base/outcome.h"
#include "formats/group-change.h"
#include "instances/instances.h"
#include "log/group-table.h"
#include "log/log-store.h"
#include "log/log-thread.h"
#include "reports/events.h"
#include "rocksdb/write_batch.h"
#include "transfer/received-snapshots.h"

namespace basalt {

class GroupChanges {
 public:
  using FlushData = std::function<Status()>;

  GroupChanges(const Instances* instances, WriteAheadLog* wal, const LogStore* log, GroupTable* groups,
               LogThread* log_thread, ApplyThread* apply_thread, Tallies* tallies, EventQueue* events, FlushData flush_data)
      : instances_(instances),
        wal_(wal),
        log_(log),
        groups_(groups),
        log_thread_(log_thread),
        apply_thread_(apply_thread),
        tallies_(tallies),
        events_(events),
        flush_data_(std::move(flush_data)) {}

  /** Completes or drops the changes that a crash has interrupted. Codes: STORAGE_CORRUPT, STORAGE_FAILED. */
  Outcome Recover();

  /**
   * Both need GroupTable::BeginChange first. They return false if the engine has failed or is closing. Then the change
   * may or may not have happened, and it must not be reported.
   */
  bool Restore(const ReceivedSnapshot& snapshot, const GroupChange& change);
  bool Remove(uint32_t group);

  /** Makes waiting changes give up. */
  void Stop() { stopping_ = true; }
  /** Held while a group changes. Checkpoints and the segment collector hold it, too. */
  std::mutex& mutex() { return mutex_; }

 private:
  bool WaitUntilQuiet(uint32_t group);
  Status WriteRecord(uint32_t group, const GroupChange& change) const;
  Status Ingest(const ReceivedSnapshot& snapshot) const;
  Status DeleteRows(uint32_t group) const;
  /** The last step of a restore. `log` describes the group's old log. */
  Status ReplaceLog(uint32_t group, const LogBounds& log, const GroupChange& change) const;
  Status DeleteLog(uint32_t group) const;
  /** Deletes entries [first, last] in small writes. */
  Status DeleteEntries(uint32_t group, uint64_t first, uint64_t last) const;
  Outcome RecoverOne(uint32_t group, const GroupChange& change);
  bool Check(const Status& status, const char* what);

  const Instances* const instances_;
  WriteAheadLog* const wal_;
  const LogStore* const log_;
  GroupTable* const groups_;
  LogThread* const log_thread_;
  ApplyThread* const apply_thread_;
  Tallies* const tallies_;
  EventQueue* const events_;
  const FlushData flush_data_;
  std::atomic<bool> stopping_{false};
  std::mutex mutex_;
};

}  // namespace basalt
