#include "space/dead-rows.h"

#include <sys/statvfs.h>

#include <algorithm>

#include "base/crc32c.h"
#include "instances/table-samples.h"

namespace basalt {
namespace {

constexpr uint64_t kEstimateSamples = 256;
/** A table with a smaller share of dead rows is not worth its rewriting. */
constexpr double kWastefulShare = 0.15;
/** A table overlaps about this many of the next level. */
constexpr uint64_t kLevelGrowth = 10;

bool Touches(const rocksdb::SstFileMetaData& table, const std::string& begin, const std::string& end) {
  return table.smallestkey < end && begin <= table.largestkey;
}

bool Overlap(const rocksdb::SstFileMetaData& one, const rocksdb::SstFileMetaData& other) {
  return one.smallestkey <= other.largestkey && other.smallestkey <= one.largestkey;
}

}  // namespace

bool CompactTables(rocksdb::DB* database, ColumnFamilyHandle* family, const std::vector<rocksdb::SstFileMetaData>& tables,
                   const rocksdb::LevelMetaData& level, rocksdb::CompressionType compression) {
  std::vector<std::string> names;
  uint64_t bytes = 0;
  for (const auto& table : tables) {
    names.push_back(table.name);
    bytes += table.size;
  }
  for (const auto& below : level.files) {
    if (std::any_of(tables.begin(), tables.end(), [&](const auto& table) { return Overlap(table, below); })) bytes += below.size;
  }
  // A compaction that fills the disk would stop the node.
  struct statvfs disk {};
  if (statvfs(tables.front().db_path.c_str(), &disk) != 0 || disk.f_bavail * disk.f_frsize < 2 * bytes) return false;
  rocksdb::CompactionOptions options;
  options.compression = compression;
  options.output_file_size_limit = database->GetOptions(family).target_file_size_base;
  // It is refused while another compaction has these tables. A failed write is reported as for any compaction.
  return database->CompactFiles(options, family, names, level.level).ok();
}

void DeadRows::ListTables() {
  database_->GetColumnFamilyMetaData(family_, &tables_);
  if (status_.ok()) status_ = database_->GetPropertiesOfAllTables(family_, &properties_);
}

double DeadRows::DeadShare(const Table& table, size_t max_samples) {
  const auto properties = properties_.find(table.db_path + table.name);
  if (properties == properties_.end()) return 0;
  std::vector<RowSample> samples = SamplesOf(properties->second->user_collected_properties);
  // A table of an earlier release or from another node has no samples. Its borders show at least whether rows were deleted.
  const bool has_checksums = !samples.empty();
  if (!has_checksums) samples = {{table.smallestkey, 0}, {table.largestkey, 0}};
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const size_t count = std::min(max_samples, samples.size());
  double dead = 0;
  for (size_t at = 0; at < count && status_.ok(); at++) {
    const RowSample& sample = samples[(table.file_number + at * samples.size() / count) % samples.size()];
    rocksdb::PinnableSlice value;
    const Status status = database_->Get(options, family_, sample.key, &value);
    if (!status.ok() && !status.IsNotFound()) status_ = status;
    if (!status.ok() || (has_checksums && Crc32c(0, value.data(), value.size()) != sample.checksum)) dead++;
  }
  return dead / static_cast<double>(count);
}

uint64_t DeadRows::EstimateBytes() {
  const uint64_t distance = tables_.size / kEstimateSamples + 1;
  uint64_t passed = 0;
  double dead = 0;
  for (const rocksdb::LevelMetaData& level : tables_.levels) {
    for (const Table& table : level.files) {
      const uint64_t samples = (passed + table.size) / distance - passed / distance;
      passed += table.size;
      if (samples > 0) dead += DeadShare(table, samples) * static_cast<double>(samples * distance);
    }
  }
  return static_cast<uint64_t>(dead);
}

bool DeadRows::IsWasteful(const Table& table) {
  const auto [known, is_new] = is_wasteful_.try_emplace(table.file_number);
  if (is_new) known->second = DeadShare(table, SIZE_MAX) >= kWastefulShare;
  return known->second;
}

bool DeadRows::CoversWaste(const Table& table, size_t level) {
  while (++level < tables_.levels.size()) {
    for (const Table& below : tables_.levels[level].files) {
      if (Overlap(table, below) && IsWasteful(below)) return true;
    }
  }
  return false;
}

bool DeadRows::Compact(const std::function<bool()>& should_stop) {
  return MoveDown([this](const Table& table, size_t level) { return IsWasteful(table) || CoversWaste(table, level); }, should_stop);
}

uint64_t DeadRows::CostBetween(const std::string& begin, const std::string& end) const {
  uint64_t bytes = 0;
  for (const rocksdb::LevelMetaData& level : tables_.levels) {
    uint64_t touched = 0;
    for (const Table& table : level.files) touched += Touches(table, begin, end) ? table.size : 0;
    bytes += std::min(level.size, kLevelGrowth * touched);
  }
  return bytes;
}

bool DeadRows::CompactBetween(const std::string& begin, const std::string& end, const std::function<bool()>& should_stop) {
  return MoveDown([&](const Table& table, size_t) { return Touches(table, begin, end); }, should_stop);
}

bool DeadRows::MoveDown(const std::function<bool(const Table&, size_t level)>& is_chosen, const std::function<bool()>& should_stop) {
  const size_t last = tables_.levels.size() - 1;
  ListTables();
  uint64_t newest_file = 0;
  for (const Table& table : tables_.levels[last].files) newest_file = std::max(newest_file, table.file_number);
  for (size_t level = 0; level <= last; level++, ListTables()) {
    size_t target = std::min(level + 1, last);
    while (target < last && tables_.levels[target].files.empty()) target++;
    const std::vector<Table>& tables = tables_.levels[level].files;
    for (const Table& table : tables) {
      if (should_stop() || !status_.ok()) return false;
      // This pass has written the table, and would free nothing more.
      if (level == last && table.file_number > newest_file) continue;
      if (!is_chosen(table, level)) continue;
      // The tables of level 0 overlap, so they move together.
      if (!CompactTables(database_, family_, level == 0 ? tables : std::vector{table}, tables_.levels[target])) return false;
      if (level == 0) break;
    }
  }
  return true;
}

}  // namespace basalt
