// Tracks which changes of a directory tree would survive a power loss, and simulates that loss.
//
// Every change is made to the real files at once. The log remembers the changes that are not yet durable: bytes without
// a later sync of the file, and creates, renames, links and deletes without a later sync of the directory. A deleted or
// replaced file is kept aside until then.
//
// LosePower turns the real files into something that a disk could show after the loss. Example: the file "a" has 1,000
// synced bytes and 3,000 unsynced ones, and "b" was just renamed to "c".
//
// - Directory changes are undone from a random point on, in half of all cases completely. "c" may be called "b" again.
// - Unsynced bytes disappear, or a random prefix of them stays, possibly with its last sector garbled or zeroed. "a"
//   has 1,000 to 4,000 bytes.
// - In a file that is written at any offset, each unsynced sector has its old or its new bytes, and the file may not have grown.
//
// Files that existed before are considered durable. Only in the test build. Safe on every thread: one lock guards
// everything.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <random>
#include <string>
#include <vector>

namespace basalt {

/** The unsynced tail of one file. All names of the file and its open handles share it. */
struct FileDurability {
  uint64_t written_bytes = 0;
  uint64_t synced_bytes = 0;
  struct Overwrite {
    uint64_t offset;
    /** Zeros beyond the old end of the file. */
    std::string old_bytes;
    uint64_t old_file_bytes;
  };
  /** Since the last sync, oldest first. */
  std::vector<Overwrite> overwrites;
};
using FileDurabilityHandle = std::shared_ptr<FileDurability>;

class DurabilityLog {
 public:
  /** `aside` is a directory outside the tracked ones, on the same file system. The log creates and removes it. */
  DurabilityLog(std::string aside, uint64_t seed);
  ~DurabilityLog();

  /** Must precede the creation of a file at `path`. An existing file is kept aside. */
  FileDurabilityHandle Create(const std::string& path);
  /** Registers an existing file that will be appended to. */
  FileDurabilityHandle Reopen(const std::string& path, uint64_t bytes);
  void Append(const FileDurabilityHandle& file, uint64_t bytes);
  /** Must precede a write at an offset. */
  void Overwrite(const FileDurabilityHandle& file, FileDurability::Overwrite overwrite);
  void Truncate(const FileDurabilityHandle& file, uint64_t bytes);
  /** Returns the length that a sync starting now makes durable. The caller passes it to Synced after the sync. */
  uint64_t BeginSync(const FileDurabilityHandle& file);
  void Synced(const FileDurabilityHandle& file, uint64_t bytes);

  /** These three also make the change. They return false and set errno on failure. */
  bool Delete(const std::string& path);
  bool Rename(const std::string& source, const std::string& target);
  bool Link(const std::string& source, const std::string& target);

  /**
   * Returns the last change that a directory sync starting now makes durable. The caller passes it to DirectorySynced.
   */
  uint64_t BeginDirectorySync();
  void DirectorySynced(const std::string& directory, uint64_t changes);

  void LosePower();

 private:
  enum class Kind { kCreate, kDelete, kRename, kLink };
  struct Change {
    uint64_t number;
    Kind kind;
    std::string path;
    /** The old name of a renamed file. */
    std::string source;
    /** Where the file that was replaced or deleted at `path` is kept, if there was one. */
    std::string aside;
  };

  bool KeepAside(const std::string& path, std::string* aside);
  void MoveName(const std::string& source, const std::string& target);
  void Note(Kind kind, const std::string& path, const std::string& source, const std::string& aside);
  void Undo(const Change& change);
  void Tear(const std::string& path, const FileDurability& file);
  void Garble(const std::string& path, const FileDurability& file, uint64_t end);
  void LoseOverwrites(const std::string& path, const FileDurability& file);
  uint64_t Below(uint64_t bound);

  std::mutex mutex_;
  const std::string aside_;
  std::mt19937_64 random_;
  uint64_t last_aside_ = 0;
  uint64_t last_change_ = 0;
  std::map<std::string, FileDurabilityHandle> files_;
  /** Changes by directory, oldest first. */
  std::map<std::string, std::vector<Change>> changes_;
};

}  // namespace basalt
