#include "instances/table-check.h"

#include "rocksdb/sst_file_reader.h"
#include "rocksdb/table.h"

namespace basalt {
namespace {

Status VerifyTable(const std::string& path, bool is_direct) {
  rocksdb::BlockBasedTableOptions table;
  table.no_block_cache = true;
  rocksdb::Options options;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  options.use_direct_reads = is_direct;
  rocksdb::SstFileReader reader(options);
  const Status status = reader.Open(path);
  rocksdb::ReadOptions reads;
  reads.readahead_size = size_t{256} << 10;
  return status.ok() ? reader.VerifyChecksum(reads) : status;
}

}  // namespace

std::vector<LiveTable> LiveTables(const Instances& instances) {
  std::vector<LiveTable> tables;
  for (rocksdb::DB* database : {instances.log(), instances.data()}) {
    std::vector<rocksdb::LiveFileMetaData> files;
    database->GetLiveFilesMetaData(&files);
    for (const rocksdb::LiveFileMetaData& file : files) tables.push_back({file.db_path + file.name, file.size});
  }
  return tables;
}

Status CheckTable(const std::string& path) {
  // Direct reads see the disk instead of the page cache, and push nothing out of it. Some file systems refuse them.
  Status status = VerifyTable(path, true);
  if (!status.ok() && !status.IsCorruption()) status = VerifyTable(path, false);
  return status.ok() || rocksdb::Env::Default()->FileExists(path).IsNotFound() ? Status::OK() : status;
}

}  // namespace basalt
