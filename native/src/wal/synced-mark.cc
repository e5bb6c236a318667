#include "wal/synced-mark.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "base/bytes.h"
#include "base/crc32c.h"

namespace basalt {
namespace {

/** The file's content: format u8 ‖ sequence u64 ‖ CRC32C u32 over both. */
constexpr char kFormat = 1;
constexpr size_t kCheckedBytes = 9;
constexpr size_t kFileBytes = kCheckedBytes + 4;

Outcome NotWritable(const std::string& path, int error) {
  return Outcome("DIR_NOT_WRITABLE", "The file " + path + " cannot be written (" + std::strerror(error) +
                                         "). Nothing was started; correct its permissions or free some space.");
}

/** Returns 0 if the file is new, short or damaged. */
uint64_t ReadMark(int file) {
  char bytes[kFileBytes];
  if (pread(file, bytes, kFileBytes, 0) != static_cast<ssize_t>(kFileBytes)) return 0;
  if (bytes[0] != kFormat || GetU32(bytes + kCheckedBytes) != Crc32c(0, bytes, kCheckedBytes)) return 0;
  return GetU64(bytes + 1);
}

}  // namespace

uint64_t SyncedMark::Read(const std::string& path) {
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  const uint64_t synced = ReadMark(file);
  close(file);
  return synced;
}

Outcome SyncedMark::Check(const std::string& path, uint64_t synced, uint64_t sequence) {
  if (sequence >= synced) return Outcome();
  return Outcome("STORAGE_CORRUPT", "The raft log in " + path.substr(0, path.rfind('/')) + " is damaged before its synced end (" +
                                        std::to_string(sequence) + " of " + std::to_string(synced) +
                                        " writes can be read): acknowledged writes are missing.");
}

Outcome SyncedMark::Open(const std::string& path, uint64_t sequence) {
  Close();
  path_ = path;
  file_ = open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0666);
  if (file_ < 0) return NotWritable(path_, errno);
  const uint64_t synced = ReadMark(file_);
  Outcome outcome = Check(path, synced, sequence);
  if (!outcome.ok()) return outcome;
  sequence_ = synced;
  // Write the mark even if it is unchanged. A file that is not writable should fail the start, not a running node.
  return Write(synced) ? Outcome() : NotWritable(path_, errno);
}

Outcome SyncedMark::Raise(uint64_t sequence) {
  std::lock_guard<std::mutex> lock(mutex_);
  if (sequence <= sequence_) return Outcome();
  sequence_ = sequence;
  if (Write(sequence)) return Outcome();
  return Outcome("STORAGE_FAILED",
                 "The file " + path_ + " cannot be written (" + std::strerror(errno) + "); the node must stop.");
}

bool SyncedMark::Write(uint64_t sequence) {
  char bytes[kFileBytes];
  bytes[0] = kFormat;
  PutU64(bytes + 1, sequence);
  PutU32(bytes + kCheckedBytes, Crc32c(0, bytes, kCheckedBytes));
  return pwrite(file_, bytes, kFileBytes, 0) == static_cast<ssize_t>(kFileBytes);
}

void SyncedMark::Close() {
  if (file_ >= 0) close(file_);
  file_ = -1;
}

}  // namespace basalt
