// Compares the blocks of tables and the records of segments with their checksums, for the background check. Safe on every thread.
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

/** The tables and segments that are in use now. */
std::vector<LiveTable> LiveTables(const Instances& instances);

/** Reads the whole file. One that was deleted or reused meanwhile counts as intact. */
Status CheckTable(const Instances& instances, const std::string& path);

}  // namespace basalt
