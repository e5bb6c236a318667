#include "scripts/binary-struct.h"

#include <cctype>
#include <climits>
#include <cstdint>
#include <cstring>

#include "scripts/whole-number.h"

namespace basalt {
namespace {

constexpr size_t kMaxIntegerBytes = 32;
constexpr size_t kNativeAlignment = 8;

/** Reads a format letter by letter, and keeps what earlier letters have set. */
struct Format {
  lua_State* lua;
  const char* at;
  bool is_little = true;
  size_t alignment = 1;

  /** The number at the present place, or `missing`. */
  size_t Number(size_t missing) {
    if (!std::isdigit(static_cast<unsigned char>(*at))) return missing;
    size_t number = 0;
    while (std::isdigit(static_cast<unsigned char>(*at))) {
      const size_t digit = static_cast<size_t>(*at++ - '0');
      if (number > (INT_MAX - digit) / 10) luaL_error(lua, "integral size overflow");
      number = number * 10 + digit;
    }
    return number;
  }

  size_t SizeOf(char letter) {
    switch (letter) {
      case 'b':
      case 'B':
      case 'x':
        return 1;
      case 'h':
      case 'H':
        return 2;
      case 'l':
      case 'L':
      case 'T':
      case 'd':
        return 8;
      case 'f':
        return 4;
      case 'c':
        return Number(1);
      case 'i':
      case 'I': {
        const size_t size = Number(4);
        if (size > kMaxIntegerBytes) {
          luaL_error(lua, "integral size %d is larger than limit of %d", static_cast<int>(size),
                     static_cast<int>(kMaxIntegerBytes));
        }
        return size;
      }
      default:
        return 0;
    }
  }

  /** Zeros before a value of this size at this place. */
  size_t Padding(char letter, size_t size, size_t place) const {
    if (size == 0 || letter == 'c' || letter == 'x' || letter == 's') return 0;
    const size_t unit = size < alignment ? size : alignment;
    return unit > 1 ? (unit - (place & (unit - 1))) & (unit - 1) : 0;
  }

  void Control(char letter) {
    switch (letter) {
      case ' ':
        return;
      case '<':
      case '=':
        is_little = true;
        return;
      case '>':
        is_little = false;
        return;
      case '!': {
        const size_t wanted = Number(kNativeAlignment);
        if (wanted == 0 || (wanted & (wanted - 1)) != 0) {
          luaL_error(lua, "alignment %d is not a power of 2", static_cast<int>(wanted));
        }
        alignment = wanted;
        return;
      }
      default:
        luaL_argerror(lua, 1, lua_pushfstring(lua, "invalid format option '%c'", letter));
    }
  }
};

void StoreInteger(char* to, size_t size, bool is_little, uint64_t value) {
  for (size_t i = 0; i < size; i++) {
    const char byte = static_cast<char>(i < 8 ? value >> (8 * i) : 0);
    to[is_little ? i : size - 1 - i] = byte;
  }
}

uint64_t LoadInteger(const char* from, size_t size, bool is_little) {
  uint64_t value = 0;
  for (size_t i = size < 8 ? size : 8; i-- > 0;) {
    value = value << 8 | static_cast<uint8_t>(from[is_little ? i : size - 1 - i]);
  }
  return value;
}

void Reverse(char* bytes, size_t size) {
  for (size_t i = 0; i < size / 2; i++) {
    const char byte = bytes[i];
    bytes[i] = bytes[size - 1 - i];
    bytes[size - 1 - i] = byte;
  }
}

int PackStruct(lua_State* lua) {
  Format format{lua, luaL_checkstring(lua, 1)};
  luaL_Buffer out;
  int argument = 2;
  size_t total = 0;
  lua_pushnil(lua);  // Separates the arguments from the parts that the buffer keeps on the stack.
  luaL_buffinit(lua, &out);
  while (*format.at != '\0') {
    const char letter = *format.at++;
    size_t size = format.SizeOf(letter);
    for (size_t pad = format.Padding(letter, size, total); pad > 0; pad--, total++) luaL_addchar(&out, '\0');
    char bytes[kMaxIntegerBytes];
    if (std::strchr("bBhHlLTiI", letter) != nullptr) {
      const double number = luaL_checknumber(lua, argument++);
      const uint64_t value = number >= 0x1p64 ? 0 : number >= 0 ? static_cast<uint64_t>(number) : static_cast<uint64_t>(WholeNumber(number));
      StoreInteger(bytes, size, format.is_little, value);
      luaL_addlstring(&out, bytes, size);
    } else if (letter == 'x') {
      luaL_addchar(&out, '\0');
    } else if (letter == 'f' || letter == 'd') {
      const double number = luaL_checknumber(lua, argument++);
      const float narrow = static_cast<float>(number);
      std::memcpy(bytes, letter == 'f' ? static_cast<const void*>(&narrow) : &number, size);
      if (!format.is_little) Reverse(bytes, size);
      luaL_addlstring(&out, bytes, size);
    } else if (letter == 'c' || letter == 's') {
      size_t length = 0;
      const char* text = luaL_checklstring(lua, argument++, &length);
      if (letter == 's' || size == 0) size = length;
      // Redis, too, names the next argument.
      luaL_argcheck(lua, length >= size, argument, "string too short");
      luaL_addlstring(&out, text, size);
      if (letter == 's') {
        luaL_addchar(&out, '\0');
        size++;
      }
    } else {
      format.Control(letter);
    }
    total += size;
  }
  luaL_pushresult(&out);
  return 1;
}

int UnpackStruct(lua_State* lua) {
  Format format{lua, luaL_checkstring(lua, 1)};
  size_t length = 0;
  const char* data = luaL_checklstring(lua, 2, &length);
  const lua_Integer start = luaL_optinteger(lua, 3, 1);
  luaL_argcheck(lua, start != 0, 3, "offset must be 1 or greater");
  // A negative offset lies beyond the end, as in Redis.
  size_t at = static_cast<size_t>(start) - 1;
  int results = 0;
  lua_settop(lua, 2);
  while (*format.at != '\0') {
    const char letter = *format.at++;
    size_t size = format.SizeOf(letter);
    at += format.Padding(letter, size, at);
    luaL_argcheck(lua, size <= length && at <= length - size, 2, "data string too short");
    luaL_checkstack(lua, 2, "too many results");
    char bytes[8];
    if (std::strchr("bhli", letter) != nullptr) {
      uint64_t value = LoadInteger(data + at, size, format.is_little);
      const size_t bits = size * 8;
      if (size < 8 && bits > 0 && (value >> (bits - 1)) != 0) value |= ~uint64_t{0} << bits;
      lua_pushnumber(lua, static_cast<double>(static_cast<int64_t>(value)));
      results++;
    } else if (std::strchr("BHLTI", letter) != nullptr) {
      lua_pushnumber(lua, static_cast<double>(LoadInteger(data + at, size, format.is_little)));
      results++;
    } else if (letter == 'f' || letter == 'd') {
      std::memcpy(bytes, data + at, size);
      if (!format.is_little) Reverse(bytes, size);
      float narrow = 0;
      double number = 0;
      if (letter == 'f') {
        std::memcpy(&narrow, bytes, size);
        number = narrow;
      } else {
        std::memcpy(&number, bytes, size);
      }
      lua_pushnumber(lua, number);
      results++;
    } else if (letter == 'c') {
      if (size == 0) {
        if (results == 0 || !lua_isnumber(lua, -1)) luaL_error(lua, "format 'c0' needs a previous size");
        const double given = lua_tonumber(lua, -1);
        luaL_argcheck(lua, given >= 0 && given <= static_cast<double>(length), 2, "data string too short");
        size = static_cast<size_t>(given);
        lua_pop(lua, 1);
        results--;
        luaL_argcheck(lua, size <= length && at <= length - size, 2, "data string too short");
      }
      lua_pushlstring(lua, data + at, size);
      results++;
    } else if (letter == 's') {
      const void* end = std::memchr(data + at, '\0', length - at);
      if (end == nullptr) luaL_error(lua, "unfinished string in data");
      size = static_cast<size_t>(static_cast<const char*>(end) - (data + at)) + 1;
      lua_pushlstring(lua, data + at, size - 1);
      results++;
    } else if (letter != 'x') {
      format.Control(letter);
    }
    at += size;
  }
  lua_pushnumber(lua, static_cast<double>(at + 1));
  return results + 1;
}

int Size(lua_State* lua) {
  Format format{lua, luaL_checkstring(lua, 1)};
  size_t total = 0;
  while (*format.at != '\0') {
    const char letter = *format.at++;
    const size_t size = format.SizeOf(letter);
    total += format.Padding(letter, size, total);
    if (letter == 's') luaL_argerror(lua, 1, "option 's' has no fixed size");
    if (letter == 'c' && size == 0) luaL_argerror(lua, 1, "option 'c0' has no fixed size");
    if (!std::isalnum(static_cast<unsigned char>(letter))) format.Control(letter);
    total += size;
  }
  lua_pushnumber(lua, static_cast<double>(total));
  return 1;
}

}  // namespace

int OpenBinaryStruct(lua_State* lua) {
  static const luaL_Reg functions[] = {{"pack", PackStruct}, {"unpack", UnpackStruct}, {"size", Size}, {nullptr, nullptr}};
  lua_newtable(lua);
  luaL_register(lua, nullptr, functions);
  return 1;
}

}  // namespace basalt
