#include "instances/value-inlining.h"

#include <utility>

#include "instances/table-file-system.h"
#include "wal/references.h"

namespace basalt {
namespace {

/** Neighbouring rows have their values anywhere, and a disk is fast only if it has many reads to do at once. */
constexpr int kRowsReadAhead = 128;

thread_local InliningScope* inlining_scope = nullptr;

class InliningFilter : public rocksdb::CompactionFilter {
 public:
  explicit InliningFilter(InliningScope* scope) : scope_(scope) {}

  bool Filter(int, const Slice& key, const Slice& row, std::string* value, bool* is_changed) const override {
    *is_changed = scope_->Inline(key, row, value);
    return false;
  }
  const char* Name() const override { return "BasaltInlining"; }

 private:
  InliningScope* const scope_;
};

class InliningFilterFactory : public rocksdb::CompactionFilterFactory {
 public:
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(const rocksdb::CompactionFilter::Context&) override {
    return inlining_scope == nullptr ? nullptr : std::make_unique<InliningFilter>(inlining_scope);
  }
  const char* Name() const override { return "BasaltInlining"; }
};

}  // namespace

InliningScope::InliningScope(rocksdb::DB* database, rocksdb::ColumnFamilyHandle* family, const Segments* segments,
                             const RestPerWork* rest_per_work, std::function<bool()> should_stop)
    : database_(database), family_(family), segments_(segments), should_stop_(std::move(should_stop)), pace_(rest_per_work) {
  inlining_scope = this;
}

InliningScope::~InliningScope() { inlining_scope = nullptr; }

bool InliningScope::Inline(Slice key, Slice row, std::string* value) {
  if (!status_.ok() || should_stop_()) return false;
  pace_.GiveWay();
  const std::optional<ValueReference> reference = DecodeValueReference(*segments_, row);
  if (!reference || reference->length > kMaxInlinedBytes) return false;
  value->resize(reference->length);
  Status status;
  {
    const ReadWithoutWaiting guard;
    status = ReadValue(*segments_, *reference, value->data());
  }
  if (status.IsBusy()) {
    if (key.compare(read_ahead_until_) > 0) ReadAhead(key);
    status = ReadValue(*segments_, *reference, value->data());
  }
  // A row that a higher level replaces may name a segment that is gone or reused. Real damage looks the same. Its row stays, so
  // the next read reports it.
  if (!status.ok() && !status.IsCorruption()) status_ = status;
  if (status.ok()) inlined_bytes_ += reference->length;
  return status.ok();
}

void InliningScope::ReadAhead(Slice key) {
  const std::unique_ptr<rocksdb::Iterator> rows(database_->NewIterator(rocksdb::ReadOptions(), family_));
  rows->Seek(key);
  for (int left = kRowsReadAhead; left > 0 && rows->Valid(); left--, rows->Next()) {
    read_ahead_until_ = rows->key().ToString();
    const std::optional<ValueReference> reference = DecodeValueReference(*segments_, rows->value());
    if (!reference || reference->length > kMaxInlinedBytes) continue;
    const SegmentHandle segment = segments_->Find(SegmentOf(reference->address));
    // It is only a hint. The read itself reports errors.
    if (segment) segment->file->Prefetch(OffsetOf(reference->address), reference->length, {}, nullptr).PermitUncheckedError();
  }
  status_ = rows->status();
}

std::shared_ptr<rocksdb::CompactionFilterFactory> InliningFilters() { return std::make_shared<InliningFilterFactory>(); }

}  // namespace basalt
