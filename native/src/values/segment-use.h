// Finds out which bytes of a segment are still needed: Raft entries that are not compacted, and live values. Safe on every thread.
#pragma once

#include <map>
#include <random>
#include <vector>

#include "log/group-table.h"
#include "values/value-owners.h"

namespace basalt {

struct SegmentUse {
  uint64_t entry_bytes = 0;
  /** By group. */
  std::map<uint32_t, uint64_t> value_bytes;

  /** The bytes that a move would copy. A value within a needed entry counts twice. */
  uint64_t bytes() const;
};

/** Estimates from a few random addresses. So writes need not account for the values that they replace. */
Status EstimateUse(const Instances& instances, const GroupTable& groups, const Segment& segment, std::mt19937_64* random,
                   SegmentUse* use);

struct SegmentContent {
  SegmentUse use;
  /** Rows of raft_log. */
  std::vector<OwnedValue> entries;
  std::vector<LiveValue> values;
  std::vector<std::string> owner_rows;
  /** If so, more references to the segment will come, and the lists are incomplete. */
  bool has_unapplied_entries = false;
};

/** Lists everything that refers to a closed segment. */
Status ListContent(const Instances& instances, const GroupTable& groups, uint32_t segment, SegmentContent* content);

}  // namespace basalt
