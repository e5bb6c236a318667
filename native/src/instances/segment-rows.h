// The rows of the log instance that describe the segments. A file without a row is garbage.
//
//   0 u32                     → format u8 ‖ secret u64
//   segment u32               → format u8 ‖ end u32
//   segment u32 ‖ group u32   → format u8 ‖ first index u64 ‖ last index u64 ‖ bytes u64
//
// Safe on every thread.
#pragma once

#include <map>

#include "instances/instances.h"
#include "rocksdb/write_batch.h"

namespace basalt {

/** The entries of one group that were written to one segment. Some may have been cut or compacted since. */
struct EntrySpan {
  uint64_t first = UINT64_MAX;
  uint64_t last = 0;
  uint64_t bytes = 0;
};
/** By group. */
using EntrySpans = std::map<uint32_t, EntrySpan>;

Status PutSecret(const Instances& instances, rocksdb::WriteBatch* rows);
Status PutSegmentEnd(const Instances& instances, Address end, rocksdb::WriteBatch* rows);
Status PutEntrySpan(const Instances& instances, uint32_t segment, uint32_t group, const EntrySpan& span,
                    rocksdb::WriteBatch* rows);
Status DeleteSegmentRows(const Instances& instances, uint32_t segment, rocksdb::WriteBatch* rows);
/**
 * Reserves the numbers of the segments that a replayed record deletes. Their files may be gone, but a later start can find their
 * rows until that record is flushed.
 */
Status ReserveDeletedSegments(const Instances& instances, const rocksdb::WriteBatch& rows);

/** Reads the end of each segment, and sets the secret of the segments if there is one. */
Status ReadSegmentEnds(const Instances& instances, std::map<uint32_t, uint32_t>* ends);
Status ReadEntrySpans(const Instances& instances, uint32_t segment, EntrySpans* spans);

}  // namespace basalt
