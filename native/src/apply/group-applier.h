// Turns log entries of one group into RocksDB writes. It collects the operations of complete entries until the apply
// thread writes them, with the new applied record, in one atomic write.
//
// Each entry must continue the applied record: the next index, the same or a later term, a payload evaluated in the
// entry's own term, and a rising clock. The applier never decides anything. An entry that breaks a rule is damaged.
//
// A large batch is split into fragments, one entry each. They are applied together once the last one arrives. An entry
// of another term drops them.
//
// Example: entries 7, 8 and 9 are fragments 0, 1 and 2 of one batch. After entry 8 nothing is collected, `next_index`
// is 9 and the record is still at 6. Entry 9 completes the batch and moves the record to 9.
//
// Entries without operations may stand between fragments, because the Raft core creates such entries itself. They count
// as applied together with the batch.
//
// Only for the apply thread.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "apply/deleted-ranges.h"
#include "formats/payload.h"
#include "formats/row-format.h"
#include "instances/instances.h"
#include "log/held-entries.h"
#include "rocksdb/write_batch.h"
#include "values/value-owners.h"

namespace basalt {

class GroupApplier {
 public:
  GroupApplier(uint32_t group, const AppliedRecord& applied)
      : group_(group), record_(applied), taken_through_(applied.index) {}

  /** The index of the entry that Add expects. */
  uint64_t next_index() const { return taken_through_ + 1; }
  /** The applied record that will be valid once the collected entries are written. */
  const AppliedRecord& record() const { return record_; }

  /** Adds the next entry. Returns a description of the damage, or nullptr. */
  const char* Add(HeldEntry entry);

  bool has_collected() const { return collected_count_ > 0; }
  uint64_t collected_entries() const { return collected_count_; }
  size_t collected_operations() const { return operations_.size(); }
  size_t collected_bytes() const { return collected_bytes_; }

  /**
   * Packs the collected operations and the applied record. Returns the number of operations written.
   *
   * A delete-range is a barrier. Between two barriers, operations are sorted by key and only the last one of each key
   * is written, because the memtable inserts neighbouring keys faster.
   */
  size_t Pack(const Instances& instances, rocksdb::WriteBatch* batch);
  /** The operations that Pack has written, in their order. */
  const std::vector<const Operation*>& packed() const { return packed_; }
  /** Returns the ranges that the packed operations delete. */
  std::vector<DeletedRange> TakeDeletedRanges() { return std::move(deleted_ranges_); }
  /** Forgets the packed entries, and frees buffers that an unusually large write has grown. */
  void Clear();
  /** Capacity of all buffers in bytes, for tests. */
  size_t capacity_bytes() const;

 private:
  const char* Take(HeldEntry entry);
  const char* AddPayload(HeldEntry entry);
  const char* CheckHeader(const PayloadHeader& header, uint64_t term) const;
  void DropFragments();
  void Collect(HeldEntry entry, uint64_t hlc);

  /** Sorts operations by the first 16 bytes of the key, then by the rest of the key, then by age. */
  struct SortKey {
    uint64_t first;
    uint64_t second;
    uint32_t position;
  };
  void NoteDeletedRange(const Operation& operation);
  size_t PackSorted(size_t begin, size_t end, const Instances& instances, rocksdb::WriteBatch* batch);
  void PackOne(const Operation& operation, const Instances& instances, rocksdb::WriteBatch* batch);

  const uint32_t group_;
  AppliedRecord record_;

  std::vector<Operation> operations_;
  std::vector<DeletedRange> deleted_ranges_;
  ReferenceWriter references_;
  std::vector<SortKey> sort_keys_;
  std::vector<const Operation*> packed_;
  /** The memory that the operations point into. */
  std::vector<Block> blocks_;
  uint64_t collected_count_ = 0;
  size_t collected_bytes_ = 0;

  /** The last entry added. It is ahead of the record while fragments are held. */
  uint64_t taken_through_;
  std::vector<HeldEntry> held_entries_;
  std::vector<Operation> held_operations_;
  uint32_t held_fragments_ = 0;
  uint64_t held_term_ = 0;
  uint64_t held_hlc_ = 0;
};

}  // namespace basalt
