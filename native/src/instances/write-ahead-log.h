// Makes the changes of the log instance durable. Every write of that instance goes through this class.
//
// One write becomes one record of a segment: the Raft entries, and then the changed rows. The row of an entry only refers to
// the record, so RocksDB never copies or compacts a payload. The rows enter RocksDB after the sync, together with the record's
// end. A start replays the records after the last end that RocksDB has flushed.
//
// Releases below cluster level 5 know no segments. While they may still open the directory, rows hold their entries and go
// through RocksDB's own write-ahead log.
//
// After a failure every write fails. Safe on every thread.
#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "instances/segment-rows.h"
#include "wal/segment-records.h"
#include "wal/synced-mark.h"

namespace basalt {

class WriteAheadLog {
 public:
  WriteAheadLog(const Instances* instances, uint64_t segment_bytes)
      : instances_(instances), writer_(&instances->segments, SegmentKind::kLog, segment_bytes) {}

  /** Recovers the open log instance. Changes no segment if it finds damage. */
  Outcome Open();
  /** From now on, only releases that know segments can open the directory. */
  Status BeginSegments();

  /** One atomic write. It excludes all others, so rows that its owner reads stay as they are. */
  class Write {
   public:
    explicit Write(WriteAheadLog* log);
    rocksdb::WriteBatch* rows() { return &log_->rows_; }
    /** `row` must stay valid until Commit. Returns its future address, or 0 without segments. */
    Address AddEntry(uint32_t group, uint64_t index, Slice row);
    /** Without `sync`, a power loss may damage the directory. */
    Status Commit(bool sync = true);
    uint64_t sync_micros() const { return sync_micros_; }

   private:
    Status CommitToSegment(bool sync);
    Status CommitToRocksDb(bool sync);

    WriteAheadLog* const log_;
    const std::lock_guard<std::mutex> lock_;
    std::vector<Slice> entries_;
    std::vector<uint32_t> groups_;
    Address next_ = 0;
    uint64_t sync_micros_ = 0;
  };
  /** Writes the rows, and syncs them with all earlier writes. */
  Status WriteSynced(const rocksdb::WriteBatch& rows);

  /** Flushes the log instance, so that no start replays the records so far. */
  Status Flush();
  bool MayReplay(const Segment& segment) const {
    return segment.kind == SegmentKind::kLog && segment.number >= first_replayed_;
  }
  uint32_t last_segment() const { return SegmentOf(end_); }
  /** Adds the segments to a checkpoint of the log instance. None may be collected meanwhile. */
  Status CopySegments(const std::string& to);

 private:
  Status Recover(uint64_t synced);
  /** Sets `end_` to where the replay begins: the first of the `ends` that a record follows, or else the last. */
  Status FindFlushedEnd(const std::vector<SegmentHandle>& files, const std::map<uint32_t, uint32_t>& ends);
  /** Makes the complete records after the synced mark durable, or else invisible. Their process was killed before it synced them, or its sync has failed. */
  Status Settle(const Segment& segment, Address synced);
  Status Replay(const Segment& segment);
  /** Puts the rows of a record into the log instance. */
  Status Insert(rocksdb::WriteBatch* rows, Address end);

  const Instances* const instances_;
  std::mutex mutex_;
  Status status_;
  SegmentWriter writer_;
  SyncedMark mark_;
  rocksdb::WriteBatch rows_;
  /** The entries of the open segment. */
  EntrySpans spans_;
  /** The end of the last record whose rows are in the log instance. */
  std::atomic<Address> end_{0};
  std::atomic<uint32_t> first_replayed_{0};
};

}  // namespace basalt
