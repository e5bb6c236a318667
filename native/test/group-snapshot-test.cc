// Group snapshots between two engines: export, transfer in chunks, verification and restore, and the removal of a
// group. The power fails at every operation of a restore and of a removal. Afterwards the group is the old one or the
// new one.
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>

#include "faults/fault-file-system.h"
#include "harness/harness.h"
#include "harness/sample-engine.h"

using namespace basalt;
using namespace basalt_test;

namespace {

constexpr int kPowerLost = 137;
constexpr uint64_t kSenderRows = 300;
const std::atomic<bool> kNeverStop{false};

std::string NewKey(uint64_t number) { return "\x11new" + std::to_string(number); }

EngineOptions SenderOptions(const std::string& directory) {
  EngineOptions options = SmallOptions(directory);
  options.snapshot_file_bytes = size_t{64} << 10;
  return options;
}

/** Each entry writes a row of 1,000 bytes, so that an export has several files. Both groups have the key \x10both. */
void FillSender(SampleEngine* sender) {
  sender->set_term(2);
  std::mt19937_64 random(1);
  for (uint64_t at = 1; at <= kSenderRows; at++) {
    std::string value(1000, '\0');
    for (char& byte : value) byte = static_cast<char>(random());
    sender->Submit({Put(NewKey(at), value), Put("\x10" "both", "new"), Put("\x40" "t", "new")});
  }
  CHECK(sender->WaitSynced());
  sender->engine().SubmitApply(kGroup, kSenderRows);
  CHECK(sender->WaitApplied(kSenderRows));
}

SnapshotDescription Export(Engine* engine) {
  std::unique_ptr<SnapshotExport> running;
  CHECK(engine->BeginExport(kGroup, 0, &running).ok());
  while (running->Continue(kNeverStop)) continue;
  CHECK(running->outcome().ok());
  return running->description();
}

/** Sends all bytes that the receiver does not have yet, in chunks of 10,000 bytes. */
void Transfer(Engine* from, Engine* to, const SnapshotDescription& description) {
  std::vector<uint64_t> lengths;
  CHECK(to->received_snapshots().Begin(description, &lengths).ok());
  for (size_t file = 0; file < lengths.size(); file++) {
    while (lengths[file] < description.files[file].bytes) {
      std::string chunk;
      CHECK(from->exported_snapshots().Read(description.id, file, lengths[file], 10000, &chunk).ok());
      CHECK(!chunk.empty() && to->received_snapshots().Append(description.id, file, lengths[file], chunk).ok());
      lengths[file] += chunk.size();
    }
  }
}

/** Returns the number of damaged files. */
size_t Verify(Engine* engine, uint64_t id) {
  const std::shared_ptr<ReceivedSnapshot> snapshot = engine->received_snapshots().Find(id);
  CHECK(snapshot != nullptr);
  size_t damaged = 0;
  for (size_t file = 0; file < snapshot->description().files.size(); file++) {
    bool is_damaged = false;
    CHECK(snapshot->VerifyFile(file, kNeverStop, &is_damaged).ok());
    damaged += is_damaged ? 1 : 0;
  }
  if (damaged == 0) CHECK(snapshot->FinishVerifying().ok());
  return damaged;
}

GroupChange ChangeTo(const SnapshotDescription& description) {
  GroupChange change;
  change.applied = description.applied;
  change.hard_state = HardState{5, 2, kSenderRows};
  change.configuration = "members";
  return change;
}

bool Restore(Engine* engine, const SnapshotDescription& description) {
  CHECK(engine->groups().BeginChange(kGroup, description.applied.index));
  const bool restored =
      engine->group_changes().Restore(*engine->received_snapshots().Find(description.id), ChangeTo(description));
  if (restored) engine->received_snapshots().Abandon(kGroup);
  return restored;
}

/** Gets an open engine, and a function that it calls before the first operation at which the power may fail. */
using Change = std::function<void(Engine*, const std::function<void()>&)>;

/** The receiver has other rows, some of them flushed, and entries that are not applied. */
void FillReceiver(SampleEngine* receiver) {
  for (uint64_t at = 1; at <= 20; at++) {
    const std::string key = "\x10old" + std::to_string(at);
    CHECK(receiver->Write({Put("\x10" "both", "old"), Put(key, "old"), Put("\x40" "t", "old")}));
    if (at == 10) receiver->engine().Flush();
  }
  receiver->engine().Flush();
  CHECK(receiver->WaitPersisted(20));
  for (uint64_t at = 0; at < 5; at++) receiver->Submit({Put("\x10logged", "old")});
  CHECK(receiver->WaitSynced());
}

/** Returns whether the group is the snapshot, and checks that nothing of it is mixed with the old group. */
bool IsRestored(SampleEngine* engine) {
  Engine& core = engine->engine();
  const AppliedRecord applied = core.groups().applied(kGroup);
  const LogBounds log = core.groups().log_bounds(kGroup);
  const bool is_new = applied.index == kSenderRows;
  HardState hard_state;
  std::string configuration;
  bool has_configuration = false;
  CHECK(core.log_store().ReadHardState(kGroup, &hard_state).ok());
  CHECK(core.log_store().ReadConfiguration(kGroup, &has_configuration, &configuration).ok());
  const std::string text = is_new ? "new" : "old";
  CHECK(engine->Read("\x10" "both") == text && engine->Read("\x40" "t") == text);
  for (uint64_t at = 1; at <= kSenderRows; at += 7) CHECK(engine->Read(NewKey(at)).size() == (is_new ? 1000 : 0));
  for (uint64_t at = 1; at <= 20; at++) CHECK(engine->Read("\x10old" + std::to_string(at)) == (is_new ? "" : "old"));
  if (is_new) {
    CHECK(applied.term == 2 && log.truncated.index == kSenderRows && log.truncated.term == 2);
    CHECK(log.last_index == kSenderRows && hard_state.term == 5 && configuration == "members");
  } else {
    CHECK(applied.index == 20 && log.truncated.index == 0 && log.last_index == 25);
    CHECK(hard_state.term == 0 && !has_configuration);
  }
  return is_new;
}

/** Prepares a directory whose group is old and for which the whole snapshot has arrived. Returns the description. */
SnapshotDescription PrepareReceiver(const std::string& directory) {
  CHECK(RunInChild([&] {
          TemporaryDirectory from;
          SampleEngine sender(SenderOptions(from.path()));
          SampleEngine receiver(SmallOptions(directory));
          FillSender(&sender);
          FillReceiver(&receiver);
          Transfer(&sender.engine(), &receiver.engine(), Export(&sender.engine()));
        }) == 0);
  std::ifstream file(directory + "/snapshots/received/" + std::to_string(kGroup) + "/description", std::ios::binary);
  const std::string bytes((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  SnapshotDescription description;
  CHECK(DecodeSnapshotDescription(bytes, &description));
  return description;
}

/**
 * Runs `change` on copies of `directory`. In the first round the power fails before the first operation of the change,
 * in the second round before the second one, and so on, until the change completes. `check` sees each directory
 * afterwards.
 */
void InterruptAtEachOperation(const std::string& directory, const Change& change,
                              const std::function<void(const std::string&)>& check) {
  for (uint64_t operation = 1;; operation++) {
    TemporaryDirectory place;
    const std::string copy = place.path() + "/copy";
    CHECK(std::system(("cp -r '" + directory + "' '" + copy + "'").c_str()) == 0);
    const int status = RunInChild([&] {
      auto faults = std::make_shared<FaultFileSystem>(FaultOptions{copy, operation});
      EngineOptions options = SmallOptions(copy);
      options.file_system = faults;
      std::unique_ptr<Engine> engine;
      CHECK(Engine::Open(options, &engine).ok());
      change(engine.get(), [&] { faults->CutPowerAt(faults->operations() + operation); });
      _exit(0);
    });
    CHECK(status == kPowerLost || status == 0);
    check(copy);
    if (status == 0) return;
  }
}

void CutPowerAtEachOperation(const std::string& directory, const Change& change,
                             const std::function<void(SampleEngine*)>& check) {
  InterruptAtEachOperation(directory, change, [&](const std::string& copy) {
    CHECK(RunInChild([&] {
            SampleEngine engine(SmallOptions(copy));
            check(&engine);
          }) == 0);
  });
}

Change RestoreOf(const SnapshotDescription& description) {
  return [description](Engine* engine, const std::function<void()>& begin_cutting) {
    std::vector<uint64_t> lengths;
    CHECK(engine->received_snapshots().Begin(description, &lengths).ok());
    CHECK(Verify(engine, description.id) == 0);
    begin_cutting();
    CHECK(Restore(engine, description));
  };
}

struct Outcomes {
  std::atomic<uint64_t> old_groups{0};
  std::atomic<uint64_t> new_groups{0};
};

Outcomes* SharedOutcomes() {
  void* memory = mmap(nullptr, sizeof(Outcomes), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  CHECK(memory != MAP_FAILED);
  return new (memory) Outcomes();
}

}  // namespace

TEST(ASnapshotReplacesTheGroupOfAnotherEngine) {
  TemporaryDirectory from, to;
  SampleEngine sender(SenderOptions(from.path()));
  FillSender(&sender);
  const SnapshotDescription description = Export(&sender.engine());
  CHECK(description.files.size() > 3 && description.applied.index == kSenderRows);
  {
    SampleEngine receiver(SmallOptions(to.path()));
    FillReceiver(&receiver);
    Transfer(&sender.engine(), &receiver.engine(), description);
    CHECK(Verify(&receiver.engine(), description.id) == 0);
    CHECK(Restore(&receiver.engine(), description));
    CHECK(IsRestored(&receiver));
  }
  {
    SampleEngine again(SmallOptions(to.path()));
    CHECK(IsRestored(&again) && again.next_index() == kSenderRows + 1);
    CHECK(again.Write({Put("\x10" "both", "later"), DeleteRange("\x11new", "\x11new2")}));
  }
  SampleEngine last(SmallOptions(to.path()));
  CHECK(last.Read("\x10" "both") == "later" && last.Read(NewKey(1)).empty() && last.Read(NewKey(2)).size() == 1000);
}

TEST(APowerLossDuringARestoreLeavesTheOldGroupOrTheNewOne) {
  TemporaryDirectory directory;
  const SnapshotDescription description = PrepareReceiver(directory.path());
  Outcomes* outcomes = SharedOutcomes();
  CutPowerAtEachOperation(directory.path(), RestoreOf(description), [&](SampleEngine* engine) {
    (IsRestored(engine) ? outcomes->new_groups : outcomes->old_groups)++;
    CHECK(engine->Write({Put("\x10" "after", "x")}) && engine->Read("\x10" "after") == "x");
  });
  CHECK(outcomes->old_groups > 3 && outcomes->new_groups > 3);
}

TEST(ATransferGoesOnAfterAPowerLoss) {
  TemporaryDirectory directory;
  const SnapshotDescription description = PrepareReceiver(directory.path());
  const auto read_file = [&](size_t file) {
    const std::string parts = directory.path() + "/snapshots/received/" + std::to_string(kGroup);
    std::ifstream source(SnapshotFilePath(parts, file), std::ios::binary);
    return std::string((std::istreambuf_iterator<char>(source)), std::istreambuf_iterator<char>());
  };
  const auto receive_rest = [&](Engine* engine) {
    std::vector<uint64_t> lengths;
    CHECK(engine->received_snapshots().Begin(description, &lengths).ok());
    for (size_t file = 0; file < lengths.size(); file++) {
      const std::string content = read_file(file);
      while (lengths[file] < content.size()) {
        const std::string chunk = content.substr(lengths[file], 100000);
        CHECK(engine->received_snapshots().Append(description.id, file, lengths[file], chunk).ok());
        lengths[file] += chunk.size();
      }
    }
    return Verify(engine, description.id);
  };
  Outcomes* outcomes = SharedOutcomes();
  const auto receive = [&](Engine* engine, const std::function<void()>& begin_cutting) {
    engine->received_snapshots().Abandon(kGroup);
    begin_cutting();
    CHECK(receive_rest(engine) == 0);
  };
  CutPowerAtEachOperation(directory.path(), receive, [&](SampleEngine* engine) {
    CHECK(!IsRestored(engine));
    // Bytes that were received but not synced may be lost or damaged.
    const bool is_damaged = receive_rest(&engine->engine()) > 0;
    if (is_damaged) CHECK(receive_rest(&engine->engine()) == 0);
    (is_damaged ? outcomes->old_groups : outcomes->new_groups)++;
    CHECK(Restore(&engine->engine(), description) && IsRestored(engine));
  });
  CHECK(outcomes->new_groups > 10);
  std::printf("(%llu damaged) ", static_cast<unsigned long long>(outcomes->old_groups));
}

TEST(APowerLossDuringARemovalLeavesTheWholeGroupOrNothing) {
  TemporaryDirectory directory;
  PrepareReceiver(directory.path());
  Outcomes* outcomes = SharedOutcomes();
  const auto remove = [&](Engine* engine, const std::function<void()>& begin_cutting) {
    begin_cutting();
    CHECK(engine->groups().BeginChange(kGroup, GroupTable::kRemoval));
    CHECK(engine->group_changes().Remove(kGroup));
  };
  CutPowerAtEachOperation(directory.path(), remove, [&](SampleEngine* engine) {
    if (!engine->engine().groups().groups().empty()) {
      CHECK(!IsRestored(engine));
      outcomes->old_groups++;
      return;
    }
    outcomes->new_groups++;
    CHECK(engine->Read("\x10" "both").empty() && engine->Read("\x40" "t").empty() && engine->Read("\x10old3").empty());
    CHECK(engine->next_index() == 1 && engine->Write({Put("\x10" "both", "begun anew")}));
  });
  CHECK(outcomes->old_groups > 0 && outcomes->new_groups > 3);
}

// A node lets the others repair it only if the code says that its files are damaged.
TEST(DamageThatMeetsAnInterruptedChangeIsNamedAsDamage) {
  TemporaryDirectory directory;
  const SnapshotDescription description = PrepareReceiver(directory.path());
  constexpr int kChangeHasMetDamage = 3;
  int changes = 0;
  InterruptAtEachOperation(directory.path(), RestoreOf(description), [&](const std::string& copy) {
    const std::string damage = "for table in '" + copy + "'/data/*.sst; do "
                               "printf damaged | dd of=\"$table\" bs=1 seek=4 conv=notrunc status=none; done";
    CHECK(std::system(damage.c_str()) == 0);
    const int status = RunInChild([&] {
      std::unique_ptr<Engine> engine;
      const Outcome outcome = Engine::Open(SmallOptions(copy), &engine);
      CHECK(outcome.ok() || outcome.code() == "STORAGE_CORRUPT");
      _exit(outcome.message().starts_with("An interrupted change") ? kChangeHasMetDamage : 0);
    });
    CHECK(status == 0 || status == kChangeHasMetDamage);
    changes += status == kChangeHasMetDamage;
  });
  CHECK(changes > 0);
}

TEST(AnExportShowsTheMomentAtWhichItBegan) {
  TemporaryDirectory from, to;
  SampleEngine sender(SenderOptions(from.path()));
  FillSender(&sender);
  std::unique_ptr<SnapshotExport> running;
  CHECK(sender.engine().BeginExport(kGroup, 0, &running).ok());
  CHECK(sender.Write({Put("\x10" "both", "later"), Delete(NewKey(8)), DeleteRange("\x11new2", "\x11new3")}));
  sender.engine().Flush();
  while (running->Continue(kNeverStop)) continue;
  SampleEngine receiver(SmallOptions(to.path()));
  FillReceiver(&receiver);
  Transfer(&sender.engine(), &receiver.engine(), running->description());
  CHECK(Verify(&receiver.engine(), running->description().id) == 0);
  CHECK(Restore(&receiver.engine(), running->description()) && IsRestored(&receiver));
}

TEST(ALimitedExportPauses) {
  TemporaryDirectory from;
  SampleEngine sender(SenderOptions(from.path()));
  FillSender(&sender);
  std::unique_ptr<SnapshotExport> running;
  CHECK(sender.engine().BeginExport(kGroup, 1, &running).ok());
  // The first file has far more bytes than the limit permits, so the second one does not begin.
  for (int call = 0; call < 5; call++) CHECK(running->Continue(kNeverStop));
  CHECK(running->description().files.size() == 1);
}

namespace {

/** The keys of the sender's rows of 1,000 bytes, in their order. */
std::vector<std::string> SortedKeys() {
  std::vector<std::string> keys;
  for (uint64_t at = 1; at <= kSenderRows; at++) keys.push_back(NewKey(at));
  std::sort(keys.begin(), keys.end());
  return keys;
}

/** Makes a sender whose rows [first, end) are deleted, and overwrites about a dozen rows in the middle of its table. */
void MakeDamagedSender(const std::string& directory, size_t first, size_t end) {
  CHECK(RunInChild([&] {
          SampleEngine sender(SenderOptions(directory));
          FillSender(&sender);
          // The deleted rows stay in the table, beside their range tombstone, because a snapshot is pinned.
          const SnapshotHandle pinned = sender.engine().snapshots().Take();
          CHECK(sender.Write({DeleteRange(SortedKeys()[first], SortedKeys()[end])}));
          sender.engine().Flush();
          CHECK(sender.WaitPersisted(kSenderRows + 1));
        }) == 0);
  const std::string command = "file=$(ls -S '" + directory + "'/data/*.sst | head -1); "
                              "size=$(stat -c %s \"$file\"); "
                              "head -c 12000 /dev/zero | "
                              "dd of=\"$file\" bs=1 seek=$((size / 2 - 6000)) conv=notrunc status=none";
  CHECK(std::system(command.c_str()) == 0);
}

}  // namespace

// The damage begins among the deleted rows and ends among the others.
TEST(AnExportNeverSkipsDamagedRows) {
  TemporaryDirectory from;
  MakeDamagedSender(from.path(), 10, kSenderRows / 2);
  SampleEngine sender(SenderOptions(from.path()));
  std::unique_ptr<SnapshotExport> running;
  CHECK(sender.engine().BeginExport(kGroup, 0, &running).ok());
  while (running->Continue(kNeverStop)) continue;
  CHECK(running->outcome().code() == "SNAPSHOT_FAILED" && sender.engine().events().failed());
}

// Before RocksDB 8.5, an iterator swallows this error and loses the rows after it. Later versions may seek past the deleted
// rows without reading them, and then nothing is lost.
TEST(AnExportWithDamageAmongDeletedRowsFailsOrIsComplete) {
  TemporaryDirectory from, to;
  const size_t first = 10, end = kSenderRows * 2 / 3;
  MakeDamagedSender(from.path(), first, end);
  SampleEngine sender(SenderOptions(from.path()));
  std::unique_ptr<SnapshotExport> running;
  CHECK(sender.engine().BeginExport(kGroup, 0, &running).ok());
  while (running->Continue(kNeverStop)) continue;
  if (!running->outcome().ok()) {
    CHECK(running->outcome().code() == "SNAPSHOT_FAILED" && sender.engine().events().failed());
    return;
  }
  SampleEngine receiver(SmallOptions(to.path()));
  Transfer(&sender.engine(), &receiver.engine(), running->description());
  CHECK(Verify(&receiver.engine(), running->description().id) == 0 && Restore(&receiver.engine(), running->description()));
  const std::vector<std::string> keys = SortedKeys();
  for (size_t at = 0; at < keys.size(); at++) CHECK(receiver.Read(keys[at]).size() == (at >= first && at < end ? 0 : 1000));
}

TEST(AnExportIsCompleteEvenIfTheGroupIsRemovedMeanwhile) {
  TemporaryDirectory from, to;
  SampleEngine sender(SenderOptions(from.path()));
  FillSender(&sender);
  sender.engine().Flush();
  CHECK(sender.WaitPersisted(kSenderRows));
  std::unique_ptr<SnapshotExport> running;
  CHECK(sender.engine().BeginExport(kGroup, 0, &running).ok() && running->Continue(kNeverStop));
  CHECK(sender.engine().groups().BeginChange(kGroup, GroupTable::kRemoval));
  CHECK(sender.engine().group_changes().Remove(kGroup) && sender.Read(NewKey(8)).empty());
  while (running->Continue(kNeverStop)) continue;
  SampleEngine receiver(SmallOptions(to.path()));
  FillReceiver(&receiver);
  Transfer(&sender.engine(), &receiver.engine(), running->description());
  CHECK(Verify(&receiver.engine(), running->description().id) == 0);
  CHECK(Restore(&receiver.engine(), running->description()) && IsRestored(&receiver));
}

TEST(ADamagedChunkIsFoundAndSentAgain) {
  TemporaryDirectory from, to;
  SampleEngine sender(SenderOptions(from.path()));
  FillSender(&sender);
  const SnapshotDescription description = Export(&sender.engine());
  SampleEngine receiver(SmallOptions(to.path()));
  Engine& core = receiver.engine();
  std::vector<uint64_t> lengths;
  CHECK(core.received_snapshots().Begin(description, &lengths).ok());
  std::string chunk;
  CHECK(sender.engine().exported_snapshots().Read(description.id, 1, 0, 5000, &chunk).ok());
  chunk[2000] ^= 1;
  CHECK(core.received_snapshots().Append(description.id, 1, 0, chunk).ok());
  CHECK(core.received_snapshots().Append(description.id, 1, 0, chunk).code() == "SNAPSHOT_MISPLACED");
  CHECK(core.received_snapshots().Append(description.id + 1, 1, 0, chunk).code() == "SNAPSHOT_UNKNOWN");
  Transfer(&sender.engine(), &core, description);
  CHECK(Verify(&core, description.id) == 1);
  Transfer(&sender.engine(), &core, description);
  CHECK(Verify(&core, description.id) == 0);
  CHECK(Restore(&core, description) && receiver.Read("\x10" "both") == "new");
}

TEST(ADiskErrorEndsATransferButNotTheEngine) {
  TemporaryDirectory from, to;
  auto faults = std::make_shared<FaultFileSystem>(FaultOptions{from.path()});
  EngineOptions options = SenderOptions(from.path());
  options.file_system = faults;
  SampleEngine sender(options);
  FillSender(&sender);
  std::unique_ptr<SnapshotExport> running;
  CHECK(sender.engine().BeginExport(kGroup, 0, &running).ok());
  faults->SetFault(FaultKind::kNoSpace, "/snapshots/");
  while (running->Continue(kNeverStop)) continue;
  CHECK(running->outcome().code() == "SNAPSHOT_FAILED");
  std::vector<uint64_t> lengths;
  SnapshotDescription description = running->description();
  description.files.push_back(SnapshotFile{SnapshotFamily::kKeyValues, 5, 1});
  CHECK(sender.engine().received_snapshots().Begin(description, &lengths).code() == "SNAPSHOT_FAILED");
  faults->SetFault(FaultKind::kNone, "");
  CHECK(sender.Write({Put("\x10" "both", "later")}) && Export(&sender.engine()).files.size() > 3);
}

TEST(AFailedIngestFailsTheEngineAndKeepsTheOldGroup) {
  TemporaryDirectory directory;
  const SnapshotDescription description = PrepareReceiver(directory.path());
  CHECK(RunInChild([&] {
          auto faults = std::make_shared<FaultFileSystem>(FaultOptions{directory.path()});
          EngineOptions options = SmallOptions(directory.path());
          options.file_system = faults;
          SampleEngine receiver(options);
          std::vector<uint64_t> lengths;
          CHECK(receiver.engine().received_snapshots().Begin(description, &lengths).ok());
          CHECK(Verify(&receiver.engine(), description.id) == 0);
          faults->SetFault(FaultKind::kIOError, "/data/");
          CHECK(!Restore(&receiver.engine(), description));
          CHECK(receiver.engine().events().failure().code() == "STORAGE_FAILED");
        }) == 0);
  SampleEngine again(SmallOptions(directory.path()));
  CHECK(!IsRestored(&again));
}
