// The file system of the data instance and the segments. It can read without ever waiting for the disk.
//
// Rows that are neither in a memtable nor in the block cache are often still in the system's page cache. A read from there
// takes microseconds, so it needs no thread of its own. `preadv2` with RWF_NOWAIT does exactly this: it returns an error
// instead of waiting. The kernel then reads the block in the background, so the disk serves all refused reads at once.
//
//   ReadWithoutWaiting guard;
//   status = database->Get(…);     status.IsBusy(): the disk is needed, and nothing was read
//
// All other operations are those of the target. Safe on every thread.
#pragma once

#include <memory>
#include <string>

#include "rocksdb/file_system.h"

namespace basalt {

/** While this exists, its thread reads tables only from memory. */
class ReadWithoutWaiting {
 public:
  ReadWithoutWaiting();
  ~ReadWithoutWaiting();
  ReadWithoutWaiting(const ReadWithoutWaiting&) = delete;
  ReadWithoutWaiting& operator=(const ReadWithoutWaiting&) = delete;

  /** Whether a read under this thread's guard needed the disk and was refused. */
  static bool refused();
};

class TableFileSystem : public rocksdb::FileSystemWrapper {
 public:
  /** Without a page cache, every read that may not wait is refused. */
  TableFileSystem(const std::shared_ptr<rocksdb::FileSystem>& target, bool has_page_cache)
      : rocksdb::FileSystemWrapper(target), has_page_cache_(has_page_cache) {}

  const char* Name() const override { return "BasaltTableFileSystem"; }
  rocksdb::IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override;

 private:
  const bool has_page_cache_;
};

}  // namespace basalt
