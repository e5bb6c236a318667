// The few counters of RocksDB that the engine reports. RocksDB's own statistics keep about 200 for each core, and a read of one row
// raises more than ten of them (perf-reports/rows.md).
//
// Safe on every thread.
#pragma once

#include <memory>

#include "rocksdb/statistics.h"

namespace basalt {

/** Asking for a counter that is not in counters.cc is a bug. */
std::shared_ptr<rocksdb::Statistics> Counters();

}  // namespace basalt
