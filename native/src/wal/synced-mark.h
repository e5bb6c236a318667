// Remembers how much of the write-ahead log was synced, in a small file. The mark is an address in the segments, or in a
// directory without segments a sequence number of RocksDB. src/storage/engine/README.md defines the file.
//
// A recovery ends at the first damaged record. It cannot tell a tail torn by a power loss from damage to
// acknowledged writes. The mark can: a log that ends before it has lost acknowledged writes and is refused.
//
// The file is written after each sync but never synced itself. It therefore survives a crash of the process, and after
// a power loss it may be older than the log but never newer.
//
// Raise may be called from any thread. Open and Close may not run at the same time as any other call.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>

#include "base/outcome.h"

namespace basalt {

/** The names of the two marks in log/. */
constexpr char kAddressMark[] = "/synced-address";
constexpr char kSequenceMark[] = "/synced";

class SyncedMark {
 public:
  SyncedMark() = default;
  ~SyncedMark() { Close(); }
  SyncedMark(const SyncedMark&) = delete;
  SyncedMark& operator=(const SyncedMark&) = delete;

  /** 0 if the file is missing or damaged: it then proves nothing. */
  static uint64_t Read(const std::string& path);
  /** `sequence` is the end of the log. Codes: STORAGE_CORRUPT if `synced` is higher. */
  static Outcome Check(const std::string& path, uint64_t synced, uint64_t sequence);
  /** Checks the recovered log, and creates the file if necessary. Codes: STORAGE_CORRUPT, DIR_NOT_WRITABLE. */
  Outcome Open(const std::string& path, uint64_t sequence);
  /** Records that a sync has covered everything up to `sequence`. Codes: STORAGE_FAILED. */
  Outcome Raise(uint64_t sequence);
  void Close();

 private:
  /** Returns false and sets errno on failure. */
  bool Write(uint64_t sequence);

  std::mutex mutex_;
  int file_ = -1;
  std::string path_;
  uint64_t sequence_ = 0;
};

}  // namespace basalt
