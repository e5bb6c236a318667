#include "transfer/group-changes.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <thread>
#include <utility>

#include "rocksdb/convenience.h"

namespace basalt {
namespace {

constexpr auto kLookInterval = std::chrono::milliseconds(1);
/** Deletes in one write. More would delay the log thread. */
constexpr uint64_t kDeletesPerWrite = 2048;

/** The end of a group's rows in both column families: no space is higher than that of the tombstones. */
std::string EndOfRows(uint32_t group) {
  std::string end = GroupPrefix(group);
  end.push_back(static_cast<char>(space::kTombstone + 1));
  return end;
}

}  // namespace

bool GroupChanges::Check(const Status& status, const char* what) {
  if (events_->failed()) return false;
  if (status.ok()) return true;
  const std::string reason = std::string(what) + " failed (" + status.ToString() + "); the node must stop. ";
  events_->Fail(Outcome(FailureCode(status), reason + "Its next start finds the old shard or the new one."));
  return false;
}

bool GroupChanges::WaitUntilQuiet(uint32_t group) {
  // Compacted entries of a removed group must be gone before a new group with the same number writes entries there.
  while (!groups_->IsSynced(group) || !log_thread_->IsTrimmed(group)) {
    if (stopping_ || events_->failed()) return false;
    std::this_thread::sleep_for(kLookInterval);
  }
  return apply_thread_->Release(group);
}

Status GroupChanges::WriteRecord(uint32_t group, const GroupChange& change) const {
  rocksdb::WriteBatch batch;
  const Status status = batch.Put(instances_->snapshots, GroupPrefix(group), EncodeGroupChange(change));
  return status.ok() ? wal_->WriteSynced(batch) : status;
}

bool GroupChanges::Restore(const ReceivedSnapshot& snapshot, const GroupChange& change) {
  const uint32_t group = snapshot.description().group;
  if (!WaitUntilQuiet(group)) return false;
  std::lock_guard<std::mutex> lock(mutex_);
  if (stopping_) return false;
  if (!Check(WriteRecord(group, change), "A write to the raft log")) return false;
  if (!Check(Ingest(snapshot), "Ingesting the files of a snapshot")) return false;
  if (!Check(tallies_->Reopen(group), "Counting the rows of a snapshot")) return false;
  const LogBounds log = groups_->log_bounds(group);
  if (!Check(ReplaceLog(group, log, change), "A write to the raft log")) return false;
  const Truncation truncated{change.applied.index, change.applied.term};
  groups_->Add(group, LogBounds{truncated, truncated.index, truncated.term, 0}, change.applied);
  return true;
}

Status GroupChanges::Ingest(const ReceivedSnapshot& snapshot) const {
  // Without this flush, RocksDB would flush the group's old rows itself, and stop all writes meanwhile.
  const Status flushed = flush_data_();
  if (!flushed.ok()) return flushed;
  rocksdb::IngestExternalFileOptions options;
  options.move_files = true;
  // The files must stay as they are, so that they can be verified again after a crash.
  options.write_global_seqno = false;
  std::vector<rocksdb::IngestExternalFileArg> arguments(2);
  arguments[0].column_family = instances_->key_values;
  arguments[1].column_family = instances_->tombstones;
  const std::vector<SnapshotFile>& files = snapshot.description().files;
  for (size_t file = 0; file < files.size(); file++) {
    const size_t family = files[file].family == SnapshotFamily::kKeyValues ? 0 : 1;
    arguments[family].external_files.push_back(snapshot.FilePath(file));
  }
  for (rocksdb::IngestExternalFileArg& argument : arguments) {
    argument.options = options;
    if (argument.external_files.empty()) return Status::InvalidArgument("a column family has no file");
  }
  return instances_->data()->IngestExternalFiles(arguments);
}

Status GroupChanges::ReplaceLog(uint32_t group, const LogBounds& log, const GroupChange& change) const {
  const Truncation truncated{change.applied.index, change.applied.term};
  const std::pair<StateField, std::string> fields[] = {
      {StateField::kTruncation, EncodeTruncation(truncated)},
      {StateField::kHardState, EncodeHardState(change.hard_state)},
      {StateField::kConfiguration, change.configuration},
  };
  rocksdb::WriteBatch batch;
  Status status;
  for (const auto& field : fields) {
    if (status.ok()) status = batch.Put(instances_->raft_state, StateKey(group, field.first), field.second);
  }
  // Entries behind the truncation point would count as part of the new log, so they must go with the same write.
  const uint64_t first_behind = std::max(truncated.index, log.truncated.index) + 1;
  for (uint64_t index = first_behind; status.ok() && index <= log.last_index; index++) {
    status = batch.Delete(instances_->raft_log, LogKey(group, index));
  }
  if (status.ok()) status = batch.Delete(instances_->snapshots, GroupPrefix(group));
  if (status.ok()) status = wal_->WriteSynced(batch);
  // The others do no harm. If a crash leaves some, the next start deletes them.
  const uint64_t last_before = std::min(log.last_index, truncated.index);
  return status.ok() ? DeleteEntries(group, log.truncated.index + 1, last_before) : status;
}

Status GroupChanges::DeleteEntries(uint32_t group, uint64_t first, uint64_t last) const {
  Status status;
  while (status.ok() && first <= last) {
    rocksdb::WriteBatch batch;
    for (uint64_t left = kDeletesPerWrite; status.ok() && first <= last && left > 0; left--) {
      status = batch.Delete(instances_->raft_log, LogKey(group, first++));
    }
    if (status.ok()) status = wal_->WriteSynced(batch);
  }
  return status;
}

bool GroupChanges::Remove(uint32_t group) {
  if (!WaitUntilQuiet(group)) return false;
  std::lock_guard<std::mutex> lock(mutex_);
  if (stopping_) return false;
  GroupChange change;
  change.kind = GroupChange::kRemove;
  if (!Check(WriteRecord(group, change), "A write to the raft log")) return false;
  if (!Check(DeleteRows(group), "Deleting the rows of a shard")) return false;
  if (!Check(tallies_->Reopen(group), "Deleting the tallies of a shard")) return false;
  if (!Check(DeleteLog(group), "A write to the raft log")) return false;
  groups_->Erase(group);
  return true;
}

Status GroupChanges::DeleteRows(uint32_t group) const {
  const std::string lower = GroupPrefix(group), upper = EndOfRows(group);
  const Slice begin(lower), end(upper);
  // Deleting whole tables frees their space at once, but also takes rows from snapshots. An export that still runs
  // would then lack rows. So while any snapshot is pinned, compactions free the space later.
  uint64_t snapshots = 1;
  instances_->data()->GetIntProperty(rocksdb::DB::Properties::kNumSnapshots, &snapshots);
  rocksdb::WriteBatch batch;
  Status status;
  for (ColumnFamilyHandle* family : {instances_->key_values, instances_->tombstones}) {
    if (status.ok() && snapshots == 0) {
      status = rocksdb::DeleteFilesInRange(instances_->data(), family, &begin, &end, false);
    }
    if (status.ok()) status = batch.DeleteRange(family, begin, end);
  }
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  if (status.ok()) status = instances_->data()->Write(options, &batch);
  return status.ok() ? flush_data_() : status;
}

Status GroupChanges::DeleteLog(uint32_t group) const {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const std::string upper = LogKey(group, UINT64_MAX);
  const Slice upper_bound(upper);
  options.iterate_upper_bound = &upper_bound;
  std::unique_ptr<rocksdb::Iterator> rows(instances_->log()->NewIterator(options, instances_->raft_log));
  rows->Seek(LogKey(group, 0));
  Status status = rows->status();
  if (rows->Valid()) {
    const uint64_t first = GetU64(rows->key().data() + kGroupBytes);
    rows->SeekToLast();
    status = rows->status();
    if (status.ok() && !rows->Valid()) status = Status::Corruption("the end of the log cannot be read");
    if (status.ok()) status = DeleteEntries(group, first, GetU64(rows->key().data() + kGroupBytes));
  }
  rocksdb::WriteBatch batch;
  for (const StateField field : {StateField::kHardState, StateField::kConfiguration, StateField::kTruncation}) {
    if (status.ok()) status = batch.Delete(instances_->raft_state, StateKey(group, field));
  }
  if (status.ok()) status = batch.Delete(instances_->snapshots, GroupPrefix(group));
  return status.ok() ? wal_->WriteSynced(batch) : status;
}

Outcome GroupChanges::Recover() {
  std::vector<std::pair<uint32_t, GroupChange>> changes;
  const rocksdb::ReadOptions options;
  std::unique_ptr<rocksdb::Iterator> rows(instances_->log()->NewIterator(options, instances_->snapshots));
  for (rows->SeekToFirst(); rows->Valid(); rows->Next()) {
    GroupChange change;
    if (rows->key().size() != kGroupBytes || !DecodeGroupChange(rows->value(), &change)) {
      return Outcome("STORAGE_CORRUPT", "The record of an interrupted change of a shard is damaged; the node did not "
                                        "start.");
    }
    changes.emplace_back(GetU32(rows->key().data()), std::move(change));
  }
  if (!rows->status().ok()) {
    return Outcome(FailureCode(rows->status()),
                   "The records of changed shards cannot be read (" + rows->status().ToString() + ").");
  }
  rows = nullptr;
  for (const auto& each : changes) {
    Outcome outcome = RecoverOne(each.first, each.second);
    if (!outcome.ok()) return outcome;
  }
  return Outcome();
}

Outcome GroupChanges::RecoverOne(uint32_t group, const GroupChange& change) {
  Status status;
  if (change.kind == GroupChange::kRemove) {
    status = DeleteRows(group);
    if (status.ok()) status = DeleteLog(group);
  } else {
    rocksdb::PinnableSlice value;
    AppliedRecord applied;
    status = instances_->data()->Get(rocksdb::ReadOptions(), instances_->key_values, AppliedRowKey(group), &value);
    const bool is_ingested = status.ok() && DecodeAppliedRecord(value, &applied) &&
                             applied.index == change.applied.index && applied.term == change.applied.term;
    if (status.IsNotFound()) status = Status::OK();
    if (status.ok() && is_ingested) {
      LogBounds log;
      Outcome outcome = log_->ReadBounds(group, &log);
      if (!outcome.ok()) return outcome;
      status = ReplaceLog(group, log, change);
    } else if (status.ok()) {
      rocksdb::WriteBatch batch;
      status = batch.Delete(instances_->snapshots, GroupPrefix(group));
      if (status.ok()) status = wal_->WriteSynced(batch);
    }
  }
  if (status.ok()) return Outcome();
  return Outcome(FailureCode(status), "An interrupted change of shard " + std::to_string(group) +
                                          " cannot be completed (" + status.ToString() + "). Nothing was started.");
}

}  // namespace basalt
