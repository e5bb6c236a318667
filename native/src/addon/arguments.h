// Converts between JavaScript values and C++ types. Only for the environment's own thread. src/storage/engine is the only
// caller, so a malformed argument is a broken invariant and ends the process.
#pragma once

#include <napi.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/outcome.h"

namespace basalt {

double ToDouble(napi_env env, napi_value value);
inline uint32_t ToU32(napi_env env, napi_value value) { return static_cast<uint32_t>(ToDouble(env, value)); }
inline uint64_t ToU64(napi_env env, napi_value value) { return static_cast<uint64_t>(ToDouble(env, value)); }

/** The bytes of a Uint8Array or Buffer. Valid only during the call. */
Slice ToBytes(napi_env env, napi_value value);
/** A string whose characters are bytes (latin1). */
std::string ToByteString(napi_env env, napi_value value);

napi_value FromDouble(napi_env env, double value);
napi_value FromByteString(napi_env env, const std::string& bytes);
/** A new Buffer with a copy of the bytes. */
napi_value FromBytes(napi_env env, const char* bytes, size_t length);

/** Throws a JavaScript error with a `code`. Returns nullptr, which JavaScript sees as undefined. */
napi_value Throw(napi_env env, const Outcome& outcome);

/** Unpacks keys: `count` little-endian u32 lengths, then the bytes. The slices point into `packed`. */
std::vector<Slice> UnpackKeys(Slice packed, size_t count);

}  // namespace basalt
