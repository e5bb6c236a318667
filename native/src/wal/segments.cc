#include "wal/segments.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "base/assertion.h"

namespace basalt {
namespace {

constexpr char kLogEnding[] = ".wal";
constexpr char kValuesEnding[] = ".values";

}  // namespace

bool IsSegmentPath(const std::string& path) { return path.ends_with(kLogEnding) || path.ends_with(kValuesEnding); }

SegmentPin::SegmentPin(Segments* segments) : segments_(segments) {
  std::lock_guard<std::mutex> lock(segments_->mutex_);
  retirements_ = segments_->retirements_;
  segments_->pins_.push_back(this);
}

SegmentPin::~SegmentPin() {
  std::lock_guard<std::mutex> lock(segments_->mutex_);
  std::vector<const SegmentPin*>& pins = segments_->pins_;
  *std::find(pins.rbegin(), pins.rend(), this) = pins.back();
  pins.pop_back();
}

void SegmentPin::LimitToExisting() {
  std::lock_guard<std::mutex> lock(segments_->mutex_);
  last_segment_ = segments_->last_number_;
}

std::string Segments::PathOf(uint32_t number, SegmentKind kind) const {
  char name[16];
  std::snprintf(name, sizeof(name), "/%010u", number);
  return directory_ + name + (kind == SegmentKind::kLog ? kLogEnding : kValuesEnding);
}

Status Segments::Open(std::shared_ptr<rocksdb::FileSystem> files, const std::string& directory) {
  files_ = std::move(files);
  directory_ = directory;
  std::vector<std::string> names;
  Status status = files_->NewDirectory(directory, {}, &names_, nullptr);
  if (status.ok()) status = files_->GetChildren(directory, {}, &names, nullptr);
  for (const std::string& name : names) {
    const uint32_t number = static_cast<uint32_t>(std::strtoul(name.c_str(), nullptr, 10));
    const SegmentKind kind = name.ends_with(kLogEnding) ? SegmentKind::kLog : SegmentKind::kValues;
    if (!status.ok() || PathOf(number, kind) != directory + "/" + name) continue;
    Reserve(number);
    SegmentHandle segment;
    status = Add(number, kind, false, &segment);
  }
  last_inherited_ = last_number_;
  return status;
}

Status Segments::Add(uint32_t number, SegmentKind kind, bool is_open, SegmentHandle* added) {
  const SegmentHandle segment = std::make_shared<Segment>();
  segment->number = number;
  segment->kind = kind;
  segment->path = PathOf(number, kind);
  segment->is_open = is_open;
  uint64_t bytes = 0;
  Status status = files_->GetFileSize(segment->path, {}, &bytes, nullptr);
  if (status.ok()) status = files_->NewRandomAccessFile(segment->path, {}, &segment->file, nullptr);
  if (!status.ok()) return status;
  segment->file_bytes = bytes;
  std::lock_guard<std::mutex> lock(mutex_);
  *added = segments_[number] = segment;
  return status;
}

std::vector<SegmentHandle> Segments::All() const {
  std::vector<SegmentHandle> all;
  std::lock_guard<std::mutex> lock(mutex_);
  for (const auto& each : segments_) all.push_back(each.second);
  return all;
}

SegmentHandle Segments::Find(uint32_t number) const {
  std::lock_guard<std::mutex> lock(mutex_);
  const auto found = segments_.find(number);
  return found == segments_.end() ? nullptr : found->second;
}

Status Segments::Read(Address address, size_t length, char* to) const {
  const SegmentHandle segment = Find(SegmentOf(address));
  if (!segment) return Status::Corruption("segment " + std::to_string(SegmentOf(address)) + " is missing", directory_);
  rocksdb::Slice read;
  const Status status = segment->file->Read(OffsetOf(address), length, {}, &read, to, nullptr);
  return status.ok() && read.size() < length ? Status::Corruption("a segment is too short", segment->path) : status;
}

uint64_t Segments::FileBytes() const {
  uint64_t bytes = 0;
  std::lock_guard<std::mutex> lock(mutex_);
  for (const auto& each : segments_) bytes += each.second->file_bytes;
  for (const SegmentHandle& spare : spares_) bytes += spare->file_bytes;
  return bytes;
}

void Segments::Reserve(uint32_t number) {
  std::lock_guard<std::mutex> lock(mutex_);
  last_number_ = std::max(last_number_, number);
}

Status Segments::Create(SegmentKind kind, SegmentHandle* segment) {
  uint32_t number = 0;
  SegmentHandle spare;
  {
    std::lock_guard<std::mutex> lock(mutex_);
    number = ++last_number_;
    if (!spares_.empty()) {
      spare = std::move(spares_.back());
      spares_.pop_back();
    }
  }
  BASALT_ASSERT(number != 0, "a directory has fewer than 2^32 segments in its life");
  const std::string path = PathOf(number, kind);
  std::unique_ptr<rocksdb::FSWritableFile> created;
  Status status =
      spare ? files_->RenameFile(spare->path, path, {}, nullptr) : files_->NewWritableFile(path, {}, &created, nullptr);
  if (status.ok() && created) status = created->Close({}, nullptr);
  if (status.ok()) status = names_->Fsync({}, nullptr);
  return status.ok() ? Add(number, kind, true, segment) : status;
}

uint64_t Segments::Retire() {
  std::lock_guard<std::mutex> lock(mutex_);
  return ++retirements_;
}

bool Segments::IsPinned(uint32_t number, uint64_t retirement) const {
  std::lock_guard<std::mutex> lock(mutex_);
  return std::any_of(pins_.begin(), pins_.end(), [=](const SegmentPin* pin) {
    return pin->retirements_ < retirement && pin->last_segment_ >= number;
  });
}

Status Segments::Remove(uint32_t number) {
  SegmentHandle segment;
  {
    std::lock_guard<std::mutex> lock(mutex_);
    segment = std::move(segments_.extract(number).mapped());
  }
  uint64_t links = 0;
  const bool is_shared = !files_->NumFileLinks(segment->path, {}, &links, nullptr).ok() || links > 1;
  if (is_shared || number <= last_inherited_) return files_->DeleteFile(segment->path, {}, nullptr);
  std::lock_guard<std::mutex> lock(mutex_);
  spares_.push_back(std::move(segment));
  return Status::OK();
}

Status Segments::LimitSpares(uint64_t bytes) {
  for (;;) {
    SegmentHandle surplus;
    {
      std::lock_guard<std::mutex> lock(mutex_);
      uint64_t total = 0;
      for (const SegmentHandle& spare : spares_) total += std::max<uint64_t>(spare->file_bytes, 1);
      if (total <= bytes) return Status::OK();
      surplus = std::move(spares_.front());
      spares_.erase(spares_.begin());
    }
    const Status status = files_->DeleteFile(surplus->path, {}, nullptr);
    if (!status.ok()) return status;
  }
}

}  // namespace basalt
