#include "search/text/checked-pages.h"

#include <sqlite3.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cstring>
#include <mutex>

#include "base/crc32c.h"

namespace basalt::search {
namespace {

constexpr int kContentBytes = kPageBytes - kPageChecksumBytes;
/** Shorter reads are those of the file's header, which SQLite reads again with the first page. */
constexpr int kLeastPageBytes = 512;

// These are set once. All main files of the VFS "unix-excl" have the same methods, and so have all logs.
sqlite3_vfs* plain_vfs;
sqlite3_io_methods plain_methods;
sqlite3_io_methods checked_methods;
sqlite3_io_methods plain_log_methods;
sqlite3_io_methods log_methods;
/** SQLite reads by `ReadAt`. */
bool has_own_reads = false;

thread_local bool avoids_disk = false;
thread_local uint64_t bytes_read_avoiding_disk = 0;

ssize_t ReadAt(int descriptor, void* bytes, size_t count, off64_t offset) {
  const iovec part{bytes, count};
  return avoids_disk ? preadv64v2(descriptor, &part, 1, offset, RWF_NOWAIT) : pread64(descriptor, bytes, count, offset);
}

template <auto kRead>
int ReadOrGiveUp(sqlite3_file* file, void* bytes, int count, sqlite3_int64 offset) {
  if (!avoids_disk) return kRead(file, bytes, count, offset);
  bytes_read_avoiding_disk += count;
  return has_own_reads && kRead(file, bytes, count, offset) == SQLITE_OK ? SQLITE_OK : SQLITE_INTERRUPT;
}

int ReadLog(sqlite3_file* file, void* bytes, int count, sqlite3_int64 offset) { return plain_log_methods.xRead(file, bytes, count, offset); }

uint32_t PageChecksum(const void* page, sqlite3_int64 offset) {
  return Crc32c(offset / kPageBytes + 1, static_cast<const char*>(page), kContentBytes);
}

int ReadPage(sqlite3_file* file, void* page, int bytes, sqlite3_int64 offset) {
  const int status = plain_methods.xRead(file, page, bytes, offset);
  if (bytes < kLeastPageBytes) return status;
  if (status == SQLITE_IOERR_SHORT_READ) return offset == 0 ? status : SQLITE_IOERR_DATA;
  if (status != SQLITE_OK) return status;
  if (bytes != kPageBytes) return SQLITE_IOERR_DATA;
  const uint32_t checksum = PageChecksum(page, offset);
  return memcmp(static_cast<char*>(page) + kContentBytes, &checksum, sizeof checksum) == 0 ? SQLITE_OK : SQLITE_IOERR_DATA;
}

int WritePage(sqlite3_file* file, const void* page, int bytes, sqlite3_int64 offset) {
  if (bytes != kPageBytes) return SQLITE_IOERR_DATA;
  char copy[kPageBytes];
  const uint32_t checksum = PageChecksum(page, offset);
  memcpy(copy, page, kContentBytes);
  memcpy(copy + kContentBytes, &checksum, sizeof checksum);
  return plain_methods.xWrite(file, copy, bytes, offset);
}

int OpenChecked(sqlite3_vfs*, const char* name, sqlite3_file* file, int flags, int* opened_flags) {
  const int status = plain_vfs->xOpen(plain_vfs, name, file, flags, opened_flags);
  if (status == SQLITE_OK && (flags & SQLITE_OPEN_WAL) != 0) {
    static std::once_flag once;
    std::call_once(once, [&] {
      log_methods = plain_log_methods = *file->pMethods;
      log_methods.xRead = ReadOrGiveUp<ReadLog>;
    });
    file->pMethods = &log_methods;
  }
  if (status != SQLITE_OK || (flags & SQLITE_OPEN_MAIN_DB) == 0) return status;
  static std::once_flag once;
  std::call_once(once, [&] {
    plain_methods = *file->pMethods;
    checked_methods = plain_methods;
    checked_methods.xRead = ReadOrGiveUp<ReadPage>;
    checked_methods.xWrite = WritePage;
    // Version 3 adds mapped pages, which would not be checked.
    checked_methods.iVersion = 2;
  });
  file->pMethods = &checked_methods;
  return SQLITE_OK;
}

}  // namespace

const char* CheckedPagesVfs() {
  static sqlite3_vfs vfs;
  static std::once_flag once;
  std::call_once(once, [] {
    // Only this process uses the files. With unix-excl, its connections lock each other without system calls.
    plain_vfs = sqlite3_vfs_find("unix-excl");
    for (const char* name : {"pread", "pread64"}) {
      if (plain_vfs->xGetSystemCall(plain_vfs, name) == nullptr) continue;
      has_own_reads = plain_vfs->xSetSystemCall(plain_vfs, name, reinterpret_cast<sqlite3_syscall_ptr>(ReadAt)) == SQLITE_OK;
    }
    vfs = *plain_vfs;
    vfs.zName = "checked-pages";
    vfs.xOpen = OpenChecked;
    sqlite3_vfs_register(&vfs, 0);
  });
  return vfs.zName;
}

void AvoidDisk(bool is_on) { avoids_disk = is_on; }

uint64_t BytesReadAvoidingDisk() { return bytes_read_avoiding_disk; }

}  // namespace basalt::search
