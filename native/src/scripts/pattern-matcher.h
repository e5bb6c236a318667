// Matches Lua's string patterns, with the results and errors of Lua 5.1.
//
// Lua's own matcher cannot be interrupted, and a short pattern can backtrack for years. This one counts its steps, so its
// script pauses like any other, and can be killed.
#pragma once

#include <cstddef>
#include <lua5.1/lua.hpp>

namespace basalt {

class ScriptState;

/** Lua's errors leave by longjmp, so the class owns nothing. The text and the pattern must stay on Lua's stack. */
class PatternMatcher {
 public:
  PatternMatcher(lua_State* lua, const char* text, size_t length);

  /** The end of the match that begins at `start`, or nullptr. As in Lua 5.1, a zero byte ends the pattern. */
  const char* MatchAt(const char* start, const char* pattern);

  /** Pushes a capture of the last match, which is [start, end). Without captures, capture 0 is the whole match. */
  void PushCapture(int number, const char* start, const char* end);
  /** Pushes all captures, and returns their number. Without captures, pushes the whole match unless `start` is nullptr. */
  int PushCaptures(const char* start, const char* end);

 private:
  struct Capture {
    enum Kind { kOpen, kClosed, kPosition } kind;
    const char* start;
    size_t length;
  };

  /** Each of these matches the rest of the pattern, and returns the end of the whole match or nullptr. */
  const char* Rest(const char* at, const char* pattern);
  const char* Longest(const char* at, const char* item, const char* item_end);
  const char* Shortest(const char* at, const char* item, const char* item_end);
  const char* OpenCapture(const char* at, const char* pattern, Capture::Kind kind);
  const char* CloseCapture(const char* at, const char* pattern);

  /** These match one item, and return its end in the text or nullptr. */
  const char* Balanced(const char* at, const char* pair);
  const char* Repeated(const char* at, char digit);

  /** An item stands for one character: a literal, `.`, a class such as `%a`, or a set in brackets. */
  const char* EndOfItem(const char* item);
  bool Accepts(const char* at, const char* item, const char* item_end);
  void Count(size_t steps);

  lua_State* const lua_;
  ScriptState* const state_;
  const char* const begin_;
  const char* const end_;
  size_t steps_ = 0;
  int capture_count_ = 0;
  Capture captures_[LUA_MAXCAPTURES];
};

}  // namespace basalt
