#include "instances/table-samples.h"

#include <string>

#include "base/crc32c.h"

namespace basalt {
namespace {

constexpr char kSamplesProperty[] = "basalt.samples";
constexpr char kSamplesFormat = 1;
/** At this number, every second sample is dropped. The samples of all tables stay in memory. */
constexpr size_t kMaxSamples = 64;
constexpr size_t kMaxSampledKeyBytes = 2048;

class SampleCollector : public rocksdb::TablePropertiesCollector {
 public:
  rocksdb::Status AddUserKey(const Slice& key, const Slice& value, rocksdb::EntryType type, rocksdb::SequenceNumber,
                             uint64_t) override {
    if (type == rocksdb::kEntryRangeDeletion || key.size() > kMaxSampledKeyBytes) return rocksdb::Status::OK();
    bytes_ += key.size() + value.size();
    if (!IsDue()) return rocksdb::Status::OK();
    std::string sample;
    AppendU32(&sample, static_cast<uint32_t>(key.size()));
    sample.append(key.data(), key.size());
    AppendU32(&sample, Crc32c(0, value.data(), value.size()));
    while (IsDue()) {
      samples_.push_back(sample);
      if (samples_.size() < kMaxSamples) continue;
      for (size_t at = 0; at < kMaxSamples / 2; at++) samples_[at].swap(samples_[2 * at + 1]);
      samples_.resize(kMaxSamples / 2);
      distance_bytes_ *= 2;
    }
    return rocksdb::Status::OK();
  }

  rocksdb::Status Finish(rocksdb::UserCollectedProperties* properties) override {
    std::string& bytes = (*properties)[kSamplesProperty] = kSamplesFormat;
    for (const std::string& sample : samples_) bytes += sample;
    return rocksdb::Status::OK();
  }

  rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }
  const char* Name() const override { return "BasaltSamples"; }

 private:
  bool IsDue() const { return bytes_ >= (samples_.size() + 1) * distance_bytes_; }

  std::vector<std::string> samples_;
  uint64_t bytes_ = 0;
  /** A prime, so that the samples do not keep step with a pattern in the rows. */
  uint64_t distance_bytes_ = 1021;
};

class SampleCollectorFactory : public rocksdb::TablePropertiesCollectorFactory {
 public:
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context) override { return new SampleCollector(); }
  const char* Name() const override { return "BasaltSamples"; }
};

}  // namespace

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> SampleCollectors() {
  return std::make_shared<SampleCollectorFactory>();
}

std::vector<RowSample> SamplesOf(const rocksdb::UserCollectedProperties& properties) {
  const auto found = properties.find(kSamplesProperty);
  if (found == properties.end()) return {};
  ByteReader reader(found->second);
  if (reader.U8() != kSamplesFormat) return {};
  std::vector<RowSample> samples;
  while (reader.remaining() > 0) {
    samples.push_back({reader.Bytes(reader.U32()), reader.U32()});
    if (reader.failed()) return {};
  }
  return samples;
}

}  // namespace basalt
