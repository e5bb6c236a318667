#include "instances/segment-rows.h"

#include "base/bytes.h"

namespace basalt {
namespace {

constexpr char kSegmentRowFormat = 1;
constexpr size_t kNumberBytes = 4;

std::string NumberKey(uint32_t number) {
  std::string key;
  AppendU32(&key, number);
  return key;
}

/** Calls `read` with the key and the fields of each row in [lower, upper). */
template <typename Read>
Status EachSegmentRow(const Instances& instances, Slice lower, Slice upper, Read read) {
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &upper;
  const std::unique_ptr<rocksdb::Iterator> rows(instances.log()->NewIterator(options, instances.segment_rows));
  for (rows->Seek(lower); rows->Valid(); rows->Next()) {
    ByteReader key(rows->key()), fields(rows->value());
    const bool is_known = fields.U8() == kSegmentRowFormat;
    read(&key, &fields);
    if (!is_known || key.failed() || fields.failed()) return Status::Corruption("the row of a segment");
  }
  return rows->status();
}

class NumberReserver : public rocksdb::WriteBatch::Handler {
 public:
  explicit NumberReserver(const Instances& instances) : segments_(&instances.segments), family_(instances.segment_rows->GetID()) {}

  Status PutCF(uint32_t, const Slice&, const Slice&) override { return Status::OK(); }
  Status DeleteCF(uint32_t family, const Slice& key) override {
    if (family == family_ && key.size() == kNumberBytes) segments_->Reserve(GetU32(key.data()));
    return Status::OK();
  }

 private:
  Segments* const segments_;
  const uint32_t family_;
};

}  // namespace

Status PutSecret(const Instances& instances, rocksdb::WriteBatch* rows) {
  std::string value(1, kSegmentRowFormat);
  AppendU64(&value, instances.segments.secret);
  return rows->Put(instances.segment_rows, NumberKey(0), value);
}

Status PutSegmentEnd(const Instances& instances, Address end, rocksdb::WriteBatch* rows) {
  std::string value(1, kSegmentRowFormat);
  AppendU32(&value, OffsetOf(end));
  return rows->Put(instances.segment_rows, NumberKey(SegmentOf(end)), value);
}

Status PutEntrySpan(const Instances& instances, uint32_t segment, uint32_t group, const EntrySpan& span,
                    rocksdb::WriteBatch* rows) {
  std::string value(1, kSegmentRowFormat);
  for (const uint64_t field : {span.first, span.last, span.bytes}) AppendU64(&value, field);
  return rows->Put(instances.segment_rows, NumberKey(segment) + NumberKey(group), value);
}

Status DeleteSegmentRows(const Instances& instances, uint32_t segment, rocksdb::WriteBatch* rows) {
  EntrySpans spans;
  Status status = ReadEntrySpans(instances, segment, &spans);
  for (const auto& each : spans) {
    if (status.ok()) status = rows->Delete(instances.segment_rows, NumberKey(segment) + NumberKey(each.first));
  }
  return status.ok() ? rows->Delete(instances.segment_rows, NumberKey(segment)) : status;
}

Status ReserveDeletedSegments(const Instances& instances, const rocksdb::WriteBatch& rows) {
  NumberReserver reserver(instances);
  return rows.Iterate(&reserver);
}

Status ReadSegmentEnds(const Instances& instances, std::map<uint32_t, uint32_t>* ends) {
  ends->clear();
  return EachSegmentRow(instances, Slice(), NumberKey(UINT32_MAX), [&](ByteReader* key, ByteReader* fields) {
    const uint32_t segment = key->U32();
    if (segment == 0) {
      instances.segments.secret = fields->Raw64();
    } else if (key->remaining() == 0) {
      (*ends)[segment] = fields->U32();
    }
  });
}

Status ReadEntrySpans(const Instances& instances, uint32_t segment, EntrySpans* spans) {
  const auto read = [spans](ByteReader* key, ByteReader* fields) {
    key->Bytes(kNumberBytes);
    (*spans)[key->U32()] = EntrySpan{fields->U64(), fields->U64(), fields->U64()};
  };
  return EachSegmentRow(instances, NumberKey(segment) + NumberKey(0), NumberKey(segment + 1), read);
}

}  // namespace basalt
