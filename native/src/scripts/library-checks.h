// Checks in front of the functions of the system's Lua, cjson and bit that a script could use to damage memory.
//
// Redis repairs its own copies of these libraries. Basalt links the system's, so it keeps the harmful arguments away:
//
// | function | fault | check |
// | --- | --- | --- |
// | load, loadstring | compiled code is not verified | all code is read as text |
// | load | a reader function can free the chunk's name (CVE-2025-49844) | the reader ends before the parser begins |
// | load, loadstring | counters of the lexer overflow at 1 GiB (CVE-2025-46819) | code has at most 64 MiB |
// | unpack | the number of results overflows (CVE-2025-46817) | it is counted in 64 bits |
// | bit.tohex | the width -2^31 cannot be negated (CVE-2024-31449) | it becomes -8, which means the same |
// | string.find, match, gmatch, gsub | a pattern overflows the C stack, or backtracks for years | pattern-functions.h replaces them |
// | table.sort, and functions over long strings and tables | they count as one instruction | their work is counted, so the script pauses |
// | string.rep, table.insert | a loop of 2^31 steps that does nothing | it is left out, or refused |
//
// json-checks.h does the same for cjson.encode.
#pragma once

#include <lua5.1/lua.hpp>

#include "base/bytes.h"

namespace basalt {

/** Installs the checks. The real table of the globals is on top of the stack, and stays there. */
void InstallLibraryChecks(lua_State* lua);

/**
 * Compiles source code, and pushes the function or the text of an error. Returns Lua's status. May raise an error when
 * memory is short.
 */
int LoadText(lua_State* lua, Slice code, const char* name);

}  // namespace basalt
