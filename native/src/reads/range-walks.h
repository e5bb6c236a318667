// Long reads over a group's data, which run on loader threads: the sample of how many rows each slot has, and the search
// for garbage that the sweeper may reclaim. test/sim/storage/row-reads.ts must give the same answers.
//
// Samples run in parts. Both read a snapshot and leave the block cache as it is.
//
// The search for garbage visits tombstones (0x40), then headers (0x10), then elements (0x11). It reads only the first header
// of each database, and the first row of each element prefix or dropped database. One seek skips the rest. A live hash of a
// million fields therefore costs one row.
//
// Every function may run on any thread. A request and its result belong to one thread at a time.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "base/outcome.h"
#include "instances/instances.h"
#include "instances/snapshots.h"

namespace basalt {

struct SlotSampleRequest {
  uint32_t group = 0;
  uint32_t database = 0;
  uint32_t to_slot = 0;
  /** The most rows to read in each slot. */
  uint32_t max_rows = 0;
  SnapshotHandle snapshot;
};

/** The number of header rows read in a slot, and the hash of the last one. */
struct SlotSample {
  uint32_t slot = 0;
  uint32_t rows = 0;
  uint32_t last_hash = 0;
};

/** The progress of a sample. */
struct SlotSamples {
  /** Slots that have rows, in ascending order. */
  std::vector<SlotSample> slots;
  /** Start of the next part. The caller sets the first one. */
  uint32_t next_slot = 0;
  bool done = false;
};

/** Samples the next part, some thousand slots. One seek skips the unread rows of a slot. */
Outcome SampleSlots(const Instances& instances, const SlotSampleRequest& request, const std::atomic<bool>& stop,
                    SlotSamples* samples);

struct GarbageRequest {
  uint32_t group = 0;
  /** Where to continue. Empty starts a new pass. */
  std::string from;
  uint64_t max_rows = 0;
  /** Physical ids of the databases that exist. */
  std::vector<uint32_t> databases;
  SnapshotHandle snapshot;
};

struct Garbage {
  std::vector<std::string> orphans;
  std::vector<uint32_t> databases;
  /** Where the next call continues. Empty at the end of the pass. */
  std::string next;
  uint64_t rows_examined = 0;
};

Outcome FindGarbage(const Instances& instances, const GarbageRequest& request, Garbage* garbage);

}  // namespace basalt
