#include "space/value-inliner.h"

#include "base/crc32c.h"
#include "instances/instance-options.h"
#include "instances/table-samples.h"
#include "instances/value-inlining.h"
#include "space/dead-rows.h"
#include "wal/references.h"

namespace basalt {
namespace {

/** At most this many bytes of tables are rewritten for each byte that is inlined. */
constexpr uint64_t kMaxRewrittenPerByte = 4;

}  // namespace

Status ValueInliner::Run(Pass pass) {
  while (status_.ok() && !pass.should_stop() && Step(&pass)) {
  }
  instances_->is_inlining = false;
  properties_.clear();
  return status_;
}

bool ValueInliner::Step(Pass* pass) {
  rocksdb::ColumnFamilyMetaData family;
  instances_->data()->GetColumnFamilyMetaData(instances_->key_values, &family);
  properties_.clear();
  status_ = instances_->data()->GetPropertiesOfAllTables(instances_->key_values, &properties_);
  // Level 0 goes first, while the tables below it are still small.
  if (pass->takes_level_0 && MoveLevel0Down(family)) return true;
  std::set<uint64_t> passed;
  for (size_t level = family.levels.size() - 1; level >= 1; level--) {
    for (const Table& table : family.levels[level].files) {
      if (!status_.ok() || pass->should_stop()) return false;
      const uint64_t bytes = passed_.contains(table.file_number) ? 0 : ReferredBytes(table);
      if (bytes * kMaxRewrittenPerByte < table.size) {
        passed.insert(table.file_number);
      } else if (bytes + table.size <= pass->room_bytes && Rewrite(table, family.levels[level], *pass)) {
        pass->room_bytes -= bytes;
        passed_.merge(passed);
        return true;
      }
    }
  }
  passed_ = std::move(passed);
  return false;
}

bool ValueInliner::MoveLevel0Down(const rocksdb::ColumnFamilyMetaData& family) {
  const rocksdb::LevelMetaData& top = family.levels.front();
  size_t target = 1;
  while (target + 1 < family.levels.size() && family.levels[target].files.empty()) target++;
  uint64_t bytes = 0;
  for (const Table& table : top.files) bytes += ReferredBytes(table);
  if (bytes == 0 || bytes * kMaxRewrittenPerByte < top.size + family.levels[target].size) return false;
  return CompactTables(instances_->data(), instances_->key_values, top.files, family.levels[target]);
}

bool ValueInliner::Rewrite(const Table& table, const rocksdb::LevelMetaData& level, const Pass& pass) {
  instances_->is_inlining = true;
  InliningScope scope(instances_->data(), instances_->key_values, &instances_->segments, &instances_->rest_per_work, pass.should_stop);
  const bool is_done = CompactTables(instances_->data(), instances_->key_values, {table}, level, TableCompression());
  status_ = scope.status();
  if (is_done) Add(statistics_->inlined_bytes, scope.inlined_bytes());
  return is_done && scope.inlined_bytes() > 0;
}

uint64_t ValueInliner::ReferredBytes(const Table& table) {
  const auto found = properties_.find(table.db_path + table.name);
  if (found == properties_.end()) return 0;
  const std::vector<RowSample> samples = SamplesOf(found->second->user_collected_properties);
  const SegmentPin pin(&instances_->segments);
  double growth = 0;
  for (const RowSample& sample : samples) {
    rocksdb::PinnableSlice row;
    const Status status = instances_->data()->Get(rocksdb::ReadOptions(), instances_->key_values, sample.key, &row);
    if (!status.ok() && !status.IsNotFound()) status_ = status;
    if (!status.ok() || Crc32c(0, row.data(), row.size()) != sample.checksum) continue;
    const std::optional<ValueReference> reference = DecodeValueReference(instances_->segments, row);
    if (!reference || reference->length > kMaxInlinedBytes) continue;
    // The filter would leave a damaged value where it is, and each pass would try again.
    if (status_.ok()) status_ = ReadValue(instances_->segments, *reference, std::string(reference->length, '\0').data());
    growth += reference->length / static_cast<double>((sample.key.size() + row.size()) * samples.size());
  }
  return static_cast<uint64_t>(growth * static_cast<double>(found->second->raw_key_size + found->second->raw_value_size));
}

}  // namespace basalt
