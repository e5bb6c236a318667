// Checkpoints. A copy opens as a data directory and holds the data of its moment. Old and unfinished checkpoints are
// removed, and a failure does not harm the engine.
#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "harness/harness.h"
#include "harness/sample-engine.h"

using namespace basalt;
using namespace basalt_test;

namespace {

std::string Key(uint64_t number) { return "\x10key" + std::to_string(number); }

std::vector<std::string> NamesIn(const std::string& path) {
  std::vector<std::string> names;
  DIR* directory = opendir(path.c_str());
  if (!directory) return names;
  while (const dirent* entry = readdir(directory)) {
    if (entry->d_name[0] != '.') names.push_back(entry->d_name);
  }
  closedir(directory);
  std::sort(names.begin(), names.end());
  return names;
}

}  // namespace

TEST(ACheckpointOpensAsADataDirectory) {
  TemporaryDirectory directory;
  const std::string copies = directory.path() + "/checkpoints";
  SampleEngine engine(SmallOptions(directory.path()));
  for (uint64_t at = 0; at < 100; at++) CHECK(engine.Write({Put(Key(at), std::to_string(at))}));
  CHECK(engine.engine().Checkpoint("first", 2).ok());
  CHECK(engine.Write({Put(Key(0), "later"), Put(Key(200), "new")}));
  // This entry is synced but not applied. It is in the copy's log, and the copy applies it on request.
  engine.Submit({Put(Key(300), "logged")});
  CHECK(engine.WaitSynced());
  CHECK(engine.engine().Checkpoint("second", 2).ok());
  uint64_t incarnation = 0;
  {
    SampleEngine copy(SmallOptions(copies + "/first"));
    CHECK(copy.engine().groups().applied(kGroup).index == 100 && copy.next_index() == 101);
    CHECK(copy.Read(Key(0)) == "0" && copy.Read(Key(99)) == "99" && copy.Read(Key(200)).empty());
    // The copy must not pass for the original node.
    incarnation = copy.engine().metadata().incarnation();
    CHECK(incarnation != engine.engine().metadata().incarnation());
    CHECK(copy.Write({Put(Key(0), "of the copy")}));
  }
  CHECK(SampleEngine(SmallOptions(copies + "/first")).engine().metadata().incarnation() == incarnation);
  {
    SampleEngine copy(SmallOptions(copies + "/second"));
    CHECK(copy.engine().groups().applied(kGroup).index == 101 && copy.next_index() == 103);
    CHECK(copy.Read(Key(0)) == "later" && copy.Read(Key(300)).empty());
    copy.engine().SubmitApply(kGroup, 102);
    CHECK(copy.WaitApplied(102));
    CHECK(copy.Read(Key(300)) == "logged");
  }
  CHECK(engine.Read(Key(0)) == "later");
}

// RocksDB's own flush for a checkpoint may leave out a column family. A write after our flush shows whether it happens.
TEST(ACheckpointFlushesTheDataOnlyThroughTheEngine) {
  TemporaryDirectory directory;
  SampleEngine engine(SmallOptions(directory.path()));
  const Instances& instances = engine.engine().instances();
  CHECK(engine.Write({Put(Key(1), "flushed")}));
  WriteAheadLog log(&instances, 1 << 20);
  Checkpoints checkpoints(&instances, &log, &engine.engine().groups(), [&] {
    const Status status = instances.data()->Flush(rocksdb::FlushOptions(), {instances.key_values, instances.tombstones});
    CHECK(engine.Write({Put(Key(1), "later"), Put("\x40t", "later")}));
    return status;
  });
  CHECK(checkpoints.Make(directory.path(), "copy", 1).ok());
  SampleEngine copy(SmallOptions(directory.path() + "/checkpoints/copy"));
  CHECK(copy.engine().groups().applied(kGroup).index == 1);
  CHECK(copy.Read(Key(1)) == "flushed" && copy.Read("\x40t").empty());
  copy.engine().SubmitApply(kGroup, 2);
  CHECK(copy.WaitApplied(2) && copy.Read(Key(1)) == "later" && copy.Read("\x40t") == "later");
}

TEST(OldAndUnfinishedCheckpointsAreRemoved) {
  TemporaryDirectory directory;
  const std::string copies = directory.path() + "/checkpoints";
  SampleEngine engine(SmallOptions(directory.path()));
  CHECK(engine.Write({Put(Key(1), "one")}));
  CHECK(engine.engine().Checkpoint("a", 2).ok());
  CHECK(mkdir((copies + "/b.unfinished").c_str(), 0777) == 0 && mkdir((copies + "/b.unfinished/log").c_str(), 0777) == 0);
  CHECK(engine.engine().Checkpoint("b", 2).ok());
  CHECK(engine.engine().Checkpoint("c", 2).ok());
  CHECK(NamesIn(copies) == (std::vector<std::string>{"b", "c"}));
  CHECK(engine.engine().Checkpoint("d", 1).ok());
  CHECK(NamesIn(copies) == (std::vector<std::string>{"d"}));
  CHECK(NamesIn(copies + "/d") == (std::vector<std::string>{"data", "log"}));
}

TEST(AFailedCheckpointDoesNotHarmTheEngine) {
  TemporaryDirectory directory;
  const std::string copies = directory.path() + "/checkpoints";
  SampleEngine engine(SmallOptions(directory.path()));
  CHECK(engine.Write({Put(Key(1), "one")}));
  const int file = open(copies.c_str(), O_CREAT | O_WRONLY, 0666);
  CHECK(file >= 0 && close(file) == 0);
  const Outcome outcome = engine.engine().Checkpoint("a", 2);
  CHECK(outcome.code() == "CHECKPOINT_FAILED");
  CHECK(!engine.engine().events().failed() && engine.Write({Put(Key(1), "two")}));
  CHECK(unlink(copies.c_str()) == 0);
  CHECK(engine.engine().Checkpoint("a", 2).ok());
  // An existing name is an error, and the existing checkpoint stays.
  CHECK(!engine.engine().Checkpoint("a", 2).ok());
  CHECK(NamesIn(copies) == (std::vector<std::string>{"a"}));
}
