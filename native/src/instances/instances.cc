#include "instances/instances.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "base/thread-urgency.h"
#include "formats/row-format.h"
#include "gaps/skipping-database.h"
#include "instances/counters.h"
#include "instances/file-trees.h"
#include "instances/info-log.h"
#include "instances/instance-options.h"
#include "instances/table-file-system.h"
#include "instances/table-samples.h"
#include "rocksdb/convenience.h"
#include "rocksdb/listener.h"

namespace basalt {
namespace {

class Listener : public rocksdb::EventListener {
 public:
  Listener(std::string name, Instances::ErrorCallback on_error, Instances::FlushCallback on_flush)
      : name_(std::move(name)), on_error_(std::move(on_error)), on_flush_(std::move(on_flush)) {}

  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, Status* status) override {
    // Close has cancelled a flush. The next start replays its rows.
    if (status->IsShutdownInProgress()) return;
    if (reason == rocksdb::BackgroundErrorReason::kCompaction && status->IsNoSpace()) {
      *status = Status::OK();
      return;
    }
    on_error_(*status, "The storage instance " + name_ + " failed: " + status->ToString() + ".");
  }

  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, Status, bool* auto_recovery) override {
    *auto_recovery = false;
  }

  // Before RocksDB 8.5, an iterator over range tombstones can swallow a read error. The listener therefore reports read
  // errors, too.
  bool ShouldBeNotifiedOnFileIO() override { return on_flush_ != nullptr; }
  void OnIOError(const rocksdb::IOErrorInfo& info) override {
    // A read that may not wait has left the disk to another thread.
    if (info.io_status.IsBusy()) return;
    // The job that wrote the table reports this, and its kind decides.
    if (info.io_status.IsNoSpace() && info.file_path.ends_with(".sst")) return;
    on_error_(info.io_status, "An operation on " + info.file_path + " failed: " + info.io_status.ToString() + ".");
  }

  // RocksDB makes these two calls on the background thread that does the work.
  void OnFlushBegin(rocksdb::DB*, const rocksdb::FlushJobInfo&) override { SetThreadUrgency(Urgency::kBackground); }
  void OnCompactionBegin(rocksdb::DB*, const rocksdb::CompactionJobInfo&) override {
    SetThreadUrgency(Urgency::kBackground);
  }

  void OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo&) override {
    if (on_flush_) on_flush_();
  }

 private:
  const std::string name_;
  const Instances::ErrorCallback on_error_;
  const Instances::FlushCallback on_flush_;
};

using Families = std::vector<rocksdb::ColumnFamilyDescriptor>;
using Handles = std::vector<ColumnFamilyHandle*>;

/** Later releases of RocksDB return the database as a unique_ptr. The last parameter prefers that overload. */
template <typename Database>
auto OpenDatabase(const rocksdb::DBOptions& options, const std::string& path, const Families& families,
                  Handles* handles, std::unique_ptr<Database>* database, int)
    -> decltype(Database::Open(options, path, families, handles, database)) {
  return Database::Open(options, path, families, handles, database);
}

template <typename Database>
Status OpenDatabase(const rocksdb::DBOptions& options, const std::string& path, const Families& families,
                    Handles* handles, std::unique_ptr<Database>* database, long) {
  Database* opened = nullptr;
  const Status status = Database::Open(options, path, families, handles, &opened);
  database->reset(opened);
  return status;
}

template <typename Database>
auto OpenReadOnly(const rocksdb::DBOptions& options, const std::string& path, const Families& families,
                  Handles* handles, std::unique_ptr<Database>* database, int)
    -> decltype(Database::OpenForReadOnly(options, path, families, handles, database)) {
  return Database::OpenForReadOnly(options, path, families, handles, database);
}

template <typename Database>
Status OpenReadOnly(const rocksdb::DBOptions& options, const std::string& path, const Families& families,
                    Handles* handles, std::unique_ptr<Database>* database, long) {
  Database* opened = nullptr;
  const Status status = Database::OpenForReadOnly(options, path, families, handles, &opened);
  database->reset(opened);
  return status;
}

Families LogFamilies(const std::shared_ptr<rocksdb::Cache>& cache) {
  const rocksdb::ColumnFamilyOptions small = SmallFamilyOptions(cache);
  return {{rocksdb::kDefaultColumnFamilyName, small},
          {"raft_log", RaftLogOptions(cache)},
          {"raft_state", small},
          {"snapshots", small},
          {"metadata", small}};
}

/** The name of a column family that exists on disk but is unknown to this program. Empty if there is none. */
std::string UnknownFamily(const rocksdb::DBOptions& options, const std::string& path, const Families& families) {
  std::vector<std::string> names;
  if (!rocksdb::DB::ListColumnFamilies(options, path, &names).ok()) return std::string();
  for (const std::string& name : names) {
    const auto is_named = [&name](const rocksdb::ColumnFamilyDescriptor& family) { return family.name == name; };
    if (std::none_of(families.begin(), families.end(), is_named)) return name;
  }
  return std::string();
}

Outcome OpenInstance(const rocksdb::DBOptions& options, const std::string& path,
                     const Families& families, Handles* handles, std::unique_ptr<rocksdb::DB>* database) {
  const Status status = OpenDatabase(options, path, families, handles, database, 0);
  if (status.ok()) return Outcome();
  const std::string unknown = status.IsInvalidArgument() ? UnknownFamily(options, path, families) : std::string();
  if (unknown.empty()) return OpenFailed(path, status);
  return Outcome("DIR_FORMAT", "The files in " + path +
                                   " have a later format: this program does not know column family " + unknown +
                                   ". Use the program that wrote them, or another directory.");
}

Status SettleRocksDbLog(rocksdb::Env* env, const std::string& path) {
  std::vector<std::string> names;
  Status status = env->GetChildren(path, &names);
  for (const std::string& name : names) {
    if (!name.ends_with(".log")) continue;
    uint64_t bytes = 0;
    if (status.ok()) status = env->GetFileSize(path + "/" + name, &bytes);
    if (status.ok()) status = WriteAgain(env->GetFileSystem().get(), path + "/" + name, 0, bytes);
  }
  return status;
}

void CloseInstance(std::unique_ptr<rocksdb::DB>* database, std::vector<ColumnFamilyHandle*>* handles) {
  if (!*database) return;
  rocksdb::CancelAllBackgroundWork(database->get(), true);
  for (ColumnFamilyHandle* handle : *handles) (*database)->DestroyColumnFamilyHandle(handle);
  handles->clear();
  (*database)->Close();
  database->reset();
}

std::shared_ptr<rocksdb::FileSystem> FilesOf(const EngineOptions& options) {
  return options.file_system ? options.file_system : rocksdb::FileSystem::Default();
}

bool AreOnOneFileSystem(const std::string& one, const std::string& other) {
  struct stat first {}, second {};
  return stat(one.c_str(), &first) == 0 && stat(other.c_str(), &second) == 0 && first.st_dev == second.st_dev;
}

}  // namespace

Outcome OpenFailed(const std::string& path, const Status& status) {
  // A file is missing if CURRENT or the manifest names a wrong one.
  if (status.IsCorruption() || status.IsPathNotFound()) {
    return Outcome("STORAGE_CORRUPT", "The files in " + path + " are damaged (" + status.ToString() + ").");
  }
  if (status.IsNoSpace()) {
    return Outcome("STORAGE_OPEN_FAILED", "The disk of " + path + " is full (" + status.ToString() +
                                              "). Nothing was started; free some space on it, or enlarge it.");
  }
  // ext4 may refuse to read blocks whose write has failed, once their pages have left the cache.
  const bool is_unreadable = status.ToString().find(std::strerror(EIO)) != std::string::npos;
  const char* advice = is_unreadable ? " If a write has failed before, unmount and mount the disk, or reboot." : "";
  return Outcome("STORAGE_OPEN_FAILED", "The files in " + path + " cannot be opened (" + status.ToString() +
                                            "). Nothing was started." + advice);
}

rocksdb::Env* Instances::EnvironmentOf(const EngineOptions& options) {
  rocksdb::Env* base = rocksdb::Env::Default();
  // Both instances share RocksDB's background threads. There is one thread for each job that both may run at once, so
  // the log never waits for a flush or compaction of the data. A quarter of max_background_jobs are flushes.
  base->SetBackgroundThreads(2, rocksdb::Env::HIGH);
  base->SetBackgroundThreads(4, rocksdb::Env::LOW);
  if (!environment_) environment_ = rocksdb::NewCompositeEnv(Watched(FilesOf(options), &disk));
  return environment_.get();
}

rocksdb::Env* Instances::DataEnvironmentOf(const EngineOptions& options) {
  if (!data_environment_) {
    // A simulated disk has no page cache.
    const bool has_page_cache = !options.file_system;
    const auto tables = std::make_shared<TableFileSystem>(FilesOf(options), has_page_cache);
    data_environment_ = rocksdb::NewCompositeEnv(Watched(tables, &disk));
  }
  return data_environment_.get();
}

Outcome Instances::ReadLogEnd(const EngineOptions& options, const std::string& path, uint64_t* sequence) {
  rocksdb::DBOptions instance = LogInstanceOptions(options);
  instance.env = EnvironmentOf(options);
  if (instance.env->FileExists(path + "/CURRENT").IsNotFound()) return Outcome();
  instance.create_if_missing = instance.create_missing_column_families = false;
  instance.info_log = std::make_shared<InfoLog>(path, &disk);
  Handles handles;
  std::unique_ptr<rocksdb::DB> database;
  const Status status = OpenReadOnly(instance, path, LogFamilies(BlockCache(options.cache_bytes)), &handles, &database, 0);
  if (status.ok()) *sequence = database->GetLatestSequenceNumber();
  CloseInstance(&database, &handles);
  // The manifest lacks a column family, so it has lost its end.
  if (status.IsInvalidArgument()) return OpenFailed(path, Status::Corruption(status.ToString()));
  return status.ok() ? Outcome() : OpenFailed(path, status);
}

Outcome Instances::OpenLog(const EngineOptions& options, const std::string& path, ErrorCallback on_error) {
  if (!cache_) cache_ = BlockCache(options.cache_bytes);
  rocksdb::DBOptions instance = LogInstanceOptions(options);
  instance.env = EnvironmentOf(options);
  instance.statistics = log_statistics_ = Counters();
  instance.listeners.push_back(std::make_shared<Listener>("log", std::move(on_error), nullptr));
  instance.info_log = std::make_shared<InfoLog>(path, &disk);
  instance.avoid_flush_during_recovery = options.is_disk_full;
  // RocksDB's recovery writes its manifest anew, and usually its write-ahead log, too. So it relies on no page of an earlier process.
  const Status settled = options.is_disk_full ? SettleRocksDbLog(instance.env, path) : Status::OK();
  if (!settled.ok()) return OpenFailed(path, settled);
  Outcome outcome = OpenInstance(instance, path, LogFamilies(cache_), &log_handles_, &log_);
  if (!outcome.ok()) return outcome;
  segment_rows = log_handles_[0];
  raft_log = log_handles_[1];
  raft_state = log_handles_[2];
  snapshots = log_handles_[3];
  metadata = log_handles_[4];
  const Status status = segments.Open(DataEnvironmentOf(options)->GetFileSystem(), path);
  return status.ok() ? Outcome() : OpenFailed(path, status);
}

Outcome Instances::OpenData(const EngineOptions& options, const std::string& path, ErrorCallback on_error,
                            FlushCallback on_data_flush) {
  rocksdb::DBOptions instance = DataInstanceOptions(options);
  instance.env = DataEnvironmentOf(options);
  instance.info_log = std::make_shared<InfoLog>(path, &disk);
  instance.statistics = data_statistics_ = Counters();
  instance.listeners.push_back(std::make_shared<Listener>("data", std::move(on_error), std::move(on_data_flush)));
  rocksdb::ColumnFamilyOptions local = SmallFamilyOptions(cache_);
  // A full memtable flushes every family, so this one must rarely be the first.
  local.write_buffer_size = options.write_buffer_bytes;
  local.table_properties_collector_factories = {SampleCollectors()};
  Outcome outcome = OpenInstance(instance, path,
                                 {{rocksdb::kDefaultColumnFamilyName, local},
                                  {"kv_data", KeyValueOptions(options, cache_)},
                                  {"tombstones", TombstoneOptions(cache_)}},
                                 &data_handles_, &data_);
  if (!outcome.ok()) return outcome;
  keeps_values_in_log = AreOnOneFileSystem(path, segments.directory());
  data_ = SkipGaps(std::move(data_), data_handles_, ReadWithoutWaiting::refused);
  local_rows = data_handles_[0];
  key_values = data_handles_[1];
  tombstones = data_handles_[2];
  return Outcome();
}

void Instances::Close() {
  CloseInstance(&data_, &data_handles_);
  CloseInstance(&log_, &log_handles_);
}

ColumnFamilyHandle* Instances::FamilyOfSpace(uint8_t space) const {
  return space < space::kTombstone ? key_values : tombstones;
}

}  // namespace basalt
