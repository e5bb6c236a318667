#include "wal/references.h"

#include "base/crc32c.h"

namespace basalt {
namespace {

constexpr char kEntryReferenceFormat = 2;
constexpr size_t kEntryReferenceBytes = 13;
constexpr char kValueReferenceFormat = 1;

}  // namespace

std::string EncodeEntryReference(const Extent& extent) {
  std::string row(1, kEntryReferenceFormat);
  AppendU64(&row, extent.address);
  AppendU32(&row, extent.length);
  return row;
}

std::optional<Extent> DecodeEntryReference(Slice row) {
  if (row.size() != kEntryReferenceBytes || row[0] != kEntryReferenceFormat) return std::nullopt;
  return Extent{GetU64(row.data() + 1), GetU32(row.data() + 9)};
}

void PutValueReference(char* to, const Segments& segments, Slice value, Address address) {
  std::memcpy(to, value.data(), kValueHeadBytes);
  to += kValueHeadBytes;
  PutU64(to, segments.secret);
  to[8] = kValueReferenceFormat;
  PutU64(to + 9, address);
  PutU32(to + 17, static_cast<uint32_t>(value.size()));
  PutU32(to + 21, Crc32c(0, value.data(), value.size()));
}

std::optional<ValueReference> DecodeValueReference(const Segments& segments, Slice row) {
  if (row.size() != kValueReferenceBytes) return std::nullopt;
  const char* from = row.data() + kValueHeadBytes;
  const uint64_t secret = segments.secret;
  if (secret == 0 || GetU64(from) != secret || from[8] != kValueReferenceFormat) return std::nullopt;
  return ValueReference{{GetU64(from + 9), GetU32(from + 17)}, GetU32(from + 21)};
}

size_t ValueLength(const Segments& segments, Slice row) {
  const std::optional<ValueReference> reference = DecodeValueReference(segments, row);
  return reference ? reference->length : row.size();
}

Status ReadValue(const Segments& segments, const ValueReference& reference, char* to) {
  const Status status = segments.Read(reference.address, reference.length, to);
  if (!status.ok() || Crc32c(0, to, reference.length) == reference.checksum) return status;
  return Status::Corruption("a value in segment " + std::to_string(SegmentOf(reference.address)) + " has a wrong checksum",
                            segments.directory());
}

Status ResolveValue(const Segments& segments, Slice* row, std::string* buffer) {
  const std::optional<ValueReference> reference = DecodeValueReference(segments, *row);
  if (!reference) return Status::OK();
  buffer->resize(reference->length);
  *row = *buffer;
  return ReadValue(segments, *reference, buffer->data());
}

}  // namespace basalt
