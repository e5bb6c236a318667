// Converts between JavaScript's values and those of the search addon. Strings are latin1: each character is one byte.
#pragma once

#include <napi.h>

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "search/failure.h"

namespace basalt::search {

inline std::string BytesOf(Napi::Value text) {
  size_t length = 0;
  napi_get_value_string_latin1(text.Env(), text, nullptr, 0, &length);
  std::string bytes(length, '\0');
  napi_get_value_string_latin1(text.Env(), text, bytes.data(), length + 1, &length);
  return bytes;
}

inline Napi::Value TextOf(Napi::Env env, std::string_view bytes) {
  napi_value text = nullptr;
  napi_create_string_latin1(env, bytes.empty() ? "" : bytes.data(), bytes.size(), &text);
  return {env, text};
}

inline Napi::Value ArrayOf(Napi::Env env, const std::vector<double>& numbers) {
  auto array = Napi::Float64Array::New(env, numbers.size());
  std::copy(numbers.begin(), numbers.end(), array.Data());
  return array;
}

inline double NumberOf(Napi::Value number) { return number.As<Napi::Number>().DoubleValue(); }

inline size_t CountOf(Napi::Value number) { return number.As<Napi::Number>().Int64Value(); }

inline std::span<const double> NumbersOf(Napi::Value list) {
  const auto numbers = list.As<Napi::Float64Array>();
  return {numbers.Data(), numbers.ElementLength()};
}

/** Throws a JavaScript error when the call returns. */
inline Napi::Value Fail(Napi::Env env, Failure failure) {
  napi_throw_error(env, failure.code, failure.message);
  return {};
}

Napi::Function DefineDatabase(Napi::Env env);
Napi::Function DefineVectors(Napi::Env env);

}  // namespace basalt::search
