// Wraps a RocksDB instance, so that deleted rows do not slow its iterators (gaps/gaps.h). Only iterators with an upper
// bound gain from it.
//
// Rows may enter the instance only through Write, Put and IngestExternalFiles. Safe on every thread.
#pragma once

#include <memory>
#include <vector>

#include "gaps/skipping-iterator.h"
#include "rocksdb/db.h"

namespace basalt {

std::unique_ptr<rocksdb::DB> SkipGaps(std::unique_ptr<rocksdb::DB> database,
                                      const std::vector<rocksdb::ColumnFamilyHandle*>& families, ReadDoubt is_in_doubt);
/** `database` comes from SkipGaps. */
Gaps& GapsOf(rocksdb::DB* database, rocksdb::ColumnFamilyHandle* family);

}  // namespace basalt
