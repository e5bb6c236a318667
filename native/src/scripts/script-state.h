// One Lua state, which runs one script at a time on a stack of its own.
//
// A script calls the server by suspending itself with a *request*. The owner answers it and resumes the script:
//
//   Run(…)      → kCall  "GET", "key"        the owner runs the command
//   Resume(…)   → kPause                     the script has run for a while; other work may go first
//   Resume()    → kDone  "+OK\r\n"           the reply to the client
//
// Whatever may raise a Lua error runs within a protected call, because Lua would end the process otherwise. An error is a
// longjmp, so no C++ object with a destructor may be alive in between.
//
// No JavaScript is ever called from the script's stack. The state keeps compiled scripts and libraries. Not thread-safe.
#pragma once

#include <lua5.1/lua.hpp>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "scripts/script-stack.h"
#include "scripts/small-blocks.h"

namespace basalt {

class ScriptState {
 public:
  /** The numbers are shared with src/storage/addon/native-scripts.ts. */
  enum Request {
    kDone = 0,
    /** Run a command and answer in RESP2. */
    kCall = 1,
    kPause = 2,
    kLog = 3,
    kSha1 = 4,
    kCheckCommand = 5,
    /** Run a command and answer in RESP3, because the script has called redis.setresp(3). */
    kCallWithResp3 = 6,
  };

  /** `version` is the version of Redis that scripts see. Beyond `max_bytes` a script gets Lua's error "not enough memory". */
  ScriptState(const std::string& version, size_t max_bytes);
  ~ScriptState();
  ScriptState(const ScriptState&) = delete;
  ScriptState& operator=(const ScriptState&) = delete;

  /** Compiles a script and keeps it as `name`. Returns the error, or an empty string. */
  std::string Compile(const std::string& name, Slice code);

  /** Runs a script, whose globals KEYS and ARGV are the first `key_count` of `words` and the others. */
  Request Run(const std::string& name, std::vector<Slice> words, size_t key_count, int protocol);
  /**
   * Runs the code of a library, which registers functions. The reply lists them: name, description, flags. A library that
   * `is_new` sees only the globals that Redis shows to it.
   */
  Request Load(const std::string& library, Slice code, bool is_new);
  /** Calls a function of a loaded library. */
  Request CallFunction(const std::string& library, const std::string& function, std::vector<Slice> words, size_t key_count,
                       int protocol);
  /** Answers the last request with a RESP value; kPause and kLog need none. */
  Request Resume(Slice reply);
  /**
   * Ends the script with an error that it cannot catch. math.random continues as if the script had not run, so that it can
   * run again and make the same choices.
   */
  Request Kill(const std::string& error);

  /** Sets the state of math.random, which has 48 bits. Returns the one before. */
  uint64_t SwapRandom(uint64_t random) { return std::exchange(random_, random); }

  /**
   * The content of the last request. For kDone it is a reply in RESP. For others it is a list of words: their number (u32
   * in the machine's order), start and end of each, then the bytes.
   */
  const std::string& output() const { return output_; }
  size_t used_bytes() const { return used_bytes_; }
  /** Then no function may catch the script's error. */
  bool is_killed() const { return !killed_.empty(); }

  /** The state to which a Lua state belongs. */
  static ScriptState* Of(lua_State* lua);
  /**
   * Called on the script's stack by C code that may run for long, in which Lua counts no instructions. A unit is about one
   * value. Pauses the script from time to time, and raises an error if it was killed meanwhile.
   */
  void CountWork(lua_State* lua, int units) {
    work_ += units;
    if (work_ < kWorkAtOnce) return;
    work_ = 0;
    Wait(lua, kPause);
  }

  /** The same for a pass over a string. */
  void CountBytes(lua_State* lua, size_t bytes) { CountWork(lua, 1 + static_cast<int>(bytes / kBytesPerUnit)); }

  /**
   * For foreign C code that builds many values and cannot call `CountWork`: the script pauses inside its allocations. That raises no error,
   * so call `CountWork` afterwards.
   */
  void PauseInAllocations(bool pauses) { pauses_in_allocations_ = pauses; }

 private:
  friend class RedisTable;
  friend class ScriptEnvironment;

  static constexpr int kWorkAtOnce = 20'000;
  static constexpr size_t kBytesPerUnit = 64;

  enum class Task { kScript, kLibrary, kFunction };

  static void* Allocate(void* state, void* block, size_t old_bytes, size_t new_bytes);
  static void RunOnStack(void* state);
  static int CompileProtected(lua_State* lua);
  /** Runs the task and writes its reply to `output_`. */
  void RunTask();
  /** Makes `lua` pause after its usual number of instructions. */
  void CountInstructions(lua_State* lua);
  static int RunProtected(lua_State* lua);
  /** Calls the function of the task. Leaves its result or its error on top, and returns Lua's status. */
  int CallTask();
  void ChooseGlobals();
  void PushFunctionOfTask();
  void PushWords(size_t from, size_t to);
  void WriteFailure();
  Request Begin(Task task, const std::string& name, const std::string& function, std::vector<Slice> words,
                size_t key_count, int protocol);
  /** Called on the script's stack: makes the words from `first` on the stack of `lua` a request, and waits. */
  void Ask(lua_State* lua, Request request, int first);
  /** Called on the script's stack: suspends it, and raises an error if it was killed meanwhile. */
  void Wait(lua_State* lua, Request request);

  SmallBlocks blocks_;
  lua_State* lua_ = nullptr;
  ScriptStack stack_;
  std::string output_;
  Request request_ = kDone;
  /** The answer to the last request. Valid only until the script continues. */
  Slice answer_;
  bool is_running_ = false;
  /** The memory limit holds. It does not while a result or an error is written, which must work in a full state. */
  bool is_limited_ = false;
  bool pauses_in_allocations_ = false;
  bool is_new_library_ = false;
  bool shows_library_globals_ = false;
  int work_ = 0;
  /** Not empty once the script was told to end. */
  std::string killed_;
  Task task_ = Task::kScript;
  std::string name_;
  std::string function_;
  std::vector<Slice> words_;
  size_t key_count_ = 0;
  int protocol_ = 2;
  int script_protocol_ = 2;
  size_t used_bytes_ = 0;
  /** The bytes that were allocated since the instructions were last counted from zero. */
  size_t new_bytes_ = 0;
  const size_t max_bytes_;
  /** The state of math.random, now and when the script began. */
  uint64_t random_ = 0;
  uint64_t random_at_start_ = random_;
  int scripts_since_collection_ = 0;
};

}  // namespace basalt
