// A file of vectors, to which records are only appended. It is read through a mapping, so the system decides which parts are in memory.
// src/database/search/README.md has the format. It is not thread-safe, but several threads may read.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "search/failure.h"
#include "search/vectors/distances.h"

namespace basalt::search {

struct VectorShape {
  size_t dimensions;
  NumberType type;
  bool is_euclidean;
  /** For the cosine: a vector counts as if it had the length 1. */
  bool is_scaled;
};

class VectorFile {
 public:
  explicit VectorFile(const VectorShape& shape);
  VectorFile(const VectorFile&) = delete;
  ~VectorFile();

  /** Checks the first `count` records, and drops the others. With an empty path, the file lies in memory. */
  Failure Open(const std::string& path, size_t count);

  size_t count() const { return ids_.size(); }
  size_t width() const { return measure_.width; }
  size_t record_bytes() const { return record_bytes_; }
  /** Those of the documents, by slot. They never fall. */
  const std::vector<uint64_t>& ids() const { return ids_; }
  /** Valid until the next record is appended. */
  const char* operator[](size_t slot) const { return mapping_ + slot * record_bytes_; }
  /** The record without its trailer. */
  std::string_view NumbersOf(size_t slot) const { return {(*this)[slot], record_bytes_ - sizeof(Trailer)}; }

  /** `vector_at` returns the numbers of a vector, without padding. */
  template <typename VectorAt>
  Failure Append(std::span<const double> ids, VectorAt vector_at) {
    std::vector<char> records(ids.size() * record_bytes_);
    for (size_t at = 0; at < ids.size(); at++) MakeRecord(ids[at], vector_at(at), count() + at, &records[at * record_bytes_]);
    return Write(ids, records);
  }

  Failure Sync() const;
  Failure Check(size_t slot) const;

  /** `one` is a padded query, or a record. `next` will be measured next. */
  float Distance(const char* one, bool is_query, const char* record, const char* next) const {
    const float sum = Sum(measure_, one, is_query, record, next);
    if (measure_.is_euclidean) return sum;
    return 1 - (shape_.is_scaled ? sum * TrailerOf(record).scale * (is_query ? 1 : TrailerOf(one).scale) : sum);
  }

 private:
  struct Trailer {
    uint64_t id;
    float scale;
    uint32_t checksum;
  };

  const Trailer& TrailerOf(const char* record) const { return *reinterpret_cast<const Trailer*>(record + record_bytes_ - sizeof(Trailer)); }
  uint32_t ChecksumOf(const char* record, size_t slot) const;
  void MakeRecord(uint64_t id, const char* vector, size_t slot, char* record) const;
  Failure Write(std::span<const double> ids, std::span<const char> records);
  Failure Map(size_t bytes);

  const VectorShape shape_;
  const Measure measure_;
  const size_t record_bytes_;
  std::string path_;
  int descriptor_ = -1;
  char* mapping_ = nullptr;
  size_t mapped_bytes_ = 0;
  std::vector<uint64_t> ids_;
};

}  // namespace basalt::search
