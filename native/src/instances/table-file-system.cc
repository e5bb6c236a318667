#include "instances/table-file-system.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "wal/segments.h"

namespace basalt {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

thread_local bool may_wait = true;
thread_local bool was_refused = false;

IOStatus Refusal() {
  was_refused = true;
  return IOStatus::Busy("the disk is needed");
}

int OpenForReads(const std::string& path) {
  // Without access times, a read is cheaper. Only a file's owner may ask for that.
  const int descriptor = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOATIME);
  return descriptor >= 0 ? descriptor : open(path.c_str(), O_RDONLY | O_CLOEXEC);
}

class TableFile : public rocksdb::FSRandomAccessFile {
 public:
  TableFile(std::string path, int descriptor) : path_(std::move(path)), descriptor_(descriptor) {}
  ~TableFile() override { close(descriptor_); }

  IOStatus Read(uint64_t offset, size_t length, const IOOptions&, Slice* result, char* to,
                IODebugContext*) const override {
    size_t done = 0;
    while (done < length) {
      const iovec part = {to + done, length - done};
      const off_t at = static_cast<off_t>(offset + done);
      const ssize_t bytes = preadv2(descriptor_, &part, 1, at, may_wait ? 0 : RWF_NOWAIT);
      if (bytes == 0 && !may_wait && !IsAtEnd(at)) {
        // Linux 5.9 and 5.10 may return 0 in place of EAGAIN. RocksDB would take the short read for a damaged table.
        *result = Slice(to, 0);
        return Refusal();
      }
      if (bytes == 0) break;
      if (bytes > 0) {
        done += static_cast<size_t>(bytes);
      } else if (errno != EINTR) {
        *result = Slice(to, 0);
        // Some file systems cannot read without waiting. Then every such read is left to another thread.
        if (!may_wait && (errno == EAGAIN || errno == EOPNOTSUPP)) {
          // Since Linux 5.9, EAGAIN has started the read already.
          posix_fadvise(descriptor_, at, static_cast<off_t>(length - done), POSIX_FADV_WILLNEED);
          return Refusal();
        }
        return IOStatus::IOError("While reading " + path_, std::strerror(errno));
      }
    }
    *result = Slice(to, done);
    return IOStatus::OK();
  }

  IOStatus Prefetch(uint64_t offset, size_t length, const IOOptions&, IODebugContext*) override {
    if (!may_wait) return IOStatus::OK();
    const int error = posix_fadvise(descriptor_, static_cast<off_t>(offset), static_cast<off_t>(length),
                                    POSIX_FADV_WILLNEED);
    return error == 0 ? IOStatus::OK() : IOStatus::IOError("While reading ahead in " + path_, std::strerror(error));
  }

  void Hint(AccessPattern pattern) override {
    const int advice = pattern == kRandom       ? POSIX_FADV_RANDOM
                       : pattern == kSequential ? POSIX_FADV_SEQUENTIAL
                                                : POSIX_FADV_NORMAL;
    if (pattern != kWillNeed && pattern != kWontNeed) posix_fadvise(descriptor_, 0, 0, advice);
  }

  IOStatus InvalidateCache(size_t offset, size_t length) override {
    posix_fadvise(descriptor_, static_cast<off_t>(offset), static_cast<off_t>(length), POSIX_FADV_DONTNEED);
    return IOStatus::OK();
  }

 private:
  bool IsAtEnd(off_t offset) const {
    struct stat facts;
    return fstat(descriptor_, &facts) == 0 && offset >= facts.st_size;
  }

  const std::string path_;
  const int descriptor_;
};

/** A table on a file system without a page cache. */
class UncachedTableFile : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  using Base = rocksdb::FSRandomAccessFileOwnerWrapper;
  using Base::Base;

  IOStatus Read(uint64_t offset, size_t length, const IOOptions& options, Slice* result, char* to,
                IODebugContext* debug) const override {
    if (may_wait) return Base::Read(offset, length, options, result, to, debug);
    *result = Slice(to, 0);
    return Refusal();
  }

  IOStatus Prefetch(uint64_t offset, size_t length, const IOOptions& options, IODebugContext* debug) override {
    return may_wait ? Base::Prefetch(offset, length, options, debug) : IOStatus::OK();
  }
};

}  // namespace

ReadWithoutWaiting::ReadWithoutWaiting() {
  may_wait = false;
  was_refused = false;
}
ReadWithoutWaiting::~ReadWithoutWaiting() { may_wait = true; }
bool ReadWithoutWaiting::refused() { return !may_wait && was_refused; }

IOStatus TableFileSystem::NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& options,
                                              std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                              IODebugContext* debug) {
  const bool has_rows = path.ends_with(".sst") || IsSegmentPath(path);
  const int descriptor = has_page_cache_ && has_rows ? OpenForReads(path) : -1;
  if (descriptor >= 0) {
    file->reset(new TableFile(path, descriptor));
    return IOStatus::OK();
  }
  // If the table cannot be opened, the target says why.
  const IOStatus status = FileSystemWrapper::NewRandomAccessFile(path, options, file, debug);
  if (status.ok()) file->reset(new UncachedTableFile(std::move(*file)));
  return status;
}

}  // namespace basalt
