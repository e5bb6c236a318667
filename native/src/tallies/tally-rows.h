// The rows of tallies and of the expiry index in `local_rows`. src/storage/engine/README.md, "Tallies", has the formats.
//
// The functions are safe on every thread. A RowWalker belongs to one.
#pragma once

#include <memory>
#include <string>

#include "instances/instances.h"
#include "tallies/row-facts.h"

namespace basalt {

struct Tally {
  uint64_t rows = 0;
  uint64_t bytes = 0;
  /** By ExpiryKind: the rows in the expiry index, and the time of the first one. Readers begin there, after all deleted rows. */
  std::array<uint64_t, 2> expiring = {};
  std::array<uint64_t, 2> first_ms = {};
};
std::string EncodeTally(const Tally& tally);
Status DecodeTally(Slice value, Tally* tally);

/** The first byte of all keys here. The group and a section follow. */
constexpr char kTallyMark = 't';
enum class TallySection : char { kStamp = 0, kTallies = 1, kExpiries = 2, kEnd = 10 };
constexpr size_t kSectionKeyBytes = 6;
std::string SectionKey(uint32_t group, TallySection section);

/** The start of the logical keys that a tally counts. */
std::string PrefixOfTally(TallyId id);
/** The end of these keys. */
std::string EndOfTally(TallyId id);
std::string TallyKey(uint32_t group, TallyId id);

/** An expiry row's key up to its time. The memtable compares 16 bytes fastest. The logical key follows, from its slot on. */
constexpr size_t kExpiryPrefixBytes = kSectionKeyBytes + 10;
void PutExpiryPrefix(char* to, uint32_t group, TallyId id, ExpiryKind kind, uint64_t ms);
std::string ExpiryPrefix(uint32_t group, TallyId id, ExpiryKind kind, uint64_t ms);
inline uint64_t TimeOfExpiryRow(Slice key) { return GetU64(key.data() + kExpiryPrefixBytes - 8) & kEndOfTime; }

/** Names the applied index to which a group's tallies belong. */
std::string EncodeStamp(uint64_t applied_index);
/** Reads a group's applied index, or 0, and whether its tallies belong to that. `snapshot` may be null. */
Status ReadStamp(const Instances& instances, const rocksdb::Snapshot* snapshot, uint32_t group, uint64_t* applied_index,
                 bool* is_current);

inline Slice WithoutPrefix(Slice key, size_t bytes) { return Slice(key.data() + bytes, key.size() - bytes); }

/** Visits ranges of one column family of the data. They share an iterator, which costs more than a short range. */
class RowWalker {
 public:
  RowWalker(const Instances& instances, ColumnFamilyHandle* family, const rocksdb::Snapshot* snapshot = nullptr)
      : data_(instances.data()), family_(family) {
    options_.fill_cache = false;
    options_.snapshot = snapshot;
    options_.iterate_upper_bound = &bound_;
  }

  /** Calls `visit(key, value)` for the rows in [lower, upper), until it returns false. */
  template <typename Visit>
  Status Walk(Slice lower, std::string upper, Visit visit) {
    if (lower.compare(upper) >= 0) return Status::OK();
    bound_ = upper_ = std::move(upper);
    if (!rows_) rows_.reset(data_->NewIterator(options_, family_));
    for (rows_->Seek(lower); rows_->Valid() && visit(rows_->key(), rows_->value());) rows_->Next();
    return rows_->status();
  }

 private:
  rocksdb::DB* const data_;
  ColumnFamilyHandle* const family_;
  rocksdb::ReadOptions options_;
  std::string upper_;
  Slice bound_;
  std::unique_ptr<rocksdb::Iterator> rows_;
};

}  // namespace basalt
