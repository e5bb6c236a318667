// Pinned snapshots of the data, by id. A read keeps its snapshot until it ends, even if JavaScript has released the id
// meanwhile. All snapshots must be released before the data instance closes. Safe on every thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

#include "instances/instances.h"
#include "rocksdb/snapshot.h"

namespace basalt {

using SnapshotHandle = std::shared_ptr<const rocksdb::Snapshot>;

class Snapshots {
 public:
  explicit Snapshots(const Instances* instances) : instances_(instances) {}

  uint64_t Pin();
  /** Returns false if the id is unknown. */
  bool Release(uint64_t id);
  /** Returns nullptr for id 0, which means "no snapshot", and for unknown ids. */
  SnapshotHandle Find(uint64_t id) const;
  void ReleaseAll();
  size_t count() const;
  /** Age of the oldest pinned snapshot. RocksDB keeps every row version that is newer than it. */
  uint64_t oldest_seconds() const;

  /** Takes a snapshot without giving it an id. */
  SnapshotHandle Take() const;

 private:
  const Instances* instances_;
  mutable std::mutex mutex_;
  struct Pinned {
    SnapshotHandle snapshot;
    std::chrono::steady_clock::time_point since;
  };
  std::map<uint64_t, Pinned> pinned_;
  uint64_t last_id_ = 0;
};

}  // namespace basalt
