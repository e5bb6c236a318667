// Compares the blocks of table files with their checksums, for the background check. Safe on every thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "instances/instances.h"

namespace basalt {

struct LiveTable {
  std::string path;
  uint64_t bytes;
};

/** The tables that both instances use now. */
std::vector<LiveTable> LiveTables(const Instances& instances);

/** Reads the whole file. A table that a compaction has deleted meanwhile counts as intact. */
Status CheckTable(const std::string& path);

}  // namespace basalt
