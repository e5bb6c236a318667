#include "scripts/script-state.h"

#include <cstring>
#include <utility>

#include "base/assertion.h"
#include "scripts/library-checks.h"
#include "scripts/resp-values.h"
#include "scripts/script-environment.h"
#include "scripts/table-fields.h"

namespace basalt {
namespace {

constexpr size_t kNewBytesAtOnce = 8 * 1024 * 1024;
/** Where the registry keeps compiled scripts by name, and the functions of each library. */
const char kScripts[] = "basalt.scripts";
const char kLibraries[] = "basalt.libraries";

/** A script pauses after this many instructions of Lua's machine, which take about half a millisecond. */
constexpr int kInstructionsAtOnce = 50'000;
/** A library that loads pauses sooner, so that its time limit also holds if single instructions are slow. */
constexpr int kLoadingInstructionsAtOnce = 200;

/** The longest reply of a script, and the longest command. JavaScript can still make a string of it. */
constexpr size_t kMaxOutputBytes = 500 * 1024 * 1024;
/** The longest list of a library's functions. */
constexpr size_t kMaxFunctionListBytes = 16 * 1024 * 1024;
/** The memory of a longer output is freed when the next script begins. */
constexpr size_t kKeptOutputBytes = 1024 * 1024;

/** After this many scripts, Lua collects garbage for a moment, as in Redis. Its own collector runs besides. */
constexpr int kScriptsPerCollection = 50;

struct Compilation {
  const char* name;
  Slice code;
};

/** The text of an error. Unlike lua_tostring, this converts nothing, so it raises no error. */
const char* TextAt(lua_State* lua, int index, const char* otherwise) {
  return lua_type(lua, index) == LUA_TSTRING ? lua_tostring(lua, index) : otherwise;
}

}  // namespace

ScriptState::ScriptState(const std::string& version, size_t max_bytes) : max_bytes_(max_bytes) {
  lua_ = lua_newstate(Allocate, this);
  BASALT_ASSERT(lua_ != nullptr && stack_.is_valid(), "there is memory for a Lua state");
  ScriptEnvironment::Install(lua_, version);
  for (const char* name : {kScripts, kLibraries}) {
    lua_newtable(lua_);
    lua_setfield(lua_, LUA_REGISTRYINDEX, name);
  }
}

// A script that is suspended is not unwound. Lua frees its memory, and nothing else lies on its stack.
ScriptState::~ScriptState() { lua_close(lua_); }

ScriptState* ScriptState::Of(lua_State* lua) {
  void* state = nullptr;
  lua_getallocf(lua, &state);
  return static_cast<ScriptState*>(state);
}

void* ScriptState::Allocate(void* state, void* block, size_t old_bytes, size_t new_bytes) {
  ScriptState& self = *static_cast<ScriptState*>(state);
  if (new_bytes == 0) {
    self.used_bytes_ -= old_bytes;
    self.blocks_.Free(block, old_bytes);
    return nullptr;
  }
  if (self.is_limited_ && new_bytes > old_bytes && self.used_bytes_ + new_bytes - old_bytes > self.max_bytes_) {
    return nullptr;
  }
  // One instruction can join two huge strings. So a script that allocates much pauses before its next one.
  if (self.is_limited_ && self.is_running_ && new_bytes > old_bytes && (self.new_bytes_ += new_bytes) > kNewBytesAtOnce) {
    lua_sethook(self.lua_, ScriptEnvironment::Pause, LUA_MASKCOUNT, 1);
    self.new_bytes_ = 0;
    if (self.pauses_in_allocations_ && self.killed_.empty()) {
      self.request_ = kPause;
      self.stack_.Suspend();
    }
  }
  void* const moved = self.blocks_.Resize(block, old_bytes, new_bytes);
  if (moved != nullptr) self.used_bytes_ += new_bytes - old_bytes;
  return moved;
}

std::string ScriptState::Compile(const std::string& name, Slice code) {
  Compilation compilation{name.c_str(), code};
  is_limited_ = true;
  const int status = lua_cpcall(lua_, CompileProtected, &compilation);
  is_limited_ = false;
  if (status == 0) return {};
  const std::string error = TextAt(lua_, -1, "unknown error");
  lua_pop(lua_, 1);
  return error;
}

int ScriptState::CompileProtected(lua_State* lua) {
  const Compilation& compilation = *static_cast<const Compilation*>(lua_touserdata(lua, 1));
  lua_getfield(lua, LUA_REGISTRYINDEX, kScripts);
  if (LoadText(lua, compilation.code, "@user_script") != 0) return lua_error(lua);
  lua_setfield(lua, -2, compilation.name);
  return 0;
}

ScriptState::Request ScriptState::Run(const std::string& name, std::vector<Slice> words, size_t key_count, int protocol) {
  return Begin(Task::kScript, name, {}, std::move(words), key_count, protocol);
}

ScriptState::Request ScriptState::Load(const std::string& library, Slice code, bool is_new) {
  is_new_library_ = is_new;
  return Begin(Task::kLibrary, library, {}, {code}, 0, 2);
}

ScriptState::Request ScriptState::CallFunction(const std::string& library, const std::string& function,
                                               std::vector<Slice> words, size_t key_count, int protocol) {
  return Begin(Task::kFunction, library, function, std::move(words), key_count, protocol);
}

ScriptState::Request ScriptState::Begin(Task task, const std::string& name, const std::string& function,
                                        std::vector<Slice> words, size_t key_count, int protocol) {
  BASALT_ASSERT(!is_running_, "a state runs one script at a time");
  is_running_ = true;
  killed_.clear();
  task_ = task;
  name_ = name;
  function_ = function;
  words_ = std::move(words);
  key_count_ = key_count;
  protocol_ = protocol;
  script_protocol_ = 2;
  work_ = 0;
  if (output_.capacity() > kKeptOutputBytes) std::string().swap(output_);
  random_at_start_ = random_;
  stack_.Start(RunOnStack, this);
  return request_;
}

ScriptState::Request ScriptState::Resume(Slice reply) {
  BASALT_ASSERT(is_running_, "only a running script is resumed");
  answer_ = reply;
  stack_.Resume();
  return request_;
}

ScriptState::Request ScriptState::Kill(const std::string& error) {
  killed_ = error;
  const Request request = Resume(Slice());
  random_ = random_at_start_;
  return request;
}

void ScriptState::RunOnStack(void* state) {
  ScriptState& self = *static_cast<ScriptState*>(state);
  self.RunTask();
  self.is_running_ = false;
  self.request_ = kDone;
  self.stack_.Suspend();
}

// ── On the script's stack ───────────────────────────────────────────────────────────────────────────────────────────

void ScriptState::CountInstructions(lua_State* lua) {
  const int instructions = task_ == Task::kLibrary ? kLoadingInstructionsAtOnce : kInstructionsAtOnce;
  lua_sethook(lua, ScriptEnvironment::Pause, LUA_MASKCOUNT, instructions);
  new_bytes_ = 0;
}

void ScriptState::RunTask() {
  CountInstructions(lua_);
  const int status = lua_cpcall(lua_, RunProtected, nullptr);
  is_limited_ = false;
  if (status != 0) {
    const std::string cause = TextAt(lua_, -1, "execution failure");
    output_.clear();
    AppendError(Slice(killed_.empty() ? "ERR Error running script " + name_ + ", " + cause : killed_), &output_);
  }
  lua_settop(lua_, 0);
}

int ScriptState::RunProtected(lua_State* lua) {
  ScriptState& self = *Of(lua);
  self.is_limited_ = true;
  const int status = self.CallTask();
  self.is_limited_ = false;
  self.output_.clear();
  if (status != 0) {
    self.WriteFailure();
  } else if (self.task_ == Task::kLibrary) {
    lua_getfield(lua, LUA_REGISTRYINDEX, "basalt.registered");
    AppendReply(lua, 2, 2, kMaxFunctionListBytes, &self.output_);
  } else {
    AppendReply(lua, self.script_protocol_, self.protocol_, kMaxOutputBytes, &self.output_);
  }
  lua_settop(lua, 0);
  if (++self.scripts_since_collection_ < kScriptsPerCollection) return 0;
  self.scripts_since_collection_ = 0;
  lua_gc(lua, LUA_GCSTEP, kScriptsPerCollection);
  return 0;
}

int ScriptState::CallTask() {
  lua_settop(lua_, 0);
  lua_pushcfunction(lua_, ScriptEnvironment::DescribeError);
  ChooseGlobals();
  PushFunctionOfTask();
  if (!lua_isfunction(lua_, 2)) return LUA_ERRSYNTAX;
  if (task_ != Task::kFunction) return lua_pcall(lua_, 0, 1, 1);
  PushWords(0, key_count_);
  PushWords(key_count_, words_.size());
  return lua_pcall(lua_, 2, 1, 1);
}

void ScriptState::ChooseGlobals() {
  const bool is_new_library = task_ == Task::kLibrary && is_new_library_;
  if (is_new_library != shows_library_globals_) ScriptEnvironment::ShowGlobals(lua_, is_new_library);
  shows_library_globals_ = is_new_library;
  // A function must not see the arguments of an earlier script.
  if (task_ == Task::kScript) PushWords(0, key_count_);
  else lua_pushnil(lua_);
  ScriptEnvironment::SetGlobal(lua_, "KEYS");
  if (task_ == Task::kScript) PushWords(key_count_, words_.size());
  else lua_pushnil(lua_);
  ScriptEnvironment::SetGlobal(lua_, "ARGV");
}

/** Pushes the function to call, or the text of an error if there is none. */
void ScriptState::PushFunctionOfTask() {
  if (task_ == Task::kLibrary) {
    // While it loads, a library collects its functions and a description of each.
    lua_newtable(lua_);
    lua_setfield(lua_, LUA_REGISTRYINDEX, "basalt.registered");
    lua_getfield(lua_, LUA_REGISTRYINDEX, kLibraries);
    lua_newtable(lua_);
    lua_pushvalue(lua_, -1);
    lua_setfield(lua_, LUA_REGISTRYINDEX, "basalt.loading");
    lua_setfield(lua_, -2, name_.c_str());
    lua_pop(lua_, 1);
    LoadText(lua_, words_[0], "@user_function");
    return;
  }
  lua_getfield(lua_, LUA_REGISTRYINDEX, task_ == Task::kScript ? kScripts : kLibraries);
  lua_getfield(lua_, -1, name_.c_str());
  lua_remove(lua_, -2);
  if (task_ == Task::kFunction) {
    BASALT_ASSERT(lua_istable(lua_, -1), "a library is loaded before its functions are called");
    lua_getfield(lua_, -1, function_.c_str());
    lua_remove(lua_, -2);
    // A library may register other names each time it runs, for example with math.random.
    if (!lua_isfunction(lua_, -1)) luaL_error(lua_, "the library has not registered the function %s", function_.c_str());
  }
  BASALT_ASSERT(lua_isfunction(lua_, -1), "a script is compiled before it runs");
}

void ScriptState::PushWords(size_t from, size_t to) {
  lua_createtable(lua_, static_cast<int>(to - from), 0);
  for (size_t i = from; i < to; i++) {
    lua_pushlstring(lua_, words_[i].data(), words_[i].size());
    lua_rawseti(lua_, -2, static_cast<int>(i - from + 1));
  }
}

/** The error is on top of the stack: a table of DescribeError, or a text if even that has failed. */
void ScriptState::WriteFailure() {
  const int error = lua_gettop(lua_);
  const bool is_described = lua_istable(lua_, error);
  if (is_described) {
    for (const char* name : {"err", "source", "line"}) PushRawField(lua_, error, name);
    if (lua_isnumber(lua_, error + 1)) lua_tostring(lua_, error + 1);
  }
  // Nothing below raises an error.
  std::string text;
  if (!is_described) {
    const std::string start = task_ == Task::kLibrary ? "ERR Error compiling function: " : "ERR Error running script " + name_ + ", ";
    text = start + TextAt(lua_, error, "execution failure");
  } else {
    text = killed_.empty() ? TextAt(lua_, error + 1, "ERR unknown error") : killed_;
    if (task_ == Task::kLibrary) {
      text = "ERR Error registering functions: " + text;
    } else if (lua_isnumber(lua_, error + 3)) {
      text += " script: " + (task_ == Task::kFunction ? function_ : name_) + ", on " + TextAt(lua_, error + 2, "?") + ":" +
              std::to_string(lua_tointeger(lua_, error + 3)) + ".";
    }
  }
  AppendError(Slice(text), &output_);
}

void ScriptState::Ask(lua_State* lua, Request request, int first) {
  const uint32_t count = static_cast<uint32_t>(lua_gettop(lua) - first + 1);
  const size_t head_bytes = sizeof(uint32_t) * (1 + 2 * static_cast<size_t>(count));
  size_t bytes = head_bytes;
  for (int i = first; i <= lua_gettop(lua); i++) bytes += lua_objlen(lua, i);
  if (bytes > kMaxOutputBytes) luaL_error(lua, "the arguments are longer than 500 MiB");
  output_.resize(head_bytes);
  std::memcpy(&output_[0], &count, sizeof(count));
  for (uint32_t i = 0; i < count; i++) {
    size_t length = 0;
    const char* text = lua_tolstring(lua, first + static_cast<int>(i), &length);
    const uint32_t place[2] = {static_cast<uint32_t>(output_.size()), static_cast<uint32_t>(output_.size() + length)};
    output_.append(text, length);
    std::memcpy(&output_[sizeof(uint32_t) * (1 + 2 * static_cast<size_t>(i))], place, sizeof(place));
  }
  // The answer needs room, and thousands of words may have filled the stack.
  lua_settop(lua, first - 1);
  Wait(lua, request);
}

void ScriptState::Wait(lua_State* lua, Request request) {
  // A script that was killed never stops again, so `Kill` always returns kDone.
  if (killed_.empty()) {
    request_ = request;
    stack_.Suspend();
  }
  if (killed_.empty()) return;
  lua_createtable(lua, 0, 1);
  lua_pushlstring(lua, killed_.data(), killed_.size());
  lua_setfield(lua, -2, "err");
  lua_error(lua);
}

}  // namespace basalt
