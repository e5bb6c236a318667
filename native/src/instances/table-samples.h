// Each table of the data carries some of its rows as samples, at equal distances in bytes. The share of samples that are
// no longer current is the share of the table that a compaction would free. src/storage/engine/README.md has the format.
//
// Safe on every thread.
#pragma once

#include <memory>
#include <vector>

#include "base/bytes.h"
#include "rocksdb/table_properties.h"

namespace basalt {

struct RowSample {
  Slice key;
  /** CRC32C of the value. A deletion has an empty value. */
  uint32_t checksum;
};

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> SampleCollectors();
/** The keys point into `properties`. Empty if the table has no samples in a known format. */
std::vector<RowSample> SamplesOf(const rocksdb::UserCollectedProperties& properties);

}  // namespace basalt
