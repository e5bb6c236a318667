#include "scripts/redis-table.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstring>
#include <string_view>

#include "scripts/double-text.h"
#include "scripts/resp-values.h"
#include "scripts/script-state.h"
#include "scripts/table-fields.h"
#include "scripts/whole-number.h"

namespace basalt {
namespace {

/** Raises an error that a script sees as a table, as it sees the errors of commands. */
int Fail(lua_State* lua, const char* text) {
  lua_createtable(lua, 0, 1);
  lua_pushstring(lua, text);
  lua_setfield(lua, -2, "err");
  return lua_error(lua);
}

/** Pushes the first word as the error's code, or ERR if there is only one, and then the rest without line ends around it. */
void PushErrorText(lua_State* lua, std::string_view text) {
  if (text.starts_with('-')) text.remove_prefix(1);
  const size_t space = text.find(' ');
  const std::string_view code = space == text.npos ? "ERR " : text.substr(0, space + 1);
  if (space != text.npos) text.remove_prefix(space + 1);
  text.remove_prefix(std::min(text.find_first_not_of("\r\n"), text.size()));
  lua_pushlstring(lua, code.data(), code.size());
  lua_pushlstring(lua, text.data(), text.find_last_not_of("\r\n") + 1);
  lua_concat(lua, 2);
}

int ErrorReply(lua_State* lua, const char* field) {
  if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING) {
    lua_createtable(lua, 0, 1);
    lua_pushstring(lua, "ERR wrong number or type of arguments");
    lua_setfield(lua, -2, "err");
    return 1;
  }
  lua_createtable(lua, 0, 1);
  if (std::strcmp(field, "ok") == 0) lua_pushvalue(lua, 1);
  else PushErrorText(lua, lua_tostring(lua, 1));
  lua_setfield(lua, -2, field);
  return 1;
}

int MakeError(lua_State* lua) { return ErrorReply(lua, "err"); }
int MakeStatus(lua_State* lua) { return ErrorReply(lua, "ok"); }

/** Effects are always replicated, so this has no other result. */
int ReplicateCommands(lua_State* lua) {
  lua_pushboolean(lua, 1);
  return 1;
}

/** Pushes a list of the flags in argument 1 of register_function. It is a copy, which the library cannot change later. */
void PushFlags(lua_State* lua) {
  lua_newtable(lua);
  PushRawField(lua, 1, "flags");
  for (int i = 1; lua_istable(lua, -1); i++) {
    lua_rawgeti(lua, -1, i);
    if (lua_isnil(lua, -1)) {
      lua_pop(lua, 1);
      break;
    }
    if (lua_type(lua, -1) != LUA_TSTRING) Fail(lua, "ERR unknown flag given");
    lua_rawseti(lua, -3, i);
  }
  lua_pop(lua, 1);
}

/** No debugger runs. */
int NoBreakpoint(lua_State* lua) {
  lua_pushboolean(lua, 0);
  return 1;
}

int Nothing(lua_State*) { return 0; }

}  // namespace

void RedisTable::Push(lua_State* lua, const std::string& version) {
  lua_createtable(lua, 0, 32);
  SetFunction(lua, "call", Call);
  SetFunction(lua, "pcall", ProtectedCall);
  SetFunction(lua, "log", Log);
  SetFunction(lua, "sha1hex", Sha1Hex);
  SetFunction(lua, "acl_check_cmd", CheckCommand);
  SetFunction(lua, "setresp", SetProtocol);
  SetFunction(lua, "error_reply", MakeError);
  SetFunction(lua, "status_reply", MakeStatus);
  SetFunction(lua, "replicate_commands", ReplicateCommands);
  SetFunction(lua, "register_function", RegisterFunction);
  SetFunction(lua, "breakpoint", NoBreakpoint);
  SetFunction(lua, "debug", Nothing);
  SetFunction(lua, "set_repl", [](lua_State* l) -> int {
    if (lua_gettop(l) != 1) return Fail(l, "ERR redis.set_repl() requires one argument.");
    const int64_t flags = WholeNumber(lua_tonumber(l, 1));
    if ((flags & ~3) != 0) {
      return Fail(l, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
    }
    return 0;
  });
  const char* const levels[] = {"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"};
  for (int level = 0; level < 4; level++) SetNumber(lua, levels[level], level);
  SetNumber(lua, "REPL_NONE", 0);
  SetNumber(lua, "REPL_AOF", 1);
  SetNumber(lua, "REPL_SLAVE", 2);
  SetNumber(lua, "REPL_REPLICA", 2);
  SetNumber(lua, "REPL_ALL", 3);
  lua_pushstring(lua, version.c_str());
  lua_setfield(lua, -2, "REDIS_VERSION");
  int major = 0, minor = 0, patch = 0;
  std::sscanf(version.c_str(), "%d.%d.%d", &major, &minor, &patch);
  SetNumber(lua, "REDIS_VERSION_NUM", (major << 16) | (minor << 8) | patch);
}

int RedisTable::Call(lua_State* lua) { return CallCommand(lua, true); }
int RedisTable::ProtectedCall(lua_State* lua) { return CallCommand(lua, false); }

namespace {

/** Writes an argument of a command, and returns its length. It has no negative zero, but a negative NaN, as in Redis. */
size_t WriteNumber(double value, char* text, size_t size) {
  if (std::isnan(value)) return static_cast<size_t>(std::snprintf(text, size, "%g", value));
  return DoubleText(value == 0 ? 0 : value).copy(text, size);
}

/** Turns the arguments into the words of a command. Returns the text of an error, or nullptr. */
const char* MakeWords(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count == 0) return "ERR Please specify at least one argument for this redis lib call";
  for (int i = 1; i <= count; i++) {
    const int type = lua_type(lua, i);
    if (type == LUA_TSTRING) continue;
    if (type != LUA_TNUMBER) return "ERR Lua redis lib command arguments must be strings or integers";
    char text[64];
    lua_pushlstring(lua, text, WriteNumber(lua_tonumber(lua, i), text, sizeof(text)));
    lua_replace(lua, i);
  }
  return nullptr;
}

}  // namespace

int RedisTable::CallCommand(lua_State* lua, bool raises) {
  ScriptState* const state = ScriptState::Of(lua);
  const bool is_loading = state->task_ == ScriptState::Task::kLibrary;
  const char* const error = is_loading ? "ERR redis.call/pcall can only be called inside a script invocation" : MakeWords(lua);
  if (error != nullptr) {
    if (raises) return Fail(lua, error);
    lua_createtable(lua, 0, 1);
    lua_pushstring(lua, error);
    lua_setfield(lua, -2, "err");
    return 1;
  }
  state->Ask(lua, state->script_protocol_ == 3 ? ScriptState::kCallWithResp3 : ScriptState::kCall, 1);
  const bool isError = state->answer_[0] == '-';
  PushReply(lua, state->answer_);
  if (!isError) return 1;
  lua_pushboolean(lua, 1);
  lua_setfield(lua, -2, "ignore_error_stats_update");
  return raises ? lua_error(lua) : 1;
}

int RedisTable::Log(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count < 2) return Fail(lua, "ERR redis.log() requires two arguments or more.");
  if (!lua_isnumber(lua, 1)) return Fail(lua, "ERR First argument must be a number (log level).");
  const int64_t level = WholeNumber(lua_tonumber(lua, 1));
  if (level < 0 || level > 3) return Fail(lua, "ERR Invalid log level.");
  for (int i = 2; i <= count; i++) {
    if (lua_isstring(lua, i)) continue;
    lua_pushstring(lua, "");
    lua_replace(lua, i);
  }
  ScriptState::Of(lua)->Ask(lua, ScriptState::kLog, 1);
  return 0;
}

int RedisTable::Sha1Hex(lua_State* lua) {
  if (lua_gettop(lua) != 1) return Fail(lua, "ERR wrong number of arguments");
  if (!lua_isstring(lua, 1)) {
    lua_pushstring(lua, "");
    lua_replace(lua, 1);
  }
  ScriptState* const state = ScriptState::Of(lua);
  state->Ask(lua, ScriptState::kSha1, 1);
  PushReply(lua, state->answer_);
  return 1;
}

int RedisTable::CheckCommand(lua_State* lua) {
  if (const char* const error = MakeWords(lua)) return Fail(lua, error);
  ScriptState* const state = ScriptState::Of(lua);
  state->Ask(lua, ScriptState::kCheckCommand, 1);
  const bool isError = state->answer_[0] == '-';
  PushReply(lua, state->answer_);
  if (isError) return lua_error(lua);
  lua_pushboolean(lua, lua_tonumber(lua, -1) != 0);
  return 1;
}

int RedisTable::SetProtocol(lua_State* lua) {
  if (lua_gettop(lua) != 1) return Fail(lua, "ERR redis.setresp() requires one argument.");
  const double version = lua_tonumber(lua, 1);
  if (version != 2 && version != 3) return Fail(lua, "ERR RESP version must be 2 or 3.");
  ScriptState::Of(lua)->script_protocol_ = static_cast<int>(version);
  return 0;
}

/**
 * register_function(name, callback), or with a table of named arguments: function_name, callback, description, flags.
 * Adds {name, description or false, {flag …}} to the list of registered functions.
 */
int RedisTable::RegisterFunction(lua_State* lua) {
  ScriptState* const state = ScriptState::Of(lua);
  if (state->task_ != ScriptState::Task::kLibrary) {
    return Fail(lua, "ERR redis.register_function can only be called on FUNCTION LOAD command");
  }
  const int count = lua_gettop(lua);
  if (count != 1 && count != 2) {
    return Fail(lua, "ERR wrong number of arguments to redis.register_function");
  }
  if (count == 2) {
    if (lua_type(lua, 2) != LUA_TFUNCTION) {
      return Fail(lua, "ERR second argument to redis.register_function must be a function");
    }
    lua_createtable(lua, 0, 2);
    lua_pushvalue(lua, 1);
    lua_setfield(lua, -2, "function_name");
    lua_pushvalue(lua, 2);
    lua_setfield(lua, -2, "callback");
    lua_replace(lua, 1);
    lua_settop(lua, 1);
  } else if (!lua_istable(lua, 1)) {
    return Fail(lua, "ERR calling redis.register_function with a single argument is only applicable to Lua table "
                     "(representing named arguments).");
  }
  lua_pushnil(lua);
  while (lua_next(lua, 1) != 0) {
    const char* name = lua_type(lua, -2) == LUA_TSTRING ? lua_tostring(lua, -2) : nullptr;
    if (name == nullptr) return Fail(lua, "ERR named argument key given to redis.register_function is not a string");
    const int type = lua_type(lua, -1);
    if (std::strcmp(name, "function_name") == 0) {
      if (type != LUA_TSTRING) {
        return Fail(lua, "ERR function_name argument given to redis.register_function must be a string");
      }
    } else if (std::strcmp(name, "description") == 0) {
      if (type != LUA_TSTRING) {
        return Fail(lua, "ERR description argument given to redis.register_function must be a string");
      }
    } else if (std::strcmp(name, "callback") == 0) {
      if (type != LUA_TFUNCTION) {
        return Fail(lua, "ERR callback argument given to redis.register_function must be a function");
      }
    } else if (std::strcmp(name, "flags") == 0) {
      if (type != LUA_TTABLE) {
        return Fail(lua, "ERR flags argument to redis.register_function must be a table representing function flags");
      }
    } else {
      return Fail(lua, "ERR unknown argument given to redis.register_function");
    }
    lua_pop(lua, 1);
  }
  PushRawField(lua, 1, "function_name");
  if (lua_isnil(lua, -1)) return Fail(lua, "ERR redis.register_function must get a function name argument");
  PushRawField(lua, 1, "callback");
  if (lua_isnil(lua, -1)) return Fail(lua, "ERR redis.register_function must get a callback argument");

  // Stack: arguments, name, callback.
  lua_getfield(lua, LUA_REGISTRYINDEX, "basalt.loading");
  lua_pushvalue(lua, 2);
  lua_rawget(lua, -2);
  if (!lua_isnil(lua, -1)) return Fail(lua, "ERR Function already exists in the library");
  lua_pop(lua, 1);
  lua_pushvalue(lua, 2);
  lua_pushvalue(lua, 3);
  lua_rawset(lua, -3);
  lua_pop(lua, 1);

  lua_getfield(lua, LUA_REGISTRYINDEX, "basalt.registered");
  lua_createtable(lua, 3, 0);
  lua_pushvalue(lua, 2);
  lua_rawseti(lua, -2, 1);
  PushRawField(lua, 1, "description");
  if (lua_isnil(lua, -1)) {
    lua_pop(lua, 1);
    lua_pushboolean(lua, 0);
  }
  lua_rawseti(lua, -2, 2);
  PushFlags(lua);
  lua_rawseti(lua, -2, 3);
  lua_rawseti(lua, -2, static_cast<int>(lua_objlen(lua, -2)) + 1);
  return 0;
}

}  // namespace basalt
