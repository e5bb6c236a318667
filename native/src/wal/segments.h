// The segment files in log/. They hold the entries of the Raft logs, and the large values that rows of the data refer to.
// src/storage/engine/README.md defines their format.
//
//   created or reused ──► open ──► closed ──► retired ──► spare, or deleted
//
// A segment is retired when no current row refers to it. A read may still have an older row, so it holds a SegmentPin from
// before it gets the row until it has the bytes.
//
// Safe on every thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "rocksdb/file_system.h"

namespace basalt {

using rocksdb::Status;

/** Where a byte lies: segment u32 ‖ offset u32. Segments count from 1, so 0 is no address. */
using Address = uint64_t;
inline Address AddressOf(uint32_t segment, uint64_t offset) { return uint64_t{segment} << 32 | offset; }
inline uint32_t SegmentOf(Address address) { return static_cast<uint32_t>(address >> 32); }
inline uint32_t OffsetOf(Address address) { return static_cast<uint32_t>(address); }

/** kValues holds the values that have outlived their segment of the log. */
enum class SegmentKind : uint8_t { kLog = 1, kValues = 2 };

struct Segment {
  uint32_t number = 0;
  SegmentKind kind = SegmentKind::kLog;
  std::string path;
  std::unique_ptr<rocksdb::FSRandomAccessFile> file;
  /** The end of the complete records. Zeros, a torn record or the content of an earlier use may follow. */
  std::atomic<uint64_t> end{0};
  std::atomic<uint64_t> file_bytes{0};
  std::atomic<bool> is_open{false};
};
using SegmentHandle = std::shared_ptr<Segment>;

bool IsSegmentPath(const std::string& path);

class Segments;

/** While this exists, no segment that is retired later is removed. */
class SegmentPin {
 public:
  explicit SegmentPin(Segments* segments);
  ~SegmentPin();
  SegmentPin(const SegmentPin&) = delete;
  SegmentPin& operator=(const SegmentPin&) = delete;

  /** The owner has taken a snapshot, which cannot refer to future segments. So a long read does not keep those. */
  void LimitToExisting();

 private:
  friend class Segments;
  Segments* const segments_;
  uint64_t retirements_ = 0;
  uint32_t last_segment_ = UINT32_MAX;
};

class Segments {
 public:
  /** Opens the files in `directory`. Their ends are 0 until the log is recovered. */
  Status Open(std::shared_ptr<rocksdb::FileSystem> files, const std::string& directory);
  rocksdb::FileSystem* files() const { return files_.get(); }
  const std::string& directory() const { return directory_; }

  /**
   * A random number that marks the records and references of this directory. Clients never see it, so no value can pass for
   * either. 0 while the directory has no segments.
   */
  std::atomic<uint64_t> secret{0};

  /** In the order of their numbers. */
  std::vector<SegmentHandle> All() const;
  SegmentHandle Find(uint32_t number) const;
  Status Read(Address address, size_t length, char* to) const;
  /** The size of all files, including the spare ones. */
  uint64_t FileBytes() const;

  /** Later segments get higher numbers than this one. */
  void Reserve(uint32_t number);
  /** Adds an open segment whose name is durable. Its file is a spare one if possible. */
  Status Create(SegmentKind kind, SegmentHandle* segment);
  /** Call this after the last row that referred to a segment has changed. Returns the argument for IsPinned. */
  uint64_t Retire();
  bool IsPinned(uint32_t number, uint64_t retirement) const;
  /**
   * Makes the file a spare one. It is deleted instead if a checkpoint shares it, or if an earlier process has written it. That one's
   * sync may have failed, and ext4 can lose all later writes to those pages.
   */
  Status Remove(uint32_t number);
  /** Deletes the spare files beyond this size. */
  Status LimitSpares(uint64_t bytes);

 private:
  friend class SegmentPin;
  Status Add(uint32_t number, SegmentKind kind, bool is_open, SegmentHandle* added);
  std::string PathOf(uint32_t number, SegmentKind kind) const;

  std::shared_ptr<rocksdb::FileSystem> files_;
  std::string directory_;
  std::unique_ptr<rocksdb::FSDirectory> names_;

  mutable std::mutex mutex_;
  std::map<uint32_t, SegmentHandle> segments_;
  std::vector<SegmentHandle> spares_;
  std::vector<const SegmentPin*> pins_;
  uint32_t last_number_ = 0;
  /** The highest number that Open has found. */
  uint32_t last_inherited_ = 0;
  uint64_t retirements_ = 0;
};

}  // namespace basalt
