// One submitted log batch in decoded form. The log thread writes it atomically and reports its ticket after the sync.
//
// Payloads are copied exactly once, into blocks with room for the rest of each raft_log row. HeldEntries share these
// blocks. A block holds about 1 MiB, so one entry that is held for long keeps little else in memory.
//
// Plain data without a lock. It belongs to one thread at a time.
#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.h"
#include "formats/row-format.h"
#include "log/held-entries.h"

namespace basalt {

struct LogChange {
  enum Kind : uint8_t { kAppend = 1, kHardState = 2, kCutSuffix = 3, kCompact = 4, kConfiguration = 5 };

  Kind kind = kAppend;
  uint8_t entry_type = 0;
  uint32_t group = 0;
  /** Append: the new entry. Cut: the first entry removed. Compaction: the last entry removed. */
  uint64_t index = 0;
  uint64_t term = 0;
  /** The range of entries that a cut or a compaction removes. GroupTable fills it in. It is empty if first > last. */
  uint64_t first_removed = 1;
  uint64_t last_removed = 0;
  HardState hard_state;
  /** An append's raft_log row with room around the payload, or the bytes of a configuration. */
  char* bytes = nullptr;
  size_t length = 0;
  /** The memory that `bytes` points into. */
  Block block;
  /** Where an append was written, if in a segment. */
  uint64_t address = 0;
};

struct LogWork {
  uint64_t ticket = 0;
  std::vector<LogChange> changes;
  size_t bytes = 0;
  /** The position of this log batch in GroupTable's order of submissions. */
  uint64_t submission = 0;
};

/**
 * Decodes the control buffer of src/storage/engine/log-batch.ts and copies the bytes that it refers to. The buffer comes from
 * this process, so a malformed record is a broken invariant.
 */
LogWork DecodeLogBatch(Slice control, const std::vector<Slice>& payloads);

}  // namespace basalt
