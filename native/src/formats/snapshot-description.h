// The description of a group snapshot: its group, its last applied entry, and the length and checksum of each file.
// src/storage/engine/README.md defines the format, and src/storage/engine/group-snapshot.ts has the same codec. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "formats/row-format.h"

namespace basalt {

/** The column family whose rows a file replaces. The numbers are stored. */
enum class SnapshotFamily : uint8_t { kKeyValues = 1, kTombstones = 2 };

struct SnapshotFile {
  SnapshotFamily family = SnapshotFamily::kKeyValues;
  uint64_t bytes = 0;
  /** CRC32C of the whole file. */
  uint32_t checksum = 0;
};

struct SnapshotDescription {
  uint32_t group = 0;
  uint64_t id = 0;
  AppliedRecord applied;
  std::vector<SnapshotFile> files;
};

std::string EncodeSnapshotDescription(const SnapshotDescription& description);
bool DecodeSnapshotDescription(Slice bytes, SnapshotDescription* description);

}  // namespace basalt
