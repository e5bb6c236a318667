#include "scripts/resp-values.h"

#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string_view>

#include "base/assertion.h"
#include "scripts/double-text.h"
#include "scripts/script-state.h"
#include "scripts/whole-number.h"

namespace basalt {
namespace {

/** Reads a reply that the server itself has written, so it is well-formed. */
class ReplyReader {
 public:
  ReplyReader(lua_State* lua, Slice reply) : lua_(lua), at_(reply.data()), end_(reply.data() + reply.size()) {}

  void PushValue() {
    luaL_checkstack(lua_, 4, "the reply is nested too deeply");
    const char type = *at_++;
    const Slice line = Line();
    switch (type) {
      case ':':
        lua_pushnumber(lua_, static_cast<lua_Number>(ToInteger(line)));
        return;
      case '$':
        if (line[0] == '-') return lua_pushboolean(lua_, 0);
        return PushText(Text(ToInteger(line)));
      case '+':
        return PushField("ok", line);
      case '-':
        return PushField("err", line);
      case '*':
        if (line[0] == '-') return lua_pushboolean(lua_, 0);
        return PushArray(ToInteger(line));
      case '_':
        return lua_pushnil(lua_);
      case '#':
        return lua_pushboolean(lua_, line[0] == 't');
      case ',':
        lua_createtable(lua_, 0, 1);
        lua_pushnumber(lua_, std::strtod(line.data(), nullptr));
        return lua_setfield(lua_, -2, "double");
      case '(':
        return PushField("big_number", line);
      case '=':
        return PushVerbatim(Text(ToInteger(line)));
      case '%':
        return PushPairs("map", ToInteger(line), true);
      case '~':
        return PushPairs("set", ToInteger(line), false);
      default:
        BASALT_ASSERT(false, "a command's reply has a known type");
    }
  }

 private:
  Slice Line() {
    const char* start = at_;
    const char* end = static_cast<const char*>(std::memchr(at_, '\r', static_cast<size_t>(end_ - at_)));
    BASALT_ASSERT(end != nullptr, "a command's reply is complete");
    at_ = end + 2;
    return Slice(start, static_cast<size_t>(end - start));
  }

  Slice Text(long long length) {
    const Slice text(at_, static_cast<size_t>(length));
    at_ += length + 2;
    return text;
  }

  static long long ToInteger(Slice line) {
    long long value = 0;
    std::from_chars(line.data(), line.data() + line.size(), value);
    return value;
  }

  void PushText(Slice text) { lua_pushlstring(lua_, text.data(), text.size()); }

  void PushField(const char* name, Slice text) {
    lua_createtable(lua_, 0, 1);
    PushText(text);
    lua_setfield(lua_, -2, name);
  }

  void PushArray(long long count) {
    lua_createtable(lua_, static_cast<int>(count), 0);
    for (long long i = 1; i <= count; i++) {
      PushValue();
      lua_rawseti(lua_, -2, static_cast<int>(i));
    }
  }

  /** {map = {key = value}} or {set = {element = true}}. */
  void PushPairs(const char* name, long long count, bool has_values) {
    lua_createtable(lua_, 0, 1);
    lua_createtable(lua_, 0, static_cast<int>(count));
    for (long long i = 0; i < count; i++) {
      PushValue();
      if (has_values) PushValue();
      else lua_pushboolean(lua_, 1);
      lua_rawset(lua_, -3);
    }
    lua_setfield(lua_, -2, name);
  }

  void PushVerbatim(Slice text) {
    lua_createtable(lua_, 0, 1);
    lua_createtable(lua_, 0, 2);
    lua_pushlstring(lua_, text.data(), 3);
    lua_setfield(lua_, -2, "format");
    lua_pushlstring(lua_, text.data() + 4, text.size() - 4);
    lua_setfield(lua_, -2, "string");
    lua_setfield(lua_, -2, "verbatim_string");
  }

  lua_State* lua_;
  const char* at_;
  const char* end_;
};

/** Writes the value of a script as a reply. Calls no metamethods. */
class ReplyWriter {
 public:
  ReplyWriter(lua_State* lua, int script_protocol, int client_protocol, size_t max_bytes, std::string* out)
      : lua_(lua),
        state_(ScriptState::Of(lua)),
        script_protocol_(script_protocol),
        client_protocol_(client_protocol),
        max_bytes_(max_bytes),
        out_(out) {}

  void Write() {
    state_->CountWork(lua_, 1);
    CheckRoom(0);
    // Five places are needed for each level.
    if (!lua_checkstack(lua_, 8)) {
      AppendError(Slice("ERR reached lua stack limit"), out_);
      return lua_pop(lua_, 1);
    }
    switch (lua_type(lua_, -1)) {
      case LUA_TSTRING:
        AppendBulk(TextAt(-1), out_);
        break;
      case LUA_TNUMBER:
        AppendHead(':', WholeNumber(lua_tonumber(lua_, -1)), out_);
        break;
      case LUA_TBOOLEAN:
        WriteBoolean(lua_toboolean(lua_, -1) != 0);
        break;
      case LUA_TTABLE:
        return WriteTable();
      default:
        WriteNull();
    }
    lua_pop(lua_, 1);
  }

 private:
  void CheckRoom(size_t bytes) {
    if (out_->size() + bytes <= max_bytes_) return;
    luaL_error(lua_, "the reply is longer than %d MiB", static_cast<int>(max_bytes_ >> 20));
  }

  /** A string that will be written. */
  Slice TextAt(int index) {
    size_t length = 0;
    const char* text = lua_tolstring(lua_, index, &length);
    CheckRoom(length);
    return Slice(text, length);
  }

  /** As in Redis, a status or an error ends at the first zero byte. */
  std::string_view LineAt(int index) { return TextAt(index).data(); }

  void WriteNull() { out_->append(client_protocol_ == 3 ? "_\r\n" : "$-1\r\n"); }

  void WriteBoolean(bool value) {
    if (script_protocol_ == 3 && client_protocol_ == 3) out_->append(value ? "#t\r\n" : "#f\r\n");
    else if (script_protocol_ == 3) AppendHead(':', value ? 1 : 0, out_);
    else if (value) AppendHead(':', 1, out_);
    else WriteNull();
  }

  /** Pushes a field of the table on top, unless it has another type. */
  bool HasField(const char* name, int type) {
    lua_pushstring(lua_, name);
    lua_rawget(lua_, -2);
    if (lua_type(lua_, -1) == type) return true;
    lua_pop(lua_, 1);
    return false;
  }

  void WriteTable() {
    if (HasField("err", LUA_TSTRING)) {
      const std::string_view text = LineAt(-1);
      AppendError(text.substr(0, text.find_last_not_of("\r\n") + 1), out_);
      return lua_pop(lua_, 2);
    }
    if (HasField("ok", LUA_TSTRING)) {
      out_->push_back('+');
      AppendLine(LineAt(-1));
      return lua_pop(lua_, 2);
    }
    if (HasField("double", LUA_TNUMBER)) {
      WriteDouble(lua_tonumber(lua_, -1));
      return lua_pop(lua_, 2);
    }
    if (HasField("big_number", LUA_TSTRING)) {
      const Slice digits = TextAt(-1);
      if (client_protocol_ == 3) {
        out_->push_back('(');
        AppendLine(digits);
      } else {
        AppendBulk(digits, out_);
      }
      return lua_pop(lua_, 2);
    }
    if (HasField("verbatim_string", LUA_TTABLE)) {
      if (WriteVerbatim()) return;
    }
    if (HasField("map", LUA_TTABLE)) return WriteMap();
    if (HasField("set", LUA_TTABLE)) return WriteSet();
    WriteArray();
  }

  void WriteDouble(double value) {
    const std::string text = DoubleText(value);
    if (client_protocol_ != 3) return AppendBulk(Slice(text), out_);
    out_->push_back(',');
    AppendLine(Slice(text));
  }

  size_t CountPairs() {
    size_t count = 0;
    lua_pushnil(lua_);
    while (lua_next(lua_, -2)) {
      lua_pop(lua_, 1);
      count++;
    }
    return count;
  }

  void WriteMap() {
    const long long count = static_cast<long long>(CountPairs());
    if (client_protocol_ == 3) AppendHead('%', count, out_);
    else AppendHead('*', count * 2, out_);
    lua_pushnil(lua_);
    while (lua_next(lua_, -2)) {
      lua_pushvalue(lua_, -2);
      Write();
      Write();
    }
    lua_pop(lua_, 2);
  }

  void WriteSet() {
    AppendHead(client_protocol_ == 3 ? '~' : '*', static_cast<long long>(CountPairs()), out_);
    lua_pushnil(lua_);
    while (lua_next(lua_, -2)) {
      lua_pop(lua_, 1);
      lua_pushvalue(lua_, -1);
      Write();
    }
    lua_pop(lua_, 2);
  }

  /** The table with the fields `format` and `string` is on top. Pops it, and also the value if it was written. */
  bool WriteVerbatim() {
    bool isWritten = false;
    if (HasField("string", LUA_TSTRING)) {
      if (lua_pushstring(lua_, "format"), lua_rawget(lua_, -3), lua_type(lua_, -1) == LUA_TSTRING) {
        const Slice format = TextAt(-1);
        const Slice text = TextAt(-2);
        if (client_protocol_ == 3) {
          AppendHead('=', static_cast<long long>(text.size()) + 4, out_);
          out_->append(format.data(), format.size() < 3 ? format.size() : 3);
          for (size_t i = format.size(); i < 3; i++) out_->push_back(' ');
          out_->push_back(':');
          out_->append(text.data(), text.size());
          out_->append("\r\n");
        } else {
          AppendBulk(text, out_);
        }
        isWritten = true;
      }
      lua_pop(lua_, 2);
    }
    lua_pop(lua_, isWritten ? 2 : 1);
    return isWritten;
  }

  void WriteArray() {
    int count = 0;
    for (;; count++) {
      lua_rawgeti(lua_, -1, count + 1);
      const bool isEnd = lua_isnil(lua_, -1);
      lua_pop(lua_, 1);
      if (isEnd) break;
    }
    AppendHead('*', count, out_);
    for (int i = 1; i <= count; i++) {
      lua_rawgeti(lua_, -1, i);
      Write();
    }
    lua_pop(lua_, 1);
  }

  /** A line must not contain line breaks. */
  void AppendLine(Slice text) {
    for (size_t i = 0; i < text.size(); i++) {
      const char byte = text[i];
      out_->push_back(byte == '\r' || byte == '\n' ? ' ' : byte);
    }
    out_->append("\r\n");
  }

  lua_State* lua_;
  ScriptState* state_;
  int script_protocol_;
  int client_protocol_;
  size_t max_bytes_;
  std::string* out_;
};

}  // namespace

void PushReply(lua_State* lua, Slice reply) { ReplyReader(lua, reply).PushValue(); }

void AppendReply(lua_State* lua, int script_protocol, int client_protocol, size_t max_bytes, std::string* out) {
  ReplyWriter(lua, script_protocol, client_protocol, max_bytes, out).Write();
}

void AppendHead(char type, long long value, std::string* out) {
  char line[32] = {type};
  out->append(line, std::to_chars(line + 1, line + sizeof(line), value).ptr);
  out->append("\r\n");
}

void AppendBulk(Slice text, std::string* out) {
  AppendHead('$', static_cast<long long>(text.size()), out);
  out->append(text.data(), text.size());
  out->append("\r\n");
}

void AppendError(Slice text, std::string* out) {
  out->push_back('-');
  for (size_t i = 0; i < text.size(); i++) {
    const char byte = text[i];
    out->push_back(byte == '\r' || byte == '\n' ? ' ' : byte);
  }
  out->append("\r\n");
}

}  // namespace basalt
