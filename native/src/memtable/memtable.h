// RocksDB's memtable, built on MemtableIndex. Gets use its hash table, iterators its ordered list. One
// thread writes to the database; any thread may read.
#pragma once

#include <memory>
#include <vector>

#include "rocksdb/memtablerep.h"
#include "rocksdb/write_batch.h"

namespace basalt {

std::shared_ptr<rocksdb::MemTableRepFactory> IndexedMemtables();

/**
 * Tells the memtables which keys this thread is about to insert. An insert misses the processor's cache three times in a row. With
 * this hint, the misses of several inserts overlap. It lasts as long as this object, and `batch` must not change meanwhile.
 */
class InsertHint {
 public:
  explicit InsertHint(const rocksdb::WriteBatch& batch);
  ~InsertHint();

 private:
  std::vector<rocksdb::Slice> keys_;
};

}  // namespace basalt
