// Cuts the power at a random file operation, many times on the same directory. Afterwards the engine must start, the
// log must hold every entry that was reported as synced, and the data must match exactly one applied index.
// A busy node writes without a break. A quiet one lets its collector finish, and often starts again after a few writes or none.
//
// Another test shows why a flush must name both column families of the data.
#include <sys/mman.h>
#include <unistd.h>

#include <bitset>

#include "faults/fault-file-system.h"
#include "harness/harness.h"
#include "harness/sample-engine.h"
#include "instances/file-trees.h"
#include "instances/table-check.h"
#include "rocksdb/write_batch.h"

using namespace basalt;
using namespace basalt_test;

namespace {

constexpr int kPowerLost = 137;

/** Progress that the child reports to its parent. */
struct Shared {
  std::atomic<uint64_t> synced_index{0};
  std::atomic<uint64_t> persisted_index{0};
  /** By index: the entries that delete all pages. */
  std::bitset<1 << 20> deletions;
};

Shared* MakeShared() {
  void* memory = mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  CHECK(memory != MAP_FAILED);
  return new (memory) Shared();
}

/** Most pages are overwritten soon, but some stay for long. So segments are emptied, moved and reused. */
std::string PageKey(uint64_t number) { return "\x10page" + std::to_string(number % 5 == 0 ? 100 + number % 997 : number % 7); }
std::string PageValue(uint64_t number) { return std::to_string(number) + std::string(1000 + number * 37 % 3000, static_cast<char>(number)); }

void CheckPages(SampleEngine* engine, const Shared& shared, uint64_t applied) {
  std::map<std::string, uint64_t> latest;
  uint64_t deleted = 0;
  for (uint64_t number = 1; number <= applied; number++) {
    latest[PageKey(number)] = number;
    if (shared.deletions.test(number)) deleted = number;
  }
  for (const auto& [key, number] : latest) CHECK(engine->Read(key) == (number > deleted ? PageValue(number) : ""));
}

/**
 * Each entry writes its number to a counter, to a row of its own and to the tombstones. A reader must see all three or
 * none.
 */
std::vector<SampleOperation> OperationsOf(uint64_t number, bool deletes_pages = false) {
  const std::string text = std::to_string(number);
  return {Put("\x10" "counter", text), Put("\x11row" + text, std::string(300, 'r')), Put("\x40" "counter", text),
          deletes_pages ? DeleteRange("\x10page", "\x10pagf") : Put(PageKey(number), PageValue(number))};
}

void WriteEntries(SampleEngine* engine, Shared* shared, uint64_t count, bool deletes_pages) {
  while (count-- > 0) {
    const uint64_t index = engine->next_index();
    shared->deletions.set(index, deletes_pages);
    // The index serves as the clock, which must also rise above the entries that an earlier process did not apply.
    engine->SubmitPayload(SamplePayload({1, index, 0, 0}, OperationsOf(index, deletes_pages)));
  }
  if (!engine->WaitSynced()) {
    std::fprintf(stderr, "\n%s\n", engine->engine().events().failure().message().c_str());
    CHECK(false);
  }
  shared->synced_index = engine->next_index() - 1;
  engine->engine().SubmitApply(kGroup, shared->synced_index);
}

void ApplyRecoveredLog(SampleEngine* engine, const Shared& shared) {
  const uint64_t last = engine->next_index() - 1;
  CHECK(last >= shared.synced_index);
  if (last > engine->engine().groups().applied(kGroup).index) engine->engine().SubmitApply(kGroup, last);
}

EngineOptions WithFaults(const std::string& directory, std::shared_ptr<FaultFileSystem>* faults, uint64_t seed,
                         uint64_t operation) {
  *faults = std::make_shared<FaultFileSystem>(FaultOptions{directory, seed, operation});
  EngineOptions options = SmallOptions(directory);
  options.write_buffer_bytes = size_t{64} << 10;
  options.segment_bytes = 16 << 10;
  options.collector_tick_ms = 1;
  options.file_system = *faults;
  return options;
}

/** Writes until the power fails, and compacts the log on the way. */
void WriteUntilPowerLoss(SampleEngine* engine, Shared* shared, std::mt19937_64* random) {
  uint64_t persisted = engine->engine().groups().persisted_index(kGroup);
  for (;;) {
    const bool deletes_pages = (*random)() % 500 == 0;
    WriteEntries(engine, shared, 1 + (*random)() % 8, deletes_pages);
    if ((*random)() % 50 == 0) engine->engine().Flush();
    const uint64_t now_persisted = engine->engine().groups().persisted_index(kGroup);
    shared->persisted_index = std::max<uint64_t>(shared->persisted_index, now_persisted);
    if (now_persisted > persisted && (*random)() % 3 == 0) {
      persisted = now_persisted;
      engine->SubmitBatch(SampleBatch().Compact(kGroup, persisted, 1).HardState(kGroup, 1, 1, persisted));
    }
  }
}

void CheckDirectory(const std::string& directory, const Shared& shared) {
  SampleEngine engine(SmallOptions(directory), LogKind::kReleased);
  Engine& core = engine.engine();
  const LogBounds bounds = core.groups().log_bounds(kGroup);
  CHECK(bounds.last_index >= shared.synced_index);
  const uint64_t applied = core.groups().applied(kGroup).index;
  CHECK(applied >= shared.persisted_index && applied >= bounds.truncated.index && applied <= bounds.last_index);
  CheckPages(&engine, shared, applied);
  for (const LiveTable& file : LiveTables(core.instances())) CHECK(CheckTable(core.instances(), file.path).ok());
  if (applied > 0) {
    CHECK(engine.Read("\x10" "counter") == std::to_string(applied));
    CHECK(engine.Read("\x40" "counter") == std::to_string(applied));
    CHECK(engine.Read("\x11row" + std::to_string(applied + 1)).empty());
  }
  if (bounds.last_index > 0) {
    core.SubmitApply(kGroup, bounds.last_index);
    CHECK(applied == bounds.last_index || engine.WaitApplied(bounds.last_index));
    CHECK(engine.Read("\x10" "counter") == std::to_string(bounds.last_index));
    CheckPages(&engine, shared, bounds.last_index);
    for (uint64_t index = 1; index <= bounds.last_index; index += 1 + bounds.last_index / 50) {
      CHECK(engine.Read("\x11row" + std::to_string(index)).size() == 300);
    }
  }
}

/** Repeats writes, a power loss and a check, all on one directory. It changes to segments on the way. */
void RunRounds(uint64_t seed, uint64_t rounds) {
  std::mt19937_64 random(seed);
  TemporaryDirectory directory;
  Shared* shared = MakeShared();
  for (uint64_t round = 0; round < rounds; round++) {
    // Half of the losses come early, while an instance is being created or recovered.
    const uint64_t operation = 1 + random() % (random() % 2 == 0 ? 200 : 3000);
    const uint64_t child_seed = random();
    const int status = RunInChild([&] {
      std::shared_ptr<FaultFileSystem> faults;
      SampleEngine engine(WithFaults(directory.path(), &faults, child_seed, operation),
                          round < 2 ? LogKind::kReleased : LogKind::kSegments);
      std::mt19937_64 child_random(child_seed);
      ApplyRecoveredLog(&engine, *shared);
      WriteUntilPowerLoss(&engine, shared, &child_random);
    });
    if (status != kPowerLost) std::fprintf(stderr, "\nround %llu ended with %d\n", (unsigned long long)round, status);
    CHECK(status == kPowerLost);
    CHECK(RunInChild([&] { CheckDirectory(directory.path(), *shared); }) == 0);
  }
  munmap(shared, sizeof(Shared));
}

/** Holds the collector at the beginning of each round, where it asks for the free space. So a pause needs no clock. */
class CollectorGate : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "CollectorGate"; }

  rocksdb::IOStatus GetFreeSpace(const std::string&, const rocksdb::IOOptions&, uint64_t* bytes, rocksdb::IODebugContext*) override {
    std::unique_lock<std::mutex> lock(mutex_);
    begun_rounds_++;
    changed_.notify_all();
    changed_.wait(lock, [this] { return begun_rounds_ <= allowed_rounds_; });
    *bytes = UINT32_MAX;
    return rocksdb::IOStatus::OK();
  }

  void Collect(Engine* engine, uint64_t rounds) {
    std::unique_lock<std::mutex> lock(mutex_);
    allowed_rounds_ += rounds;
    changed_.notify_all();
    while (!changed_.wait_for(lock, std::chrono::seconds(1), [this] { return begun_rounds_ > allowed_rounds_; })) {
      CHECK(!engine->events().failed());
    }
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  uint64_t begun_rounds_ = 0;
  uint64_t allowed_rounds_ = 0;
};

/** Writes pages and deletes them by turns, with a pause after each step. */
void WriteWithPauses(SampleEngine* engine, CollectorGate* gate, Shared* shared, std::mt19937_64* random) {
  Engine& core = engine->engine();
  for (uint64_t step = 0, steps = (*random)() % 4 == 0 ? 1 + (*random)() % 5 : 2; step < steps; step++) {
    if (step % 2 == 1) {
      WriteEntries(engine, shared, 1, true);
    } else {
      for (uint64_t left = 1 + (*random)() % 6; left > 0; left--) WriteEntries(engine, shared, 1 + (*random)() % 8, false);
    }
    const uint64_t last = shared->synced_index;
    CHECK(engine->WaitApplied(last));
    if ((*random)() % 4 != 0) {
      core.Flush();
      CHECK(engine->WaitPersisted(last));
      shared->persisted_index = last;
      engine->SubmitBatch(SampleBatch().Compact(kGroup, last, 1));
      CHECK(engine->WaitSynced());
    }
    // The collector counts the node as quiet after seven rounds at most. The reclaimer inlines values after four ticks.
    const bool reclaims = (*random)() % 4 == 0;
    for (uint64_t left = 6 + (*random)() % 8; left > 0; left--) {
      if (reclaims) core.ReclaimDeletions(UINT32_MAX);
      gate->Collect(&core, 1);
    }
    CheckPages(engine, *shared, last);
    // Like a checkpoint or a full memtable, this leaves rows on disk for segments that the next step deletes.
    if (step + 1 < steps && (*random)() % 4 != 0) CHECK(core.instances().FlushLog().ok());
  }
}

/** Each round has one process with pauses, and then some that hardly write. */
void RunQuietRounds(uint64_t seed, uint64_t rounds) {
  std::mt19937_64 random(seed);
  TemporaryDirectory directory;
  Shared* shared = MakeShared();
  const auto run_process = [&](bool pauses) {
    const uint64_t operation = random() % 4 == 0 ? 1 + random() % (pauses ? 400 : 100) : 0;
    const uint64_t child_seed = random();
    const int status = RunInChild([&] {
      std::mt19937_64 child_random(child_seed);
      std::shared_ptr<FaultFileSystem> faults;
      EngineOptions options = WithFaults(directory.path(), &faults, child_seed, operation);
      const auto gate = std::make_shared<CollectorGate>(faults);
      options.file_system = gate;
      // Even a wait of 0 ms would give up the core, which a background thread is slow to get back.
      options.collector_tick_ms = -1;
      SampleEngine engine(options);
      ApplyRecoveredLog(&engine, *shared);
      if (pauses) {
        WriteWithPauses(&engine, gate.get(), shared, &child_random);
      } else {
        for (uint64_t left = child_random() % 4; left > 0; left--) WriteEntries(&engine, shared, 1, false);
        if (child_random() % 4 == 0) gate->Collect(&engine.engine(), child_random() % 12);
      }
      // A real disk soon has the deletions of files, even without a sync.
      if (child_random() % 4 != 0) CHECK(SyncDirectory(engine.engine().instances().log()->GetEnv(), directory.path() + "/log").ok());
      faults->CutPower();
    });
    CHECK(status == kPowerLost);
  };
  for (uint64_t round = 0; round < rounds; round++) {
    run_process(true);
    for (uint64_t left = 1 + random() % 2; left > 0; left--) run_process(false);
    // The check flushes the data, which the next process should not always find done.
    if (round + 1 == rounds || random() % 2 == 0) CHECK(RunInChild([&] { CheckDirectory(directory.path(), *shared); }) == 0);
  }
  munmap(shared, sizeof(Shared));
}

void RunOnSeveralDirectories(uint64_t seed, uint64_t rounds, void (*run)(uint64_t seed, uint64_t rounds)) {
  std::mt19937_64 random(seed);
  for (uint64_t left = rounds; left > 0; left -= std::min<uint64_t>(left, 8)) run(random(), std::min<uint64_t>(left, 8));
}

/** Writes without syncs. Returns true once a power loss has destroyed a reported entry. */
bool LosesSomethingWithoutSyncs(uint64_t seed) {
  std::mt19937_64 random(seed);
  for (int round = 0; round < 10; round++) {
    TemporaryDirectory directory;
    Shared* shared = MakeShared();
    const uint64_t child_seed = random();
    const int status = RunInChild([&] {
      std::mt19937_64 child_random(child_seed);
      std::shared_ptr<FaultFileSystem> faults;
      EngineOptions options = WithFaults(directory.path(), &faults, child_seed, 200 + child_random() % 200);
      options.sync = false;
      // A full segment is always synced.
      options.segment_bytes = 8 << 20;
      SampleEngine engine(options);
      WriteUntilPowerLoss(&engine, shared, &child_random);
    });
    CHECK(status == kPowerLost);
    const int kept = RunInChild([&] {
      SampleEngine engine(SmallOptions(directory.path()));
      _exit(engine.engine().groups().log_bounds(kGroup).last_index >= shared->synced_index ? 0 : 1);
    });
    munmap(shared, sizeof(Shared));
    if (kept != 0) return true;
  }
  return false;
}

/**
 * Makes one write to both column families of the data, flushes the given ones and cuts the power. Returns the rows that
 * survived: 1 for the row in kv_data, plus 2 for the one in tombstones.
 */
int LeftAfterFlushOf(bool key_values, bool tombstones) {
  TemporaryDirectory directory;
  const std::string path = directory.path() + "/data";
  EngineOptions options = SmallOptions(directory.path());
  const auto ignore_error = [](const Status&, const std::string&) {};
  const int status = RunInChild([&] {
    auto faults = std::make_shared<FaultFileSystem>(FaultOptions{directory.path(), 1, 0});
    options.file_system = faults;
    Instances instances;
    CHECK(instances.OpenLog(options, directory.path() + "/log", ignore_error).ok());
    CHECK(instances.OpenData(options, path, ignore_error, nullptr).ok());
    rocksdb::WriteBatch batch;
    CHECK(batch.Put(instances.key_values, "row", "1").ok() && batch.Put(instances.tombstones, "row", "1").ok());
    rocksdb::WriteOptions without_log;
    without_log.disableWAL = true;
    CHECK(instances.data()->Write(without_log, &batch).ok());
    std::vector<rocksdb::ColumnFamilyHandle*> families;
    if (key_values) families.push_back(instances.key_values);
    if (tombstones) families.push_back(instances.tombstones);
    CHECK(instances.data()->Flush(rocksdb::FlushOptions(), families).ok());
    faults->CutPower();
  });
  CHECK(status == kPowerLost);
  return RunInChild([&] {
    options.file_system = nullptr;
    Instances instances;
    CHECK(instances.OpenLog(options, directory.path() + "/log", ignore_error).ok());
    CHECK(instances.OpenData(options, path, ignore_error, nullptr).ok());
    std::string value;
    const bool row = instances.data()->Get(rocksdb::ReadOptions(), instances.key_values, "row", &value).ok();
    const bool tombstone = instances.data()->Get(rocksdb::ReadOptions(), instances.tombstones, "row", &value).ok();
    instances.Close();
    _exit((row ? 1 : 0) + (tombstone ? 2 : 0));
  });
}

}  // namespace

TEST(NothingSyncedIsLostInAPowerLoss) { RunOnSeveralDirectories(Seed("power loss"), Rounds(40), RunRounds); }

TEST(NothingSyncedIsLostByAQuietNode) { RunOnSeveralDirectories(Seed("quiet power loss"), Rounds(16), RunQuietRounds); }

TEST(WithoutSyncsAPowerLossDestroysWrites) { CHECK(LosesSomethingWithoutSyncs(Seed("canary"))); }

TEST(AFlushOfOneColumnFamilyTearsABatch) {
  CHECK(LeftAfterFlushOf(true, false) == 1);
  CHECK(LeftAfterFlushOf(false, true) == 2);
  CHECK(LeftAfterFlushOf(true, true) == 3);
}

TEST(AFailingLogDiskFailsTheEngineAndNothingIsAcknowledged) {
  for (const FaultKind kind : {FaultKind::kIOError, FaultKind::kNoSpace, FaultKind::kReadOnly}) {
    TemporaryDirectory directory;
    uint64_t acknowledged = 0;
    {
      std::shared_ptr<FaultFileSystem> faults;
      SampleEngine engine(WithFaults(directory.path(), &faults, 1, 0));
      for (uint64_t at = 1; at <= 20; at++) CHECK(engine.Write(OperationsOf(at)));
      acknowledged = engine.synced_ticket();
      faults->SetFault(kind, "/log/");
      CHECK(!engine.Write(OperationsOf(21)));
      CHECK(engine.engine().events().failure().code() == "STORAGE_FAILED");
      // A failed write is never retried, even if the disk recovers.
      faults->SetFault(FaultKind::kNone, "");
      engine.Submit(OperationsOf(22));
      CHECK(!engine.WaitSynced() && engine.synced_ticket() == acknowledged);
    }
    SampleEngine engine(SmallOptions(directory.path()));
    CHECK(engine.next_index() > 20);
  }
}

TEST(AFailingDataDiskFailsTheEngine) {
  for (const FaultKind kind : {FaultKind::kIOError, FaultKind::kNoSpace, FaultKind::kReadOnly}) {
    TemporaryDirectory directory;
    std::shared_ptr<FaultFileSystem> faults;
    SampleEngine engine(WithFaults(directory.path(), &faults, 1, 0));
    CHECK(engine.Write(OperationsOf(1)));
    faults->SetFault(kind, "/data/");
    engine.engine().Flush();
    CHECK(!engine.WaitPersisted(1));
    CHECK(engine.engine().events().failure().code() == "STORAGE_FAILED");
    faults->SetFault(FaultKind::kNone, "");
    CHECK(!engine.Write(OperationsOf(2)));
  }
}

TEST(NoKindOfWriteEscapesTheFaults) {
  TemporaryDirectory directory;
  const std::string path = directory.path() + "/file";
  FaultFileSystem files(FaultOptions{directory.path()});
  const rocksdb::IOOptions options;
  const rocksdb::DataVerificationInfo checksum;
  std::unique_ptr<rocksdb::FSWritableFile> file, reused;
  CHECK(files.NewWritableFile(path, {}, &file, nullptr).ok());
  CHECK(file->Append("bytes", options, checksum, nullptr).ok());
  CHECK(file->PositionedAppend("x", 0, options, nullptr).IsNotSupported());
  CHECK(file->PositionedAppend("x", 0, options, checksum, nullptr).IsNotSupported());
  CHECK(files.ReuseWritableFile(path + "2", path, {}, &reused, nullptr).IsNotSupported());
  CHECK(files.DeleteFile(path + "2", options, nullptr).IsPathNotFound());
  files.SetFault(FaultKind::kNoSpace, "file");
  CHECK(file->Append("more", options, checksum, nullptr).IsNoSpace() && file->GetFileSize(options, nullptr) == 5);
}
