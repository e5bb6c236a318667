// Frees the space of segments, on a thread of its own. Each round has these steps:
//
// 1. Estimate the use of a few segments, by turns.
// 2. Empty the segments with the least use, while there is too much garbage. They are then retired.
// 3. Flush the data and the log instance, so that no start needs a retired segment.
// 4. Remove the retired segments that no read has pinned. The log writes into their files again.
//
// Garbage is traded against writes. Under load, there may be two bytes of it for five live ones. With even overwrites, the
// emptiest segment is then half live, so a value is copied once on average. A quiet node collects more thoroughly.
//
// Start and Stop belong to the engine's owner. ValueBytes is safe on every thread.
#pragma once

#include <condition_variable>
#include <functional>
#include <thread>

#include "reports/events.h"
#include "reports/statistics.h"
#include "values/segment-mover.h"

namespace basalt {

class SegmentCollector {
 public:
  /** `changes` is held during checkpoints, and while a group is restored or removed. `flush_data` waits for the flush. */
  SegmentCollector(const EngineOptions& options, const Instances* instances, WriteAheadLog* log, const GroupTable* groups,
                   EventQueue* events, Statistics* statistics, std::mutex* changes, std::function<Status()> flush_data);
  ~SegmentCollector() { Stop(); }

  void Start();
  void Stop();
  /** The estimated size of the group's values in segments. */
  uint64_t ValueBytes(uint32_t group) const;

 private:
  struct Retired {
    uint64_t retirement;
    uint64_t bytes;
    bool awaits_flush;
  };

  void Run();
  Status Round(uint64_t logged_bytes);
  Status Estimate(size_t count);
  /** The segment that is most worth emptying, and the largest share of live bytes at which it still is. */
  std::pair<SegmentHandle, double> Choose() const;
  Status Empty(const Segment& segment, double max_share);
  Status Flush();
  Status RemoveRetired(bool has_large_records);
  void SetUse(uint32_t segment, SegmentUse use);
  uint64_t BatchUnit() const;
  bool is_quiet() const;

  const uint64_t segment_bytes_;
  const std::chrono::milliseconds tick_;
  const Instances* const instances_;
  WriteAheadLog* const log_;
  const GroupTable* const groups_;
  EventQueue* const events_;
  Statistics* const statistics_;
  std::mutex* const changes_;
  const std::function<Status()> flush_data_;
  SegmentMover mover_;
  std::mt19937_64 random_;

  std::map<uint32_t, Retired> retired_;
  uint32_t last_estimated_ = 0;
  /** The estimates that are left until all are newer than the last write. */
  size_t outdated_estimates_ = 0;
  uint64_t writes_seen_ = UINT64_MAX;
  int quiet_rounds_ = 0;
  uint64_t records_seen_ = 0;
  uint64_t flushes_seen_ = 0;
  uint64_t logged_since_flush_ = 0;
  /** Free disk space, less the memtables. A write that finds the disk full would end the node. */
  uint64_t room_bytes_ = 0;

  /** Guards changes of `uses_`, and other threads' reads of it. */
  mutable std::mutex mutex_;
  std::map<uint32_t, SegmentUse> uses_;
  std::condition_variable wake_;
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

}  // namespace basalt
