#include "scripts/pattern-matcher.h"

#include <cctype>
#include <cstring>

#include "scripts/script-state.h"

namespace basalt {
namespace {

/** About this many steps of the matcher take as long as a unit of `CountWork`. */
constexpr size_t kStepsPerUnit = 16;

unsigned char ByteAt(const char* at) { return static_cast<unsigned char>(*at); }

/** `name` follows a percent sign. A capital letter negates its class, and any other character stands for itself. */
bool IsInClass(unsigned char byte, unsigned char name) {
  const bool is_negated = name >= 'A' && name <= 'Z';
  switch (is_negated ? name + ('a' - 'A') : name) {
    case 'a': return (std::isalpha(byte) != 0) != is_negated;
    case 'c': return (std::iscntrl(byte) != 0) != is_negated;
    case 'd': return (std::isdigit(byte) != 0) != is_negated;
    case 'l': return (std::islower(byte) != 0) != is_negated;
    case 'p': return (std::ispunct(byte) != 0) != is_negated;
    case 's': return (std::isspace(byte) != 0) != is_negated;
    case 'u': return (std::isupper(byte) != 0) != is_negated;
    case 'w': return (std::isalnum(byte) != 0) != is_negated;
    case 'x': return (std::isxdigit(byte) != 0) != is_negated;
    case 'z': return (byte == 0) != is_negated;
    default: return byte == name;
  }
}

/** The set is [open, end), with its brackets. */
bool IsInSet(unsigned char byte, const char* open, const char* end) {
  const char* const close = end - 1;
  const bool is_negated = open[1] == '^';
  for (const char* at = open + (is_negated ? 2 : 1); at < close;) {
    const int width = *at == '%' ? 2 : at[1] == '-' && at + 2 < close ? 3 : 1;
    const bool is_member =
        width == 2 ? IsInClass(byte, ByteAt(at + 1)) : byte >= ByteAt(at) && byte <= ByteAt(at + width - 1);
    if (is_member) return !is_negated;
    at += width;
  }
  return is_negated;
}

}  // namespace

PatternMatcher::PatternMatcher(lua_State* lua, const char* text, size_t length)
    : lua_(lua), state_(ScriptState::Of(lua)), begin_(text), end_(text + length) {}

const char* PatternMatcher::MatchAt(const char* start, const char* pattern) {
  capture_count_ = 0;
  return Rest(start, pattern);
}

void PatternMatcher::Count(size_t steps) {
  steps_ += steps;
  if (steps_ < kStepsPerUnit) return;
  const size_t units = steps_ / kStepsPerUnit;
  steps_ = 0;
  state_->CountWork(lua_, static_cast<int>(units));
}

const char* PatternMatcher::Rest(const char* at, const char* pattern) {
  while (at != nullptr) {
    Count(1);
    const char first = pattern[0];
    if (first == '\0') return at;
    const char second = pattern[1];
    if (first == '$' && second == '\0') return at == end_ ? at : nullptr;
    if (first == '(' && second == ')') return OpenCapture(at, pattern + 2, Capture::kPosition);
    if (first == '(') return OpenCapture(at, pattern + 1, Capture::kOpen);
    if (first == ')') return CloseCapture(at, pattern + 1);
    if (first == '%' && second == 'b') {
      at = Balanced(at, pattern + 2);
      pattern += 4;
    } else if (first == '%' && second >= '0' && second <= '9') {
      at = Repeated(at, second);
      pattern += 2;
    } else if (first == '%' && second == 'f') {
      const char* const set = pattern + 2;
      if (*set != '[') luaL_error(lua_, "missing '[' after '%%f' in pattern");
      pattern = EndOfItem(set);
      // The text counts as if a zero byte stood at either end. Lua's strings do end with one.
      const bool was_inside = IsInSet(at == begin_ ? 0 : ByteAt(at - 1), set, pattern);
      if (was_inside || !IsInSet(ByteAt(at), set, pattern)) return nullptr;
    } else {
      const char* const item = pattern;
      pattern = EndOfItem(item);
      if (*pattern == '*') return Longest(at, item, pattern);
      if (*pattern == '-') return Shortest(at, item, pattern);
      const bool is_accepted = Accepts(at, item, pattern);
      if (*pattern == '+') return is_accepted ? Longest(at + 1, item, pattern) : nullptr;
      if (*pattern != '?') {
        at = is_accepted ? at + 1 : nullptr;
        continue;
      }
      pattern++;
      const char* const with_item = is_accepted ? Rest(at + 1, pattern) : nullptr;
      if (with_item != nullptr) return with_item;
    }
  }
  return nullptr;
}

const char* PatternMatcher::Longest(const char* at, const char* item, const char* item_end) {
  const char* last = at;
  while (Accepts(last, item, item_end)) last++;
  for (;; last--) {
    const char* const end = Rest(last, item_end + 1);
    if (end != nullptr || last == at) return end;
  }
}

const char* PatternMatcher::Shortest(const char* at, const char* item, const char* item_end) {
  for (;; at++) {
    const char* const end = Rest(at, item_end + 1);
    if (end != nullptr || !Accepts(at, item, item_end)) return end;
  }
}

const char* PatternMatcher::OpenCapture(const char* at, const char* pattern, Capture::Kind kind) {
  if (capture_count_ == LUA_MAXCAPTURES) luaL_error(lua_, "too many captures");
  captures_[capture_count_++] = {kind, at, 0};
  const char* const end = Rest(at, pattern);
  if (end == nullptr) capture_count_--;
  return end;
}

const char* PatternMatcher::CloseCapture(const char* at, const char* pattern) {
  for (int number = capture_count_ - 1; number >= 0; number--) {
    Capture& capture = captures_[number];
    if (capture.kind != Capture::kOpen) continue;
    capture = {Capture::kClosed, capture.start, static_cast<size_t>(at - capture.start)};
    const char* const end = Rest(at, pattern);
    if (end == nullptr) capture.kind = Capture::kOpen;
    return end;
  }
  luaL_error(lua_, "invalid pattern capture");
  return nullptr;
}

const char* PatternMatcher::Balanced(const char* at, const char* pair) {
  if (pair[0] == '\0' || pair[1] == '\0') luaL_error(lua_, "unbalanced pattern");
  if (at == end_ || *at != pair[0]) return nullptr;
  size_t depth = 1;
  for (at++; at < end_; at++) {
    Count(1);
    if (*at != pair[1]) depth += *at == pair[0] ? 1 : 0;
    else if (--depth == 0) return at + 1;
  }
  return nullptr;
}

const char* PatternMatcher::Repeated(const char* at, char digit) {
  const int number = digit - '1';
  if (number < 0 || number >= capture_count_ || captures_[number].kind == Capture::kOpen) {
    luaL_error(lua_, "invalid capture index");
    return nullptr;
  }
  const Capture& capture = captures_[number];
  if (capture.kind == Capture::kPosition || capture.length > static_cast<size_t>(end_ - at)) return nullptr;
  Count(capture.length / kStepsPerUnit);
  return std::memcmp(capture.start, at, capture.length) == 0 ? at + capture.length : nullptr;
}

const char* PatternMatcher::EndOfItem(const char* item) {
  if (*item == '%' && item[1] == '\0') luaL_error(lua_, "malformed pattern (ends with '%%')");
  if (*item != '[') return item + (*item == '%' ? 2 : 1);
  // The first member may be a closing bracket.
  const char* const first = item + (item[1] == '^' ? 2 : 1);
  const char* at = first;
  while (at == first || *at != ']') {
    if (*at == '\0') luaL_error(lua_, "malformed pattern (missing ']')");
    at += *at == '%' && at[1] != '\0' ? 2 : 1;
  }
  Count(static_cast<size_t>(at - item));
  return at + 1;
}

bool PatternMatcher::Accepts(const char* at, const char* item, const char* item_end) {
  if (at >= end_) return false;
  Count(static_cast<size_t>(item_end - item));
  if (*item == '[') return IsInSet(ByteAt(at), item, item_end);
  if (*item == '%') return IsInClass(ByteAt(at), ByteAt(item + 1));
  return *item == '.' || *item == *at;
}

void PatternMatcher::PushCapture(int number, const char* start, const char* end) {
  if (number >= capture_count_) {
    if (number > 0) luaL_error(lua_, "invalid capture index");
    return lua_pushlstring(lua_, start, static_cast<size_t>(end - start));
  }
  const Capture& capture = captures_[number];
  if (capture.kind == Capture::kOpen) luaL_error(lua_, "unfinished capture");
  if (capture.kind == Capture::kPosition) lua_pushinteger(lua_, capture.start - begin_ + 1);
  else lua_pushlstring(lua_, capture.start, capture.length);
}

int PatternMatcher::PushCaptures(const char* start, const char* end) {
  const int count = capture_count_ == 0 && start != nullptr ? 1 : capture_count_;
  luaL_checkstack(lua_, count, "too many captures");
  for (int number = 0; number < count; number++) PushCapture(number, start, end);
  return count;
}

}  // namespace basalt
