// Lays patches over a chunk of a string. src/storage/engine/README.md, "Strings", has the format. Any thread may call this.
#pragma once

#include "kernels/vectors.h"

namespace basalt {

/** Fills `target` with the bytes from `from` on. Zeros follow a short chunk. Returns false if a patch is cut short. */
bool ReadPatched(ReadBytes chunk, ReadBytes patches, size_t from, WrittenBytes target);

}  // namespace basalt
