#include "instances/instance-options.h"

#include <algorithm>

#include "instances/table-samples.h"
#include "instances/value-inlining.h"
#include "memtable/memtable.h"
#include "rocksdb/convenience.h"
#include "rocksdb/filter_policy.h"
#include "rocksdb/table.h"

namespace basalt {
namespace {

using rocksdb::ColumnFamilyOptions;
using rocksdb::CompressionType;
using rocksdb::DBOptions;

constexpr size_t kMiB = size_t{1} << 20;

DBOptions CommonOptions(const EngineOptions& engine) {
  DBOptions options;
  options.create_if_missing = true;
  options.create_missing_column_families = true;
  options.paranoid_checks = true;
  // A failed write is never retried. The event listener also refuses the automatic resume after a lack of space.
  options.max_bgerror_resume_count = 0;
  options.recycle_log_file_num = 0;
  options.manual_wal_flush = false;
  // Only one thread at a time writes to an instance, so support for parallel writers would be pure cost.
  options.allow_concurrent_memtable_write = false;
  options.enable_write_thread_adaptive_yield = false;
  // Obsolete files and released iterators are cleaned up in the background, not on the thread that released them.
  options.avoid_unnecessary_blocking_io = true;
  // The engine flushes both column families explicitly before it closes, or deliberately does not.
  options.avoid_flush_during_shutdown = true;
  // Writes large files back steadily. Otherwise the pages pile up and stall the next sync of the log.
  options.bytes_per_sync = 1 * kMiB;
  // A compaction has such a buffer for each table of level 0. Together they must not outgrow a small memory budget.
  options.compaction_readahead_size = std::min(2 * kMiB, engine.write_buffer_bytes / 16);
  options.max_file_opening_threads = 4;
  options.skip_stats_update_on_db_open = true;
  options.max_manifest_file_size = 16 * kMiB;
  options.keep_log_file_num = 3;
  // RocksDB would reserve more than a memtable for each new table, however small. A nearly full disk needs that space.
  options.allow_fallocate = false;
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  return options;
}

rocksdb::BlockBasedTableOptions TableOptions(const std::shared_ptr<rocksdb::Cache>& cache) {
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = cache;
  table.format_version = 5;
  table.checksum = rocksdb::kXXH3;
  // Index and filter blocks live in the block cache, so memory does not grow with the data. Blocks of level 0 stay
  // pinned, because a read probes every file there. The others are evicted after data blocks.
  table.cache_index_and_filter_blocks = true;
  table.cache_index_and_filter_blocks_with_high_priority = true;
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  return table;
}

}  // namespace

CompressionType TableCompression() {
  const std::vector<CompressionType> supported = rocksdb::GetSupportedCompressions();
  const bool has_lz4 = std::find(supported.begin(), supported.end(), rocksdb::kLZ4Compression) != supported.end();
  return has_lz4 ? rocksdb::kLZ4Compression : rocksdb::kNoCompression;
}

DBOptions LogInstanceOptions(const EngineOptions& engine) {
  DBOptions options = CommonOptions(engine);
  // Unsynced pages reach the disk in any order, so after a power loss an intact record can follow a torn one. Recovery
  // therefore keeps everything before the first damage and stops there. Acknowledged writes were synced, so they lie
  // before it. The stricter mode would refuse to start with such a tail.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  // The end of the last record must reach the disk together with the rows before it.
  options.atomic_flush = true;
  options.max_total_wal_size = 128 * kMiB;
  options.max_background_jobs = 2;
  options.max_open_files = 128;
  return options;
}

DBOptions DataInstanceOptions(const EngineOptions& engine) {
  DBOptions options = CommonOptions(engine);
  // Without a write-ahead log, only an atomic flush keeps kv_data, tombstones and the applied index consistent.
  options.atomic_flush = true;
  options.max_background_jobs = 4;
  // Every table stays open. With a closed table, a Get from memory reports an empty value for a row (RocksDB 7.8.3). An
  // open table costs little, because its index and filter blocks live in the block cache.
  options.max_open_files = -1;
  return options;
}

ColumnFamilyOptions RaftLogOptions(const std::shared_ptr<rocksdb::Cache>& cache) {
  ColumnFamilyOptions options;
  options.write_buffer_size = 32 * kMiB;
  options.memtable_factory = IndexedMemtables();
  options.max_write_buffer_number = 3;
  // Entries are appended in order and deleted from the front. Compactions find nothing to merge, and compression would
  // be wasted on data that is soon deleted.
  options.compression = rocksdb::kNoCompression;
  options.target_file_size_base = 32 * kMiB;
  options.level_compaction_dynamic_level_bytes = true;
  // A compaction rewrites the entries that are still needed: about the newest 128 MiB. With RocksDB's default of four
  // tables, that would be nearly every entry.
  options.level0_file_num_compaction_trigger = 12;
  options.max_bytes_for_level_base = 12 * options.write_buffer_size;
  options.level0_slowdown_writes_trigger = 32;
  options.level0_stop_writes_trigger = 48;
  rocksdb::BlockBasedTableOptions table = TableOptions(cache);
  table.block_size = 16 * 1024;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

ColumnFamilyOptions SmallFamilyOptions(const std::shared_ptr<rocksdb::Cache>& cache) {
  ColumnFamilyOptions options;
  options.write_buffer_size = 2 * kMiB;
  // Each sync of the log overwrites the same few rows, which this memtable finds without a search.
  options.memtable_factory = IndexedMemtables();
  options.max_write_buffer_number = 3;
  options.compression = rocksdb::kNoCompression;
  options.level_compaction_dynamic_level_bytes = true;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(TableOptions(cache)));
  return options;
}

ColumnFamilyOptions KeyValueOptions(const EngineOptions& engine, const std::shared_ptr<rocksdb::Cache>& cache) {
  ColumnFamilyOptions options;
  options.write_buffer_size = engine.write_buffer_bytes;
  options.memtable_factory = IndexedMemtables();
  options.table_properties_collector_factories = {SampleCollectors()};
  options.max_write_buffer_number = 3;
  options.level_compaction_dynamic_level_bytes = true;
  options.target_file_size_base = 32 * kMiB;
  options.max_bytes_for_level_base = 256 * kMiB;
  // Level 0 is compacted after six flushes. A lower number costs more CPU for each write, a higher one costs each read
  // more filters.
  options.level0_file_num_compaction_trigger = 6;
  // The upper levels are small and soon rewritten, so only the lower levels are compressed.
  options.compression = rocksdb::kNoCompression;
  options.compression_per_level = {rocksdb::kNoCompression, rocksdb::kNoCompression, TableCompression()};
  options.compaction_filter_factory = InliningFilters();
  rocksdb::BlockBasedTableOptions table = TableOptions(cache);
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  table.whole_key_filtering = true;
  // An index then needs a third of the memory, and a search in it touches fewer cache lines.
  table.index_block_restart_interval = 8;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

ColumnFamilyOptions TombstoneOptions(const std::shared_ptr<rocksdb::Cache>& cache) {
  ColumnFamilyOptions options = SmallFamilyOptions(cache);
  options.write_buffer_size = 8 * kMiB;
  options.table_properties_collector_factories = {SampleCollectors()};
  return options;
}

std::shared_ptr<rocksdb::Cache> BlockCache(size_t bytes) {
  // A shard must have room for many index blocks, which have about 300 KiB. Otherwise they push each other out, and each
  // read of a row also reads an index block from the disk.
  constexpr size_t kMinShardBytes = 16 * kMiB;
  int shard_bits = 0;
  while (shard_bits < 6 && bytes >> (shard_bits + 1) >= kMinShardBytes) shard_bits++;
  // Indexes and filters may take this part before data blocks compete with them.
  constexpr double kIndexShare = 0.8;
  return rocksdb::NewLRUCache(bytes, shard_bits, false, kIndexShare);
}

}  // namespace basalt
