// The positions that all threads must agree on, for each group. One short lock makes it safe on every thread. The log's
// invariants are asserted here, because all positions meet here.
//
//   truncated   persisted   applied   synced   last
//   ────┼───────────┼──────────┼─────────┼───────┼───►  index
//       └────────── rows in raft_log ────────────┤
//                              └ held in memory ─┘
//
// - Entries up to `truncated` are compacted. A compaction never passes `persisted`.
// - Entries up to `persisted` have reached disk in the data instance, entries up to `applied` only its memtables.
// - Only synced entries are applied.
// - Entries up to `last` were submitted. A cut may remove the newest of them, but none that was submitted for applying.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "formats/row-format.h"
#include "log/held-entries.h"
#include "log/log-work.h"

namespace basalt {

/** The bounds of a group's log, as on disk when the engine opens. */
struct LogBounds {
  Truncation truncated;
  uint64_t last_index = 0;
  uint64_t last_term = 0;
  /** The first compacted entry that still has a row, which the log thread must delete. 0 if there is none. */
  uint64_t first_stale_index = 0;
};

class GroupTable {
 public:
  /** Adds a group that was found on disk, or ends the change that has replaced it. */
  void Add(uint32_t group, const LogBounds& log, const AppliedRecord& applied);

  /**
   * Begins to replace the group by a snapshot that ends at entry `index`, or to remove it (kRemoval). Until Add or
   * Erase, nothing may be submitted for the group, and no persisted index is reported. Returns false, and changes
   * nothing, if entries up to `index` were already submitted for applying.
   */
  bool BeginChange(uint32_t group, uint64_t index);
  static constexpr uint64_t kRemoval = UINT64_MAX;
  bool Changes(uint32_t group) const;
  /** Whether all log batches that concern the group are synced. */
  bool IsSynced(uint32_t group) const;
  /** Ends the removal of a group. */
  void Erase(uint32_t group);

  std::vector<uint32_t> groups() const;
  LogBounds log_bounds(uint32_t group) const;

  /**
   * Checks a log batch against the logs as submitted so far, moves their ends, and fills in the entries that cuts and
   * compactions remove.
   */
  void Submit(LogWork* work);
  /** Records that the log batch is synced. */
  void Synced(const LogWork& work);

  /** Hands synced entries up to `last_index` to the apply thread. They can never be cut again. */
  void SubmitApply(uint32_t group, uint64_t last_index);

  AppliedRecord applied(uint32_t group) const;
  /** Records that the apply thread has written entries, and releases them. */
  void Applied(uint32_t group, const AppliedRecord& record);

  uint64_t persisted_index(uint32_t group) const;
  /** Returns true if this raised the index. */
  bool Persisted(uint32_t group, uint64_t index);

  /**
   * Appends the held entries from `index` to `last` that fit `max_bytes`, but at least one. Appends nothing if `index`
   * is not held.
   */
  void TakeHeld(uint32_t group, uint64_t index, uint64_t last, size_t max_bytes, std::vector<HeldEntry>* to) const;
  /** The first held index in (index, last], or last + 1. */
  uint64_t FirstHeldBehind(uint32_t group, uint64_t index, uint64_t last) const;

  size_t held_entries() const;
  size_t held_bytes() const;

 private:
  struct Group {
    LogBounds log;
    uint64_t synced_index = 0;
    /**
     * For each unsynced log batch, its submission number and the end of the log after it. A later cut lowers these
     * ends.
     */
    std::deque<std::pair<uint64_t, uint64_t>> unsynced_ends;
    /** The last index that was submitted for applying. */
    uint64_t apply_target = 0;
    AppliedRecord applied;
    uint64_t persisted_index = 0;
    HeldEntries held;
    /** The group is being replaced or removed. */
    bool changes = false;
  };

  void SubmitAppend(Group* group, const LogChange& change);
  void SubmitCut(Group* group, LogChange* change);
  void SubmitCompact(Group* group, LogChange* change);
  const Group* Find(uint32_t group) const;

  mutable std::mutex mutex_;
  std::map<uint32_t, Group> groups_;
  uint64_t last_submission_ = 0;
  size_t held_bytes_ = 0;
};

}  // namespace basalt
