// Leaves large values where the log has written them, and records which row owns each.
//
// The owners are local rows of the data, ordered by address. One row lists up to 64 neighbouring values:
//
//   'v' ‖ address of the first u64 → format u8 ‖ for each value: offset u32 ‖ length u32 ‖ key length u32 ‖ key with its group
//
// Nobody updates them when a row changes. A value is live as long as its owner still refers to its address.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "instances/instances.h"
#include "rocksdb/write_batch.h"
#include "wal/references.h"

namespace basalt {

/** Whether a value with this logical key stays in its segment. */
bool IsLargeValue(Slice key, size_t value_bytes);

struct OwnedValue : Extent {
  std::string row_key;
};

/** Adds references and their owners to one write of the data. Belongs to one thread. */
class ReferenceWriter {
 public:
  /** Values with the same `area` have no value of another write between them. */
  void Put(const Instances& instances, std::string row_key, Slice value, Address address, Address area,
           rocksdb::WriteBatch* batch);
  /** Adds the owners of all values since the last call. */
  void Finish(const Instances& instances, rocksdb::WriteBatch* batch);

 private:
  std::vector<std::pair<Address, OwnedValue>> values_;
};

/** Reads the owners of one segment, a row at a time. Belongs to one thread. */
class OwnerReader {
 public:
  OwnerReader(const Instances& instances, uint32_t segment);

  /** These return false if there is no such row, and after a failure. */
  bool First();
  bool Next();
  /** Moves to the only row that can list a value at this address. */
  bool Seek(Address address);

  Slice key() const { return rows_->key(); }
  const std::vector<OwnedValue>& values() const { return values_; }
  const Status& status() const { return status_; }

 private:
  bool Decode();

  const uint32_t segment_;
  const std::string lower_, upper_;
  const Slice lower_bound_, upper_bound_;
  std::unique_ptr<rocksdb::Iterator> rows_;
  std::vector<OwnedValue> values_;
  Status status_;
};

struct LiveValue : OwnedValue {
  uint32_t checksum = 0;
};

/** Appends the values to which their owners still refer, in their order. */
Status FindLiveValues(const Instances& instances, std::span<const OwnedValue> values, std::vector<LiveValue>* live);

}  // namespace basalt
