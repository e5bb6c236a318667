#include "transfer/snapshot-export.h"

#include <algorithm>
#include <thread>

#include "rocksdb/file_checksum.h"
#include "rocksdb/version.h"
#include "wal/references.h"

namespace basalt {
namespace {

/** The rows of one part. Other walks, such as counts, wait while it is written. */
constexpr uint64_t kPartBytes = uint64_t{4} << 20;
/** A part that gives way to clients takes longer. */
constexpr uint64_t kPacedPartBytes = uint64_t{1} << 20;
constexpr auto kPause = std::chrono::milliseconds(10);

std::string SpaceBegin(uint32_t group, uint8_t space) {
  std::string key = GroupPrefix(group);
  key.push_back(static_cast<char>(space));
  return key;
}

}  // namespace

std::string SnapshotFilePath(const std::string& directory, size_t file) {
  return directory + "/" + std::to_string(file) + ".sst";
}

SnapshotExport::SnapshotExport(const Instances* instances, EventQueue* events, Statistics* statistics,
                               SnapshotHandle snapshot, SnapshotDescription description, std::string directory,
                               Limits limits)
    : instances_(instances),
      events_(events),
      statistics_(statistics),
      snapshot_(std::move(snapshot)),
      description_(std::move(description)),
      directory_(std::move(directory)),
      limits_(limits),
      start_(std::chrono::steady_clock::now()),
      file_begin_(SpaceBegin(description_.group, space::kMeta)),
      next_key_(file_begin_) {}

ColumnFamilyHandle* SnapshotExport::family() const {
  return family_ == SnapshotFamily::kKeyValues ? instances_->key_values : instances_->tombstones;
}

std::string SnapshotExport::FamilyEnd() const {
  const int end = family_ == SnapshotFamily::kKeyValues ? space::kTombstone : space::kTombstone + 1;
  return SpaceBegin(description_.group, static_cast<uint8_t>(end));
}

bool SnapshotExport::IsAhead() const {
  if (limits_.bytes_per_second == 0) return false;
  const std::chrono::duration<double> passed = std::chrono::steady_clock::now() - start_;
  const double permitted = passed.count() * static_cast<double>(limits_.bytes_per_second);
  if (static_cast<double>(written_bytes_) <= permitted) return false;
  std::this_thread::sleep_for(kPause);
  return true;
}

bool SnapshotExport::Continue(const std::atomic<bool>& stop) {
  if (IsAhead()) return true;
  const uint64_t before = written_bytes_;
  const Status status = WritePart(stop);
  Add(statistics_->exported_bytes, written_bytes_ - before);
  if (status.ok() && snapshot_) return true;
  // The caller still holds this object until the answer is taken. RocksDB must not keep old rows for that long.
  snapshot_ = nullptr;
  writer_ = nullptr;
  if (!status.ok()) {
    const std::string name = "The snapshot of shard " + std::to_string(description_.group);
    outcome_ = Outcome("SNAPSHOT_FAILED",
                       name + " cannot be written (" + status.ToString() + "). Only this transfer ends.");
  }
  return false;
}

uint64_t SnapshotExport::PartBytes() const { return instances_->rest_per_work > 0 ? kPacedPartBytes : kPartBytes; }

rocksdb::ReadOptions SnapshotExport::ScanOptions(const Slice* upper) const {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot_.get();
  options.iterate_upper_bound = upper;
  options.fill_cache = false;
  options.readahead_size = PartBytes() / 4;
  return options;
}

Status SnapshotExport::WritePart(const std::atomic<bool>& stop) {
  const std::string family_end = FamilyEnd();
  const Slice upper(family_end);
  const std::string part_begin = next_key_;
  std::unique_ptr<rocksdb::Iterator> rows(instances_->data()->NewIterator(ScanOptions(&upper), family()));
  Status status = writer_ ? Status::OK() : OpenFile();
  bool file_is_full = false;
  uint64_t bytes = 0;
  std::string buffer;
  Status read;
  Pace pace(&instances_->rest_per_work);
  for (rows->Seek(next_key_); status.ok() && rows->Valid() && bytes < PartBytes() && !stop; rows->Next()) {
    pace.GiveWay();
    file_is_full = writer_->FileSize() >= limits_.file_bytes;
    if (file_is_full) break;
    Slice value = rows->value();
    read = ResolveValue(instances_->segments, &value, &buffer);
    if (!read.ok()) break;
    status = writer_->Put(rows->key(), value);
    bytes += rows->key().size() + value.size();
  }
  written_bytes_ += bytes;
  if (!status.ok() || stop) return status;
  const bool is_done = !rows->Valid();
  if (read.ok()) read = rows->status();
  if (!read.ok()) {
    events_->Fail(Outcome(FailureCode(read), "Rows for a snapshot cannot be read (" + read.ToString() + "); the node must stop."));
    return read;
  }
  next_key_ = is_done ? family_end : rows->key().ToString();
  status = CheckReadable(part_begin, next_key_);
  if (status.ok() && (is_done || file_is_full)) status = FinishFile(next_key_);
  if (!status.ok() || !is_done) return status;
  if (family_ == SnapshotFamily::kTombstones) {
    snapshot_ = nullptr;
  } else {
    family_ = SnapshotFamily::kTombstones;
  }
  return status;
}

Status SnapshotExport::CheckReadable([[maybe_unused]] const std::string& from,
                                     [[maybe_unused]] const std::string& to) const {
#if ROCKSDB_MAJOR > 8 || (ROCKSDB_MAJOR == 8 && ROCKSDB_MINOR >= 5)
  return Status::OK();
#else
  // An iterator over range tombstones can skip a damaged block without an error, and the snapshot would lack its rows.
  // Without the tombstones, the iterator reports the damage.
  const Slice upper(to);
  rocksdb::ReadOptions options = ScanOptions(&upper);
  options.ignore_range_deletions = true;
  std::unique_ptr<rocksdb::Iterator> rows(instances_->data()->NewIterator(options, family()));
  Pace pace(&instances_->rest_per_work);
  for (rows->Seek(from); rows->Valid(); rows->Next()) pace.GiveWay();
  if (!rows->status().ok()) {
    events_->Fail(Outcome(FailureCode(rows->status()),
                          "Rows for a snapshot cannot be read (" + rows->status().ToString() + ")."));
  }
  return rows->status();
#endif
}

Status SnapshotExport::OpenFile() {
  rocksdb::Options options = instances_->data()->GetOptions(family());
  // An error here is not an error of the instance, so its listener must not hear of it.
  options.listeners.clear();
  options.statistics = nullptr;
  options.file_checksum_gen_factory = rocksdb::GetFileChecksumGenCrc32cFactory();
  writer_ = std::make_unique<rocksdb::SstFileWriter>(rocksdb::EnvOptions(options), options, nullptr, false);
  return writer_->Open(SnapshotFilePath(directory_, description_.files.size()));
}

Status SnapshotExport::FinishFile(const std::string& end) {
  rocksdb::ExternalSstFileInfo info;
  Status status = writer_->DeleteRange(file_begin_, end);
  if (status.ok()) status = writer_->Finish(&info);
  writer_ = nullptr;
  if (!status.ok()) return status;
  if (info.file_checksum.size() != 4) return Status::Corruption("a file has no checksum");
  description_.files.push_back(SnapshotFile{family_, info.file_size, GetU32(info.file_checksum.data())});
  file_begin_ = end;
  return status;
}

}  // namespace basalt
