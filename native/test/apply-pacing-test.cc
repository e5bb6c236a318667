// Tests when the apply thread pauses.
#include "apply/apply-pacing.h"

#include "harness/harness.h"

using namespace basalt;
using namespace std::chrono_literals;

namespace {

struct PacedThread {
  /** Applies entries of one operation each, `after` the last ones. Returns the next pause. */
  std::chrono::milliseconds Apply(std::chrono::milliseconds after, size_t entries, size_t bytes = 100) {
    pacing.Applied(entries, entries, bytes);
    return pacing.NextPause(now += after);
  }

  ApplyPacing pacing;
  ApplyPacing::Time now = ApplyPacing::Time(1h);
};

}  // namespace

TEST(ATrickleOfEntriesIsAppliedInPausesUntilItEnds) {
  PacedThread thread;
  for (int entry = 1; entry < 8; entry++) CHECK(thread.Apply(1ms, 1) == 0ms);
  CHECK(thread.Apply(1ms, 1) == ApplyPacing::kPause);
  CHECK(thread.Apply(8ms, 8) == ApplyPacing::kLongPause);
  CHECK(thread.Apply(24ms, 4) == ApplyPacing::kLongPause);
  CHECK(thread.Apply(24ms, 3) == 0ms);
}

TEST(RareEntriesAndLargeWritesAreAppliedWithoutPauses) {
  PacedThread thread;
  for (int entry = 0; entry < 100; entry++) CHECK(thread.Apply(5ms, 1) == 0ms);
  CHECK(thread.Apply(1ms, 100, size_t{1} << 20) == 0ms);
}

TEST(AWriterThatWaitsForEachEntryNeverMeetsALongPause) {
  PacedThread thread;
  auto pause = 0ms;
  for (int entry = 0; entry < 100; entry++) {
    pause = thread.Apply(pause + 1ms, 1);
    CHECK(pause < ApplyPacing::kLongPause);
  }
}
