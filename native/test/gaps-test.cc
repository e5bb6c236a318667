// Tests that iterators which jump over gaps see the same rows as RocksDB's own, and pass few deleted ones.
#include <algorithm>
#include <atomic>
#include <deque>
#include <thread>
#include <utility>

#include "harness/harness.h"
#include "instances/instances.h"
#include "instances/table-samples.h"
#include "rocksdb/perf_context.h"
#include "rocksdb/sst_file_writer.h"

namespace basalt_test {
namespace {

using Keys = std::vector<std::string>;

std::string KeyAt(uint64_t number) { return std::to_string(100000 + number); }

struct Data {
  Data() {
    const auto fail = [](const basalt::Status&, const std::string&) { CHECK(false); };
    CHECK(instances.OpenData(basalt::EngineOptions(), directory.path() + "/data", fail, [] {}).ok());
    database = instances.data();
    family = instances.key_values;
  }
  void Put(const std::string& key) { CHECK(batch.Put(family, key, "").ok()); }
  void Delete(const std::string& key) { CHECK(batch.Delete(family, key).ok()); }
  void Write() {
    rocksdb::WriteOptions options;
    options.disableWAL = true;
    CHECK(database->Write(options, &batch).ok());
    batch.Clear();
  }
  Keys Read(rocksdb::DB* from, bool reverse, const rocksdb::Snapshot* snapshot = nullptr, rocksdb::Slice lower = "1",
            rocksdb::Slice upper = "2") {
    rocksdb::ReadOptions options;
    options.snapshot = snapshot;
    options.iterate_lower_bound = &lower;
    options.iterate_upper_bound = &upper;
    std::unique_ptr<rocksdb::Iterator> rows(from->NewIterator(options, family));
    Keys keys;
    for (reverse ? rows->SeekToLast() : rows->SeekToFirst(); rows->Valid(); reverse ? rows->Prev() : rows->Next()) {
      keys.push_back(rows->key().ToString());
    }
    CHECK(rows->status().ok());
    return keys;
  }
  uint64_t ComparisonsOfRead(bool reverse, size_t rows) {
    rocksdb::get_perf_context()->Reset();
    CHECK(Read(database, reverse).size() == rows);
    return rocksdb::get_perf_context()->user_key_comparison_count;
  }

  TemporaryDirectory directory;
  basalt::Instances instances;
  rocksdb::DB* database;
  rocksdb::ColumnFamilyHandle* family;
  rocksdb::WriteBatch batch;
};

TEST(GapsArePassedOnceWhileRowsComeAndGo) {
  for (int kind = 0; kind < 5; kind++) {
    const bool reverse = kind & 1, flushes = kind & 2, as_range = kind & 4;
    Data data;
    for (int at = 0; at < 20000; at++) data.Put(KeyAt(at));
    for (int at = 0; at < 20000 && !as_range; at++) data.Delete(KeyAt(at));
    if (as_range) CHECK(data.batch.DeleteRange(data.family, "1", "2").ok());
    for (int at = 2000; at < 20000; at += 4000) data.Put(KeyAt(at));
    data.Write();
    if (flushes) CHECK(data.database->Flush(rocksdb::FlushOptions(), data.family).ok());
    CHECK(data.ComparisonsOfRead(reverse, 5) > 10000);
    for (int at = 0; at < 2000; at++) {
      data.Put(KeyAt(at * 7) + "x");
      data.Write();
      data.Delete(KeyAt(at * 7) + "x");
      data.Write();
      if (at % 500 == 499) CHECK(data.ComparisonsOfRead(reverse, 5) < 1000);
    }
  }
}

TEST(GapsFollowSingleWritesAndBackwardSeeks) {
  Data data;
  for (int at = 0; at < 100; at++) data.Delete(KeyAt(at));
  data.Write();
  CHECK(data.Read(data.database, false).empty());
  rocksdb::WriteOptions unlogged;
  unlogged.disableWAL = true;
  for (const int at : {10, 50, 90}) CHECK(data.database->Put(unlogged, data.family, KeyAt(at), "").ok());
  CHECK(data.database->Delete(unlogged, data.family, KeyAt(50)).ok());
  CHECK(data.Read(data.database, false) == (Keys{KeyAt(10), KeyAt(90)}));
  const rocksdb::Slice upper = "2";
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &upper;
  const std::unique_ptr<rocksdb::Iterator> rows(data.database->NewIterator(options, data.family));
  for (const int at : {9, 10, 11, 50, 89, 90, 99, 100000}) {
    rows->SeekForPrev(KeyAt(at));
    CHECK(at < 10 ? !rows->Valid() : rows->Valid() && rows->key() == KeyAt(at < 90 ? 10 : 90));
  }
}

TEST(GapsHideNoIngestedRow) {
  Data data;
  for (int at = 0; at < 100; at++) data.Delete(KeyAt(at));
  data.Write();
  CHECK(data.Read(data.database, false).empty());
  rocksdb::IngestExternalFileArg files;
  files.column_family = data.family;
  files.external_files = {data.directory.path() + "/table"};
  rocksdb::SstFileWriter writer{rocksdb::EnvOptions(), rocksdb::Options()};
  CHECK(writer.Open(files.external_files[0]).ok() && writer.Put(KeyAt(50), "").ok() && writer.Finish().ok());
  CHECK(data.database->IngestExternalFiles({files}).ok());
  CHECK(data.Read(data.database, false) == Keys{KeyAt(50)});
}

TEST(GapsHideNoRowFromConcurrentReadersOrOldSnapshots) {
  constexpr size_t kLive = 12;
  const uint64_t seed = Seed("gaps");
  std::mt19937_64 random(seed);
  for (uint64_t round = Rounds(20); round > 0; round--) {
    Data data;
    Keys live;
    const auto replace_rows = [&data, &live](std::mt19937_64& random) {
      for (uint64_t left = 1 + random() % 4; left > 0 || live.size() < kLive; left -= left > 0) {
        const std::string key = KeyAt(random() % 600) + std::string(random() % 2, '\0');
        if (std::find(live.begin(), live.end(), key) != live.end()) continue;
        data.Put(key);
        if (live.size() < kLive) {
          live.push_back(key);
        } else {
          data.Delete(std::exchange(live[random() % kLive], key));
        }
      }
      data.Write();
    };
    for (int at = 0; at < 600; at++) data.Delete(KeyAt(at));
    replace_rows(random);
    std::atomic<int> reads{0};
    std::thread writer([&] {
      std::mt19937_64 own(seed + round);
      for (int writes = 0; reads < 100; std::this_thread::yield()) {
        for (; writes < 3 * reads; writes++) replace_rows(own);
      }
    });
    std::deque<rocksdb::ManagedSnapshot> snapshots;
    for (; reads < 100; reads++) {
      CHECK(data.Read(data.database, random() % 2).size() == kLive);
      snapshots.emplace_back(data.database);
      if (snapshots.size() > 4) snapshots.pop_front();
      const rocksdb::Snapshot* snapshot = snapshots[random() % snapshots.size()].snapshot();
      const std::string lower = KeyAt(random() % 300), upper = KeyAt(300 + random() % 300);
      const bool reverse = random() % 2;
      CHECK(data.Read(data.database, reverse, snapshot, lower, upper) ==
            data.Read(data.database->GetRootDB(), reverse, snapshot, lower, upper));
    }
    writer.join();
  }
}

TEST(GapsThatAnOldSnapshotFindsHideNoLaterRow) {
  Data data;
  for (int at = 0; at < 100; at++) data.Delete(KeyAt(at));
  data.Write();
  rocksdb::ManagedSnapshot snapshot(data.database);
  data.Put(KeyAt(50));
  data.Write();
  for (const bool reverse : {false, true}) CHECK(data.Read(data.database, reverse, snapshot.snapshot()).empty());
  for (const bool reverse : {false, true}) CHECK(data.Read(data.database, reverse) == Keys{KeyAt(50)});
}

TEST(TableSamplesHaveTheirWrittenFormat) {
  Data data;
  CHECK(data.batch.Put(data.family, "a", std::string(1015, 'x')).ok() && data.batch.Put(data.family, "b", "123456789").ok());
  data.Write();
  rocksdb::TablePropertiesCollection tables;
  CHECK(data.database->Flush(rocksdb::FlushOptions(), data.family).ok());
  CHECK(data.database->GetPropertiesOfAllTables(data.family, &tables).ok());
  const rocksdb::UserCollectedProperties& properties = tables.begin()->second->user_collected_properties;
  CHECK(properties.at("basalt.samples") == FromHex("010000000162e3069283"));
  const std::vector<basalt::RowSample> samples = basalt::SamplesOf(properties);
  CHECK(samples.size() == 1 && samples[0].key == "b" && samples[0].checksum == 0xe3069283);
  CHECK(basalt::SamplesOf({{"basalt.samples", FromHex("010000000162e306")}}).empty());
  CHECK(basalt::SamplesOf({{"basalt.samples", FromHex("020000000162e3069283")}}).empty());
}

}  // namespace
}  // namespace basalt_test
