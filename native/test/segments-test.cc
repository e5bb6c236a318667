// Large values in the segments of the log: reads, the collector, checkpoints and damage.
#include <filesystem>
#include <fstream>
#include <thread>

#include "harness/harness.h"
#include "harness/json.h"
#include "harness/sample-engine.h"
#include "instances/table-check.h"
#include "reads/row-load.h"

using namespace basalt;
using namespace basalt_test;

namespace {

constexpr uint64_t kSegmentBytes = 64 << 10;
constexpr int kKeys = 200;
constexpr uint64_t kValueBytes = 4000;

EngineOptions SmallSegments(const std::string& directory) {
  EngineOptions options = SmallOptions(directory);
  options.segment_bytes = kSegmentBytes;
  options.collector_tick_ms = 1;
  return options;
}

std::string KeyOf(int key) { return "\x10key" + std::to_string(1000 + key); }
std::string ValueOf(int key, int version) { return KeyOf(key) + std::string(kValueBytes, static_cast<char>(version)); }

void Fill(SampleEngine* engine, int version) {
  for (int key = 0; key < kKeys; key++) {
    engine->Submit({Put(KeyOf(key), ValueOf(key, version))});
    // One record is never divided between segments.
    if (key % 5 == 0) CHECK(engine->WaitSynced());
  }
  CHECK(engine->Write({}));
}

void CompactLog(SampleEngine* engine) {
  const uint64_t last = engine->next_index() - 1;
  engine->engine().Flush();
  CHECK(engine->WaitPersisted(last));
  engine->SubmitBatch(SampleBatch().Compact(kGroup, last, 1));
  CHECK(engine->WaitSynced());
}

void WaitUntil(SampleEngine* engine, const std::function<bool()>& is_reached) {
  for (int look = 0; !is_reached(); look++) {
    CHECK(look < 6000 && !engine->engine().events().failed());
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
}

void WaitForSize(SampleEngine* engine, uint64_t bytes) {
  WaitUntil(engine, [&] { return engine->engine().instances().segments.FileBytes() <= bytes; });
}

double Figure(SampleEngine* engine, const std::string& name) {
  const Figures figures = engine->engine().Gather();
  return std::map<std::string, double>(figures.begin(), figures.end()).at(name);
}

std::string RowBytes(const Page& page) {
  std::string packed(page.packed_bytes(), '\0');
  page.PackTo(packed.data());
  return packed.substr(packed.size() - page.row_bytes());
}

std::string Load(SampleEngine* engine, const std::vector<Slice>& keys, const SnapshotHandle& snapshot) {
  RowLoad load(&engine->engine().instances(), &engine->engine().reader(), kGroup, keys, snapshot);
  CHECK(load.Read(Tier::kMemory) == ReadResult::kFound || load.Read(Tier::kAnywhere) == ReadResult::kFound);
  return RowBytes(load.rows());
}

/** Lets calm ticks pass until this much is inlined. */
void Inline(SampleEngine* engine, uint64_t bytes, uint64_t room_bytes = UINT32_MAX) {
  for (int tick = 0; Figure(engine, "segmentInlinedBytesTotal") < static_cast<double>(bytes) || tick < 20; tick++) {
    CHECK(tick < 6000);
    if (engine->engine().events().failed()) return;
    engine->engine().ReclaimDeletions(room_bytes);
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

std::string ContentOf(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return std::string(std::istreambuf_iterator<char>(file), {});
}

struct DeletedSegment {
  uint32_t number;
  /** The record that deletes its row comes after this address. */
  Address unflushed;
};

/** Leaves a directory whose highest segment is deleted, while the flushed rows still have its end. */
DeletedSegment DeleteHighestSegment(const std::string& directory) {
  SampleEngine engine(SmallSegments(directory));
  const Segments& segments = engine.engine().instances().segments;
  Fill(&engine, 1);
  // This fills the open segment, so the next one has room for all later records.
  CHECK(engine.Write({Put(KeyOf(1), std::string(kSegmentBytes, 'x'))}));
  CHECK(engine.Write({DeleteRange(KeyOf(1), KeyOf(kKeys))}));
  CompactLog(&engine);
  WaitUntil(&engine, [&] { return segments.All().size() <= 2 && segments.All().back()->kind == SegmentKind::kValues; });
  const SegmentHandle values = segments.All().back();
  CHECK(engine.engine().Checkpoint("copy", 1).ok());
  const Address unflushed = SyncedMark::Read(segments.directory() + kAddressMark);
  CHECK(engine.Write({Delete(KeyOf(0))}));
  WaitUntil(&engine, [&] { return !std::filesystem::exists(values->path); });
  return {values->number, unflushed};
}

}  // namespace

TEST(SegmentsKeepLargeValuesOutOfTheTables) {
  TemporaryDirectory directory;
  SampleEngine engine(SmallSegments(directory.path()));
  Fill(&engine, 1);
  CompactLog(&engine);
  CHECK(Figure(&engine, "dataFlushWrittenBytesTotal") + Figure(&engine, "logFlushWrittenBytesTotal") < kKeys * kValueBytes / 5);
  const Reader& reader = engine.engine().reader();
  for (const uint64_t prefix : {uint64_t{64}, uint64_t{65}, UINT64_MAX}) {
    Page page;
    CHECK(reader.Scan({kGroup, KeyOf(3), KeyOf(4), 10, 1 << 20, false, false, prefix, nullptr}, Tier::kAnywhere, &page) ==
          ReadResult::kFound);
    CHECK(RowBytes(page) == KeyOf(3) + ValueOf(3, 1).substr(0, prefix));
  }
  CHECK(Load(&engine, {KeyOf(1), KeyOf(2)}, nullptr) == ValueOf(1, 1) + ValueOf(2, 1));
}

TEST(SegmentsReturnTheSpaceOfDeletedValuesButKeepAnIdleLog) {
  TemporaryDirectory directory;
  {
    SampleEngine engine(SmallSegments(directory.path()));
    engine.SubmitBatch(SampleBatch().Append(kGroup + 1, 1, 1, "never applied"));
    Fill(&engine, 1);
    CompactLog(&engine);
    for (int key = 0; key < kKeys; key += 10) CHECK(engine.Write({DeleteRange(KeyOf(key + 1), KeyOf(key + 10))}));
  }
  SampleEngine engine(SmallSegments(directory.path()));
  WaitForSize(&engine, kKeys * kValueBytes / 2);
  for (int key = 0; key < kKeys; key++) CHECK(engine.Read(KeyOf(key)) == (key % 10 == 0 ? ValueOf(key, 1) : ""));
  std::vector<HeldEntry> entries;
  CHECK(engine.engine().ReadEntries(kGroup + 1, 1, 2, 100, &entries).ok() && entries[0].payload == "never applied");
  CHECK(engine.engine().ReadEntries(kGroup, engine.next_index() - 20, engine.next_index(), 1 << 20, &entries).ok());
  CHECK(entries.size() == 21);
}

TEST(SegmentsStayForSnapshotsAndCheckpointsWhileLaterOnesGo) {
  TemporaryDirectory directory;
  SampleEngine engine(SmallSegments(directory.path()));
  Fill(&engine, 1);
  CHECK(engine.engine().Checkpoint("copy", 1).ok());
  Fill(&engine, 2);
  SnapshotHandle snapshot = engine.engine().snapshots().Take();
  for (int version = 3; version <= 9; version++) {
    Fill(&engine, version);
    CompactLog(&engine);
  }
  WaitForSize(&engine, 5 * kKeys * kValueBytes);
  for (int key = 0; key < kKeys; key++) CHECK(Load(&engine, {KeyOf(key)}, snapshot) == ValueOf(key, 2));
  snapshot = nullptr;
  for (int version = 10; version <= 12; version++) Fill(&engine, version);
  CompactLog(&engine);
  WaitForSize(&engine, 2 * kKeys * kValueBytes);
  SampleEngine copy(SmallSegments(directory.path() + "/checkpoints/copy"));
  for (int key = 0; key < kKeys; key++) CHECK(copy.Read(KeyOf(key)) == ValueOf(key, 1));
}

TEST(SegmentsMoveValuesWithoutUndoingAWrite) {
  constexpr int kManyKeys = 1000;
  std::mt19937_64 random(Seed("moves"));
  TemporaryDirectory directory;
  SampleEngine engine(SmallSegments(directory.path()));
  std::jthread reads([&engine](std::stop_token stop) {
    for (int key = 0; !stop.stop_requested(); key = (key + 1) % kManyKeys) {
      const std::string value = engine.Read(KeyOf(key));
      CHECK(value.empty() || value == ValueOf(key, value.back()));
    }
  });
  std::map<int, std::string> expected;
  for (int round = 1; Figure(&engine, "segmentMovedBytesTotal") < kManyKeys * kValueBytes; round++) {
    CHECK(round < 20000);
    for (int left = 20; left > 0; left--) {
      const int key = static_cast<int>(random() % kManyKeys);
      expected[key] = left == 1 ? "" : ValueOf(key, round);
      engine.Submit({left == 1 ? Delete(KeyOf(key)) : Put(KeyOf(key), expected[key])});
    }
    CHECK(engine.Write({}));
    if (round % 10 != 0) continue;
    CompactLog(&engine);
    for (const auto& [key, value] : expected) CHECK(engine.Read(KeyOf(key)) == value);
  }
}

TEST(SegmentsHandTheirValuesToTheTablesWhenLittleIsWritten) {
  TemporaryDirectory directory;
  {
    SampleEngine engine(SmallSegments(directory.path()));
    Fill(&engine, 1);
    CHECK(engine.engine().Checkpoint("copy", 1).ok());
    SnapshotHandle snapshot = engine.engine().snapshots().Take();
    Fill(&engine, 2);
    CompactLog(&engine);
    Inline(&engine, 0, 0);
    CHECK(Figure(&engine, "segmentInlinedBytesTotal") == 0);
    Inline(&engine, kKeys * kValueBytes);
    for (int key = 0; key < kKeys; key++) CHECK(Load(&engine, {KeyOf(key)}, snapshot) == ValueOf(key, 1));
    CHECK(Figure(&engine, "dataLiveSstBytes") < kKeys * kValueBytes / 4);
    snapshot = nullptr;
    WaitForSize(&engine, kKeys * kValueBytes / 4);
    // A pass that has nothing left to do writes nothing.
    Inline(&engine, 0);
    const double written = Figure(&engine, "dataCompactionWrittenBytesTotal");
    Inline(&engine, 0);
    CHECK(Figure(&engine, "dataCompactionWrittenBytesTotal") == written);
  }
  SampleEngine engine(SmallSegments(directory.path())), copy(SmallSegments(directory.path() + "/checkpoints/copy"));
  for (int key = 0; key < kKeys; key++) CHECK(engine.Read(KeyOf(key)) == ValueOf(key, 2) && copy.Read(KeyOf(key)) == ValueOf(key, 1));
}

TEST(SegmentsHandOldValuesToTheTablesUnderSteadyWrites) {
  constexpr int kOldKeys = 10 * kKeys;
  constexpr int kKeysInTick = 3 * kSegmentBytes / 2 / kValueBytes;
  TemporaryDirectory directory;
  SampleEngine engine(SmallSegments(directory.path()));
  for (int key = 0; key < kOldKeys; key++) CHECK(engine.Write({Put(KeyOf(key), ValueOf(key, 1))}));
  CompactLog(&engine);
  for (int tick = 0; Figure(&engine, "segmentInlinedBytesTotal") < kOldKeys * kValueBytes / 2; tick++) {
    CHECK(tick < 1000);
    for (int key = 0; key < kKeysInTick; key++) CHECK(engine.Write({Put(KeyOf(key), ValueOf(key, 2))}));
    engine.engine().ReclaimDeletions(UINT32_MAX);
  }
  for (int key = 0; key < kOldKeys; key++) CHECK(engine.Read(KeyOf(key)) == ValueOf(key, key < kKeysInTick ? 2 : 1));
}

TEST(SegmentsAreCollectedDuringInliningIfSpaceIsShort) {
  struct ShortOfSpace : rocksdb::FileSystemWrapper {
    using FileSystemWrapper::FileSystemWrapper;
    const char* Name() const override { return "ShortOfSpace"; }
    rocksdb::IOStatus GetFreeSpace(const std::string&, const rocksdb::IOOptions&, uint64_t* bytes, rocksdb::IODebugContext*) override {
      *bytes = 8 << 20;
      return rocksdb::IOStatus::OK();
    }
  };
  constexpr int kOldKeys = 10 * kKeys;
  TemporaryDirectory directory;
  EngineOptions options = SmallSegments(directory.path());
  options.file_system = std::make_shared<ShortOfSpace>(rocksdb::FileSystem::Default());
  SampleEngine engine(options);
  engine.engine().instances().is_inlining = true;
  for (int key = 0; key < kOldKeys; key++) CHECK(engine.Write({Put(KeyOf(key), ValueOf(key, 1))}));
  for (int key = 0; key < kOldKeys; key++) {
    if (key % 4 != 0) engine.Submit({Delete(KeyOf(key))});
  }
  CHECK(engine.Write({}));
  CompactLog(&engine);
  WaitForSize(&engine, kOldKeys * kValueBytes * 2 / 3);
  for (int key = 0; key < kOldKeys; key += 4) CHECK(engine.Read(KeyOf(key)) == ValueOf(key, 1));
}

TEST(SegmentsInlineValuesWithoutUndoingAWrite) {
  std::mt19937_64 random(Seed("inlining"));
  TemporaryDirectory directory;
  SampleEngine engine(SmallSegments(directory.path()));
  std::map<int, std::string> expected;
  for (int round = 1; round <= 4; round++) {
    const double inlined = Figure(&engine, "segmentInlinedBytesTotal");
    Fill(&engine, round);
    for (int key = 0; key < kKeys; key++) expected[key] = ValueOf(key, round);
    CompactLog(&engine);
    for (int step = 0; step < 30 || Figure(&engine, "segmentInlinedBytesTotal") == inlined; step++) {
      CHECK(step < 6000);
      const int key = static_cast<int>(random() % (kKeys / 2));
      expected[key] = step % 3 == 0 ? "" : ValueOf(key, 10 + step % 100);
      CHECK(engine.Write({step % 3 == 0 ? Delete(KeyOf(key)) : Put(KeyOf(key), expected[key])}));
      engine.engine().ReclaimDeletions(UINT32_MAX);
      for (const auto& [other, value] : expected) CHECK(engine.Read(KeyOf(other)) == value);
    }
  }
}

TEST(SegmentsWhoseNumberAnEarlierReleaseUsedAgainAreReplayedWhole) {
  const std::string value(1000, 'x');
  for (const int writes : {1, 12}) {
    TemporaryDirectory directory;
    const DeletedSegment deleted = DeleteHighestSegment(directory.path());
    {
      // Without a replay, only the files decide on the next number.
      Instances instances;
      const std::string path = directory.path() + "/log";
      CHECK(instances.OpenLog(SmallOptions(directory.path()), path, [](const Status&, const std::string&) { CHECK(false); }).ok());
      std::map<uint32_t, uint32_t> ends;
      CHECK(ReadSegmentEnds(instances, &ends).ok() && ends.contains(deleted.number));
      SegmentWriter writer(&instances.segments, SegmentKind::kLog, kSegmentBytes);
      writer.ContinueAfter(SyncedMark::Read(path + kAddressMark));
      CHECK(writer.Prepare().ok() && writer.segment()->number == deleted.number);
      for (int key = 0; key < writes; key++) {
        rocksdb::WriteBatch rows;
        CHECK(rows.Put(instances.metadata, KeyOf(key), value).ok() && writer.Append({}, rows.Data()).ok());
      }
    }
    SampleEngine engine(SmallOptions(directory.path()));
    for (int key = 0; key < writes; key++) {
      bool is_found = false;
      std::string read;
      CHECK(engine.engine().metadata().Read(KeyOf(key), &is_found, &read).ok() && read == value);
    }
  }
}

// The cache may still have pages of a failed sync, whose next writes ext4 would lose.
TEST(SegmentsOfAnEarlierProcessAreNotUsedAgain) {
  TemporaryDirectory directory;
  SegmentHandle inherited, own;
  Segments earlier, later;
  CHECK(earlier.Open(rocksdb::FileSystem::Default(), directory.path()).ok() && earlier.Create(SegmentKind::kLog, &inherited).ok());
  CHECK(later.Open(rocksdb::FileSystem::Default(), directory.path()).ok() && later.Create(SegmentKind::kLog, &own).ok());
  CHECK(later.Remove(inherited->number).ok() && later.Remove(own->number).ok());
  CHECK(!std::filesystem::exists(inherited->path) && std::filesystem::exists(own->path));
}

TEST(SegmentsThatAreDeletedHideNoDamageOfTheLog) {
  TemporaryDirectory directory;
  const DeletedSegment deleted = DeleteHighestSegment(directory.path());
  std::string path;
  {
    SampleEngine engine(SmallOptions(directory.path()));
    CHECK(engine.Write({Put(KeyOf(0), "synced")}));
    path = engine.engine().instances().segments.Find(SegmentOf(deleted.unflushed))->path;
  }
  std::fstream(path).seekp(OffsetOf(deleted.unflushed)).put('x');
  std::unique_ptr<Engine> engine;
  CHECK(Engine::Open(SmallOptions(directory.path()), &engine).code() == "STORAGE_CORRUPT");
}

TEST(SegmentsThatAreDamagedOrMissingAreNoticed) {
  TemporaryDirectory directory;
  const std::string path = directory.path() + "/log/0000000001.wal";
  {
    SampleEngine engine(SmallOptions(directory.path()));
    Fill(&engine, 1);
    Engine& core = engine.engine();
    CHECK(CheckTable(core.instances(), path).ok());
    std::fstream(path).seekp(static_cast<std::streamoff>(ContentOf(path).find(ValueOf(5, 1)) + 500)).put('x');
    CHECK(CheckTable(core.instances(), path).IsCorruption());
    rocksdb::PinnableSlice value;
    CHECK(core.reader().Get(GroupPrefix(kGroup) + KeyOf(5), Tier::kAnywhere, &value) == ReadResult::kFailed);
    CHECK(core.events().failure().code() == "STORAGE_CORRUPT");
  }
  CHECK(std::filesystem::remove(path) && std::filesystem::remove(directory.path() + "/log" + kAddressMark));
  std::unique_ptr<Engine> engine;
  CHECK(Engine::Open(SmallOptions(directory.path()), &engine).code() == "STORAGE_CORRUPT");
}

uint64_t CountedWriteBytes() {
  std::ifstream figures("/proc/thread-self/io");
  uint64_t bytes = 0;
  for (std::string name; figures >> name >> bytes && name != "write_bytes:";) continue;
  return bytes;
}

TEST(SmallRecordsDirtyNoLargePagesOfAReusedSegment) {
  TemporaryDirectory directory;
  Segments segments;
  CHECK(segments.Open(rocksdb::FileSystem::Default(), directory.path()).ok());
  SegmentWriter writer(&segments, SegmentKind::kLog, 8 << 20);
  const auto write = [&](int records, size_t bytes) {
    const uint64_t before = CountedWriteBytes();
    while (records-- > 0) CHECK(writer.Prepare().ok() && writer.Append({std::string(bytes, 'v')}, Slice()).ok() && writer.Sync().ok());
    return CountedWriteBytes() - before;
  };
  write(4, 1 << 20);
  CHECK(writer.Close().ok() && segments.Remove(1).ok());
  write(40, 32 << 10);
  CHECK(write(32, 32 << 10) < 3 << 20);
}

TEST(SegmentsMatchTheVectors) {
  const Json vectors = ReadJsonFile(BASALT_VECTORS "/segments.json");
  TemporaryDirectory directory;
  Instances instances;
  const auto fail = [](const Status&, const std::string&) { CHECK(false); };
  CHECK(instances.OpenLog(SmallOptions(directory.path()), directory.path() + "/log", fail).ok());
  CHECK(instances.OpenData(SmallOptions(directory.path()), directory.path() + "/data", fail, nullptr).ok());
  instances.segments.secret = 0x8001020304050607;
  const std::string value(70, 'v');
  SegmentWriter writer(&instances.segments, SegmentKind::kLog, kSegmentBytes);
  CHECK(writer.Prepare().ok());
  const Address address = writer.next_body();
  rocksdb::WriteBatch rows, data;
  CHECK(rows.Put(instances.raft_log, LogKey(7, 9), EncodeEntryReference({address, 70})).ok());
  CHECK(PutSecret(instances, &rows).ok() && PutSegmentEnd(instances, address, &rows).ok());
  CHECK(PutEntrySpan(instances, 1, 7, {8, 9, 70}, &rows).ok());
  CHECK(writer.Append({value}, rows.Data()).ok() && writer.Append({}, Slice()).ok());
  CHECK(ContentOf(writer.segment()->path).substr(0, writer.segment()->end) == vectors["segment"].bytes());
  ReferenceWriter references;
  references.Put(instances, "key", value, address, address, &data);
  references.Finish(instances, &data);
  CHECK(data.Data() == vectors["referenceAndOwner"].bytes());
}
