// The search addon: SQLite, Snowball's stemmers and USearch, for src/search. All calls are synchronous.
// src/storage/addon/native-search.ts declares the interface.
#include <libstemmer.h>

#include <map>
#include <memory>

#include "search/text/checked-pages.h"
#include "search/values.h"

namespace basalt::search {
namespace {

Napi::Value Stem(const Napi::CallbackInfo& info) {
  using Stemmer = std::unique_ptr<sb_stemmer, decltype(&sb_stemmer_delete)>;
  // A stemmer has a buffer, so threads cannot share one.
  thread_local std::map<std::string, Stemmer> stemmers;
  const std::string language = BytesOf(info[0]);
  auto found = stemmers.find(language);
  if (found == stemmers.end()) {
    Stemmer stemmer(sb_stemmer_new(language.c_str(), "UTF_8"), sb_stemmer_delete);
    if (!stemmer) return Fail(info.Env(), {("libstemmer has no stemmer for " + language).c_str()});
    found = stemmers.emplace(language, std::move(stemmer)).first;
  }
  const std::string word = BytesOf(info[1]);
  sb_stemmer* stemmer = found->second.get();
  const auto* stem = sb_stemmer_stem(stemmer, reinterpret_cast<const sb_symbol*>(word.data()), word.size());
  if (stem == nullptr) return Fail(info.Env(), {"out of memory"});
  return TextOf(info.Env(), {reinterpret_cast<const char*>(stem), static_cast<size_t>(sb_stemmer_length(stemmer))});
}

Napi::Value BytesRead(const Napi::CallbackInfo& info) { return Napi::Number::New(info.Env(), BytesReadAvoidingDisk()); }

Napi::Object Init(Napi::Env env, Napi::Object exports) {
  exports.Set("Database", DefineDatabase(env));
  exports.Set("Vectors", DefineVectors(env));
  exports.Set("stem", Napi::Function::New(env, Stem));
  exports.Set("bytesReadAvoidingDisk", Napi::Function::New(env, BytesRead));
  return exports;
}

}  // namespace

NODE_API_MODULE(basalt_search, Init)

}  // namespace basalt::search
