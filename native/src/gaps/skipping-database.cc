#include "gaps/skipping-database.h"

#include <map>
#include <mutex>

#include "rocksdb/utilities/stackable_db.h"
#include "rocksdb/write_batch.h"

namespace basalt {
namespace {

using rocksdb::ColumnFamilyHandle;
using rocksdb::Slice;
using rocksdb::Status;

class SkippingDatabase final : public rocksdb::StackableDB {
 public:
  SkippingDatabase(rocksdb::DB* database, const std::vector<ColumnFamilyHandle*>& families, ReadDoubt is_in_doubt)
      : StackableDB(database), is_in_doubt_(is_in_doubt) {
    for (ColumnFamilyHandle* family : families) families_.try_emplace(family->GetID());
    Announce(0);
  }

  Gaps& GapsOf(ColumnFamilyHandle* family) { return families_.at(family->GetID()).gaps; }

  using StackableDB::NewIterator;
  rocksdb::Iterator* NewIterator(const rocksdb::ReadOptions& options, ColumnFamilyHandle* family) override {
    const bool is_plain = !options.ignore_range_deletions && options.read_tier == rocksdb::kReadAllTier;
    if (!is_plain || options.iterate_upper_bound == nullptr) return db_->NewIterator(options, family);
    const auto sequence = [&] {
      return options.snapshot == nullptr ? db_->GetLatestSequenceNumber() : options.snapshot->GetSequenceNumber();
    };
    const uint64_t least = sequence();
    rocksdb::Iterator* rows = db_->NewIterator(options, family);
    return new SkippingIterator(rows, options, {least, sequence()}, &GapsOf(family), is_in_doubt_);
  }

  Status Write(const rocksdb::WriteOptions& options, rocksdb::WriteBatch* batch) override {
    std::lock_guard<std::mutex> lock(write_mutex_);
    Notes notes(&families_);
    const Status status = Announce(batch->Count()) ? batch->Iterate(&notes) : Status::OK();
    return status.ok() ? db_->Write(options, batch) : status;
  }

  using StackableDB::Put;
  Status Put(const rocksdb::WriteOptions& options, ColumnFamilyHandle* family, const Slice& key, const Slice& value) override {
    return DB::Put(options, family, key, value);
  }

  // A deletion harms no gap, but its sequence number would make that of a concurrent Write differ from the announced one.
  using StackableDB::Delete;
  Status Delete(const rocksdb::WriteOptions& options, ColumnFamilyHandle* family, const Slice& key) override {
    return DB::Delete(options, family, key);
  }

  Status IngestExternalFiles(const std::vector<rocksdb::IngestExternalFileArg>& files) override {
    CountIngestion(1);
    const Status status = db_->IngestExternalFiles(files);
    CountIngestion(-1);
    return status;
  }

 private:
  struct Family {
    Gaps gaps;
    bool needs_notes = false;
  };
  using Families = std::map<uint32_t, Family>;

  class Notes final : public rocksdb::WriteBatch::Handler {
   public:
    explicit Notes(Families* families) : families_(families) {}
    Status PutCF(uint32_t id, const Slice& key, const Slice&) override { return Note(id, &Gaps::NotePut, key); }
    Status MergeCF(uint32_t id, const Slice& key, const Slice&) override { return Note(id, &Gaps::NotePut, key); }
    Status DeleteCF(uint32_t id, const Slice& key) override { return Note(id, &Gaps::NoteDelete, key); }
    Status SingleDeleteCF(uint32_t id, const Slice& key) override { return Note(id, &Gaps::NoteDelete, key); }
    Status DeleteRangeCF(uint32_t, const Slice&, const Slice&) override { return Status::OK(); }

   private:
    Status Note(uint32_t id, void (Gaps::*note)(std::string_view), const Slice& key) {
      Family& family = families_->at(id);
      if (family.needs_notes) (family.gaps.*note)(key.ToStringView());
      return Status::OK();
    }

    Families* const families_;
  };

  /** Returns whether any family has gaps. */
  bool Announce(uint64_t operations) {
    const uint64_t sequence = ingestions_ > 0 ? Gaps::kUnknownWrites : db_->GetLatestSequenceNumber() + operations;
    bool any = false;
    for (auto& [id, family] : families_) any |= family.needs_notes = family.gaps.BeginWrite(sequence);
    return any;
  }

  void CountIngestion(int change) {
    std::lock_guard<std::mutex> lock(write_mutex_);
    ingestions_ += change;
    // An ingestion need not raise the sequence number, but iterators from before it must prove no gap.
    Announce(1);
  }

  const ReadDoubt is_in_doubt_;
  Families families_;
  std::mutex write_mutex_;
  int ingestions_ = 0;
};

}  // namespace

std::unique_ptr<rocksdb::DB> SkipGaps(std::unique_ptr<rocksdb::DB> database,
                                      const std::vector<ColumnFamilyHandle*>& families, ReadDoubt is_in_doubt) {
  return std::make_unique<SkippingDatabase>(database.release(), families, is_in_doubt);
}

Gaps& GapsOf(rocksdb::DB* database, ColumnFamilyHandle* family) { return static_cast<SkippingDatabase*>(database)->GapsOf(family); }

}  // namespace basalt
