#include "values/segment-mover.h"

#include <utility>

namespace basalt {
namespace {

/** The log or the apply thread waits for one step at most. */
constexpr uint64_t kStepBytes = uint64_t{1} << 20;
constexpr size_t kStepRows = 512;

template <typename Item, typename Step>
Status InSteps(const std::vector<Item>& items, Step step) {
  Status status;
  for (size_t first = 0, end = 0; status.ok() && first < items.size(); first = end) {
    for (uint64_t bytes = 0; end < items.size() && end - first < kStepRows && bytes < kStepBytes; end++) {
      bytes += items[end].length;
    }
    status = step(std::span<const Item>(items).subspan(first, end - first));
  }
  return status;
}

}  // namespace

Status SegmentMover::Move(const SegmentContent& content) {
  Status status = InSteps(content.entries, [this](auto entries) { return MoveEntries(entries); });
  if (status.ok()) status = InSteps(content.values, [this](auto values) { return MoveValues(values); });
  rocksdb::WriteBatch batch;
  for (const std::string& key : content.owner_rows) {
    if (status.ok()) status = batch.Delete(instances_->local_rows, key);
  }
  return status.ok() && batch.Count() > 0 ? WriteData(&batch) : status;
}

Status SegmentMover::MoveEntries(std::span<const OwnedValue> entries) {
  std::vector<std::string> rows;
  for (const OwnedValue& entry : entries) {
    const Status status = instances_->segments.Read(entry.address, entry.length, rows.emplace_back(entry.length, '\0').data());
    if (!status.ok()) return status;
  }
  WriteAheadLog::Write write(log_);
  for (size_t at = 0; at < entries.size(); at++) {
    std::string current;
    Status status = instances_->log()->Get(rocksdb::ReadOptions(), instances_->raft_log, entries[at].row_key, &current);
    if (status.ok() && current == EncodeEntryReference(entries[at])) {
      status = write.rows()->Put(instances_->raft_log, entries[at].row_key, rows[at]);
    }
    if (!status.ok() && !status.IsNotFound()) return status;
  }
  return write.Commit();
}

Status SegmentMover::MoveValues(std::span<const LiveValue> values) {
  size_t bytes = 0;
  std::map<Address, size_t> offsets;
  for (const LiveValue& value : values) offsets[value.address] = std::exchange(bytes, bytes + value.length);
  const Block body = MakeBlock(bytes);
  Status status = writer_.Prepare();
  for (const LiveValue& value : values) {
    if (status.ok()) status = ReadValue(instances_->segments, {value, value.checksum}, body.get() + offsets[value.address]);
  }
  if (!status.ok()) return status;

  // The copies and the segment's new end are durable before any row refers to them.
  const Address address = writer_.next_body();
  rocksdb::WriteBatch batch;
  status = writer_.Append({Slice(body.get(), bytes)}, Slice());
  if (status.ok()) status = writer_.Sync();
  if (status.ok()) status = PutSegmentEnd(*instances_, AddressOf(SegmentOf(address), writer_.segment()->end), &batch);
  if (status.ok()) status = log_->WriteSynced(batch);
  if (!status.ok()) return status;

  batch.Clear();
  ReferenceWriter references;
  std::lock_guard<std::mutex> lock(instances_->row_changes);
  std::vector<LiveValue> unchanged;
  status = FindLiveValues(*instances_, std::vector<OwnedValue>(values.begin(), values.end()), &unchanged);
  if (!status.ok()) return status;
  for (const LiveValue& value : unchanged) {
    const size_t offset = offsets[value.address];
    references.Put(*instances_, value.row_key, Slice(body.get() + offset, value.length), address + offset, address, &batch);
  }
  references.Finish(*instances_, &batch);
  return WriteData(&batch);
}

Status SegmentMover::WriteData(rocksdb::WriteBatch* batch) const {
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  return instances_->data()->Write(options, batch);
}

}  // namespace basalt
