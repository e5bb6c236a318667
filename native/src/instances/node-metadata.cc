#include "instances/node-metadata.h"

#include <memory>

#include "base/bytes.h"
#include "base/random-number.h"
#include "formats/row-format.h"
#include "instances/file-trees.h"
#include "rocksdb/write_batch.h"

namespace basalt {
namespace {

constexpr char kFormatVersion[] = "format-version";
/** The server changes a directory to this format when its level rises above 1 (src/cluster/control/level/README.md). */
constexpr uint32_t kFormatWithLevels = 2;
/** Begins with format u8 ‖ promised level u32. */
constexpr char kLevels[] = "level";
constexpr uint32_t kLevelOfSegments = 5;
constexpr char kNodeId[] = "node-id";
constexpr char kIncarnation[] = "incarnation";
/** An empty file in the log directory of a checkpoint that was never opened. */
constexpr char kCheckpointName[] = "/checkpoint";

std::string U32Bytes(uint32_t value) {
  std::string bytes;
  AppendU32(&bytes, value);
  return bytes;
}

std::string U64Bytes(uint64_t value) {
  std::string bytes;
  AppendU64(&bytes, value);
  return bytes;
}

Outcome DamagedMetadata(const std::string& directory) {
  return Outcome("STORAGE_CORRUPT", "The metadata in the data directory " + directory +
                                        " is damaged.");
}

Outcome NotWritten(const Status& status) {
  return Outcome(FailureCode(status),
                 "The node's metadata cannot be written (" + status.ToString() + "); the node must stop.");
}

/** Whether one of the families has a row. An unreadable family counts as having one. */
bool HasRows(rocksdb::DB* database, const std::vector<rocksdb::ColumnFamilyHandle*>& families) {
  for (rocksdb::ColumnFamilyHandle* family : families) {
    std::unique_ptr<rocksdb::Iterator> rows(database->NewIterator(rocksdb::ReadOptions(), family));
    rows->SeekToFirst();
    if (rows->Valid() || !rows->status().ok()) return true;
  }
  return false;
}

}  // namespace

Outcome NodeMetadata::Read(const std::string& name, bool* found, std::string* value) const {
  const Status status = instances_->log()->Get(rocksdb::ReadOptions(), instances_->metadata, name, value);
  *found = status.ok();
  if (status.ok() || status.IsNotFound()) return Outcome();
  return Outcome(FailureCode(status),
                 "The node's metadata cannot be read (" + status.ToString() + "); the node must stop.");
}

Outcome NodeMetadata::Write(const std::vector<std::pair<std::string, std::string>>& values) const {
  rocksdb::WriteBatch batch;
  Status status;
  for (const auto& each : values) {
    if (status.ok()) status = batch.Put(instances_->metadata, each.first, each.second);
  }
  if (status.ok()) status = log_->WriteSynced(batch);
  return status.ok() ? FollowLevel() : NotWritten(status);
}

Outcome NodeMetadata::FollowLevel() const {
  std::string levels;
  bool found = false;
  Outcome outcome = Read(kLevels, &found, &levels);
  ByteReader fields(levels);
  if (!found || fields.U8() != 1 || fields.U32() < kLevelOfSegments) return outcome;
  const Status status = log_->BeginSegments();
  return status.ok() ? outcome : NotWritten(status);
}

Outcome NodeMetadata::Check(const std::string& directory, uint64_t node_id, bool* is_new) {
  std::string format, owner, incarnation;
  bool has_format = false, has_owner = false, has_incarnation = false;
  Outcome outcome = Read(kFormatVersion, &has_format, &format);
  if (outcome.ok()) outcome = Read(kNodeId, &has_owner, &owner);
  if (outcome.ok()) outcome = Read(kIncarnation, &has_incarnation, &incarnation);
  if (!outcome.ok()) return outcome;
  *is_new = !has_format;
  if (*is_new) return Outcome();
  if (format != U32Bytes(kDirectoryFormat) && format != U32Bytes(kFormatWithLevels)) {
    const std::string found = format.size() == 4 ? std::to_string(GetU32(format.data())) : "of an unknown kind";
    return Outcome("DIR_FORMAT", "The data directory " + directory + " has format version " + found +
                                     "; this program reads versions up to " + std::to_string(kFormatWithLevels) +
                                     ". Use the program that wrote it, or another directory.");
  }
  if (!has_owner || owner.size() != 8 || !has_incarnation || incarnation.size() != 8) return DamagedMetadata(directory);
  if (GetU64(owner.data()) != node_id) {
    return Outcome("DIR_NODE_ID", "The data directory " + directory + " belongs to node " +
                                      std::to_string(GetU64(owner.data())) + ", not to node " +
                                      std::to_string(node_id) + ". Start it with its own id, or use another directory.");
  }
  incarnation_ = GetU64(incarnation.data());
  return Outcome();
}

Outcome NodeMetadata::Mark(const std::string& directory, uint64_t node_id) {
  // The mark is always written first. Rows without a mark are foreign, or the mark was lost.
  if (HasRows(instances_->log(), {instances_->raft_log, instances_->raft_state, instances_->snapshots,
                                  instances_->metadata})) {
    return DamagedMetadata(directory);
  }
  if (HasRows(instances_->data(), {instances_->key_values, instances_->tombstones})) {
    return Outcome("LOG_BEHIND_DATA", "In the data directory " + directory +
                                          " log/ is empty but data/ is not: the data's log is missing "
                                          "(is log/ a separate file system that is not mounted?). The node did not "
                                          "start; bring log/ back, or restore this node from another copy.");
  }
  Outcome outcome = DrawRandomNumber(&incarnation_);
  if (!outcome.ok()) return outcome;
  return Write({{kFormatVersion, U32Bytes(kDirectoryFormat)},
                {kNodeId, U64Bytes(node_id)},
                {kIncarnation, U64Bytes(incarnation_)}});
}

Status NodeMetadata::MarkCheckpoint(rocksdb::Env* env, const std::string& log_path) {
  const Status status = WriteFileSynced(env, log_path + kCheckpointName, Slice());
  return status.ok() ? SyncDirectory(env, log_path) : status;
}

Outcome NodeMetadata::LeaveCheckpoint(const std::string& log_path) {
  rocksdb::Env* env = instances_->log()->GetEnv();
  const std::string mark = log_path + kCheckpointName;
  const Status exists = env->FileExists(mark);
  if (exists.IsNotFound()) return Outcome();
  Outcome outcome = DrawRandomNumber(&incarnation_);
  if (outcome.ok()) outcome = Write({{kIncarnation, U64Bytes(incarnation_)}});
  if (!outcome.ok()) return outcome;
  // If a power loss brought the mark back later, the node would change its identity again.
  Status status = env->DeleteFile(mark);
  if (status.ok()) status = SyncDirectory(env, log_path);
  if (status.ok()) return outcome;
  return Outcome("DIR_NOT_WRITABLE", "The file " + mark + " cannot be deleted (" + status.ToString() +
                                         "). Nothing was started; correct the directory's permissions.");
}

}  // namespace basalt
