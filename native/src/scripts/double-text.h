// Writes a double as Redis 7.4 does. src/formats/resp/float-text.ts has the same rules, with examples.
#pragma once

#include <string>

namespace basalt {

std::string DoubleText(double value);

}  // namespace basalt
