// Keeps zeros on disk after the end of the newest write-ahead log, on a thread of its own.
//
//   | records of the log | zeros, already synced | next 256 KiB of zeros |
//   0                  bytes                    end
//                        └─ the next append overwrites these zeros
//
// A sync after an ordinary append must also commit the file's new size and blocks to the file system's journal. A sync
// after overwriting zeros has only the bytes to write and takes about half the time
// (perf-reports/log.md).
//
// Zeros cost a second write of every byte, which does not pay for large appends. So after one, the log goes without new
// zeros until its appends are small again.
//
// Zeros never overwrite records. An append first claims its range, and a claim waits if zeros are being written into
// that range. An append past the zeros extends the file as usual. If zeros cannot be written, the file simply continues
// without them: this costs speed, not safety.
//
// Safe on every thread.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "rocksdb/file_system.h"

namespace basalt {

class ZeroWriter {
 public:
  ZeroWriter();
  ~ZeroWriter();
  ZeroWriter(const ZeroWriter&) = delete;
  ZeroWriter& operator=(const ZeroWriter&) = delete;

  /** Starts to write zeros ahead of `path`, a new log, through `file`. The previous log gets no more zeros. */
  void Begin(const std::string& path, std::unique_ptr<rocksdb::FSRandomRWFile> file);
  /** Reserves the next `bytes` of the log. Must precede each append. */
  void Claim(const std::string& path, uint64_t bytes);
  /**
   * Stops writing zeros to `path` and stores the log's length without zeros in `bytes`. Returns true if zeros follow,
   * which the caller must truncate.
   */
  bool End(const std::string& path, uint64_t* bytes);
  /** The length without zeros of a log between Begin and End. Returns false for any other file. */
  bool BytesOf(const std::string& path, uint64_t* bytes) const;

 private:
  struct Log {
    std::unique_ptr<rocksdb::FSRandomRWFile> file;
    /** The log's length, including claimed ranges. */
    uint64_t bytes = 0;
    /** The end of the file. Everything from `bytes` to here is zero. */
    uint64_t end = 0;
  };

  void Run();
  bool WantsZeros() const;

  mutable std::mutex mutex_;
  std::condition_variable wake_;
  std::condition_variable written_;
  std::map<std::string, Log> logs_;
  /** The log that receives zeros ahead of its end, and the log that a write of zeros is in progress for. */
  Log* current_ = nullptr;
  Log* busy_ = nullptr;
  /** After a large append, this many small ones must follow before zeros are written again. */
  int small_appends_wanted_ = 0;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace basalt
