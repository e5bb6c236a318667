// The record of a group that is being replaced by a snapshot, or removed. It is a row of the column family `snapshots`,
// under the group (u32). src/storage/engine/README.md defines the format. Pure functions.
#pragma once

#include <cstdint>
#include <string>

#include "formats/row-format.h"

namespace basalt {

struct GroupChange {
  enum Kind : uint8_t { kRestore = 1, kRemove = 2 };

  Kind kind = kRestore;
  // The rest belongs only to a restore: the state of the group afterwards.
  AppliedRecord applied;
  HardState hard_state;
  std::string configuration;
};

std::string EncodeGroupChange(const GroupChange& change);
bool DecodeGroupChange(Slice value, GroupChange* change);

}  // namespace basalt
