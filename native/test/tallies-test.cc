// Tallies and the expiry index against a model: with more keys than their caches hold, and after another release has written.
#include <algorithm>
#include <optional>

#include "faults/fault-file-system.h"
#include "harness/harness.h"
#include "harness/sample-engine.h"
#include "tallies/tally-reads.h"

using namespace basalt;
using namespace basalt_test;

namespace {

const TallyId kHeaders = TallyIdOf(space::kHeader, 3);

/** Expiries by logical key. */
using Model = std::map<std::string, uint64_t>;

std::string HeaderKey(uint64_t number) {
  std::string key = PrefixOfTally(kHeaders);
  AppendU32(&key, static_cast<uint32_t>(number << 14));
  return key;
}

std::string Header(uint64_t expiry_ms) {
  std::string value = FromHex(expiry_ms == 0 ? "010100000000000000000001" : "010100010000000000000001");
  if (expiry_ms != 0) AppendU64(&value, expiry_ms);
  return value + '\0';
}

Tally Counted(Engine& engine, uint64_t now_ms, std::vector<uint32_t> hidden_slots = {}) {
  RowCount count(&engine.instances(), {kGroup, kHeaders, std::move(hidden_slots), now_ms, engine.snapshots().Take()});
  while (!count.done()) CHECK(count.Continue(std::atomic<bool>(false)).ok());
  return count.result();
}

/** Returns the keys that expire, in their order. */
std::vector<std::pair<uint64_t, std::string>> CheckAgainst(const Model& model, Engine& engine, uint64_t now_ms) {
  std::vector<std::pair<uint64_t, std::string>> expected, found;
  uint64_t bytes = 0, live = 0, live_from_slot_100 = 0;
  for (const auto& [key, ms] : model) {
    bytes += key.size() + (ms == 0 ? 13 : 21);
    if (ms != 0) expected.emplace_back(ms, key);
    if (ms != 0 && ms <= now_ms) continue;
    live++;
    if (key >= HeaderKey(400)) live_from_slot_100++;
  }
  std::sort(expected.begin(), expected.end());
  const auto collect = [&found](uint64_t ms, Slice key) {
    found.emplace_back(ms, key.ToString());
    return true;
  };
  CHECK(FindExpiring(engine.instances(), {kGroup, kHeaders, kKeyExpiry, 0, "", kMaxSafeInteger}, collect).ok());
  CHECK(found == expected);
  const TallyList tallies = engine.tallies().Read(kGroup, space::kHeader);
  const Tally tally = tallies.empty() ? Tally() : tallies[0].second;
  CHECK(tally.rows == model.size() && tally.bytes == bytes && tally.expiring[kKeyExpiry] == expected.size());
  CHECK(tally.first_ms[kKeyExpiry] == (expected.empty() ? 0 : expected[0].first));
  CHECK(Counted(engine, now_ms).rows == live);
  CHECK(Counted(engine, now_ms, {0, 100}).rows == live_from_slot_100);
  return expected;
}

void WriteUnseen(Engine& engine, rocksdb::WriteBatch* batch) {
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  CHECK(engine.instances().data()->Write(options, batch).ok());
}

}  // namespace

TEST(TalliesFollowWritesRangesAndRestarts) {
  TemporaryDirectory directory;
  std::mt19937_64 random(Seed("tallies"));
  EngineOptions options = SmallOptions(directory.path());
  options.sync = false;
  std::optional<SampleEngine> engine;
  Model model;
  std::vector<SampleOperation> operations;
  for (uint64_t round = 0; round < Rounds(120); round++) {
    if (round % 30 == 0) {
      if (engine && random() % 2 == 0) engine->engine().Close();
      engine.reset();
      // This file system refuses reads that may not wait.
      options.file_system = round % 60 == 0 ? nullptr : std::make_shared<FaultFileSystem>(FaultOptions{directory.path(), 1, 0});
      engine.emplace(options);
      while (engine->next_hlc() < 1000 * round) continue;
    }
    const uint64_t now_ms = 1000 + 50 * round;
    for (uint64_t left = random() % 1500; left > 0; left--) {
      const uint64_t number = random() % 12000, draw = random() % 1000;
      const std::string key = HeaderKey(number);
      if (draw < 2) {
        const bool is_all = random() % 80 == 0;
        const std::string lower = is_all ? PrefixOfTally(kHeaders) : key;
        const std::string upper = is_all ? EndOfTally(kHeaders) : HeaderKey(number + random() % 300);
        operations.push_back(DeleteRange(lower, upper));
        model.erase(model.lower_bound(lower), model.lower_bound(upper));
      } else if (draw < 150) {
        operations.push_back(Delete(key));
        model.erase(key);
      } else {
        operations.push_back(Put(key, Header(model[key] = draw < 400 ? 0 : now_ms + random() % 2000)));
      }
    }
    CHECK(engine->Write(operations));
    operations.clear();
    const bool sweeps = random() % 8 == 0;
    for (const auto& [ms, key] : CheckAgainst(model, engine->engine(), now_ms)) {
      if (!sweeps || ms > now_ms) break;
      operations.push_back(Delete(key));
      model.erase(key);
    }
  }
}

TEST(TalliesAreRebuiltAfterAReleaseWithoutThem) {
  for (const bool had_tallies : {false, true}) {
    TemporaryDirectory directory;
    std::optional<SampleEngine> engine(SmallOptions(directory.path()));
    CHECK(engine->Write({Put(HeaderKey(1), Header(5))}) && engine->Write({Put(HeaderKey(2), Header(6))}));
    const Instances& instances = engine->engine().instances();
    const std::string stamp = SectionKey(kGroup, TallySection::kStamp);
    rocksdb::WriteBatch batch;
    CHECK(batch.Put(instances.local_rows, stamp, EncodeStamp(1)).ok());
    if (!had_tallies) CHECK(batch.DeleteRange(instances.local_rows, stamp, SectionKey(kGroup, TallySection::kEnd)).ok());
    CHECK(batch.Put(instances.local_rows, TallyKey(kGroup + 1, kHeaders), EncodeTally({1, 1})).ok());
    Model model;
    // More than one batch of the rebuild.
    for (uint64_t number = 0; number < 60000; number++) {
      const std::string key = HeaderKey(number);
      CHECK(batch.Put(instances.key_values, GroupPrefix(kGroup) + key, Header(model[key] = 60000 - number)).ok());
    }
    WriteUnseen(engine->engine(), &batch);
    CHECK(Counted(engine->engine(), 10).rows == 59990);
    engine->engine().Close();
    engine.emplace(SmallOptions(directory.path()));
    CheckAgainst(model, engine->engine(), 10);
    const Instances& reopened = engine->engine().instances();
    std::string value;
    CHECK(reopened.data()->Get({}, reopened.local_rows, TallyKey(kGroup + 1, kHeaders), &value).IsNotFound());
  }
}

TEST(TalliesAnswerWithoutReadingTheRows) {
  TemporaryDirectory directory;
  std::optional<SampleEngine> engine(SmallOptions(directory.path()));
  CHECK(engine->Write({Put(HeaderKey(1), Header(0))}));
  rocksdb::WriteBatch batch;
  CHECK(batch.Put(engine->engine().instances().key_values, GroupPrefix(kGroup) + HeaderKey(2), Header(0)).ok());
  WriteUnseen(engine->engine(), &batch);
  engine->engine().Close();
  engine.emplace(SmallOptions(directory.path()));
  CHECK(Counted(engine->engine(), 1).rows == 1);
}

TEST(TalliesHaveTheirFormats) {
  CHECK(SectionKey(7, TallySection::kStamp) == FromHex("740000000700") && EncodeStamp(9) == FromHex("010000000000000009"));
  CHECK(TallyKey(7, kHeaders) == FromHex("7400000007011000000003"));
  CHECK(EncodeTally({1, 2, {3, 5}, {4, 6}}) == FromHex("000000000000000100000000000000020000000000000003"
                                                      "000000000000000400000000000000050000000000000006"));
  CHECK(ExpiryPrefix(7, kHeaders, kFieldExpiry, 0x019b76daa800) == FromHex("74000000070300000003019b76daa800"));
  CHECK(ExpiryPrefix(7, TallyIdOf(kItemSpace, 0x01020304), kKeyExpiry, 1) == FromHex("74000000070601020304000000000001"));
}
