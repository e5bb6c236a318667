// string.find, match, gmatch and gsub, on a matcher that lets its script pause (pattern-matcher.h).
#pragma once

#include <lua5.1/lua.hpp>

namespace basalt {

/** Replaces these functions in the table `string`, which is on top of the stack. */
void InstallPatternFunctions(lua_State* lua);

}  // namespace basalt
