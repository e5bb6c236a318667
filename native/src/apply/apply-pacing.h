// Decides how long the apply thread pauses after its work, so that more entries share the next write and its report
// (perf-reports/replication.md). It pauses after many operations, and during a steady trickle of entries. It does not pause after
// large writes, or after a few entries, whose writer may be waiting for them.
//
// Example: one entry arrives each millisecond. After eight of them the thread pauses for 8 ms. Eight more arrive meanwhile, so their
// writers do not wait for applying. The next pauses take 24 ms, until one of them collects fewer than four entries.
//
// Only the apply thread uses this class.
#pragma once

#include <chrono>
#include <cstddef>

namespace basalt {

class ApplyPacing {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::milliseconds kPause{8};
  static constexpr std::chrono::milliseconds kLongPause{24};

  void Applied(size_t entries, size_t operations, size_t bytes) {
    entries_ += entries;
    operations_ += operations;
    bytes_ += bytes;
  }

  /** Called whenever the thread has run out of work. Returns 0 for no pause. */
  std::chrono::milliseconds NextPause(Time now) {
    if (now - trickle_began_ > kLongPause) {
      trickle_began_ = now;
      trickled_entries_ = 0;
    }
    trickled_entries_ += entries_;
    const std::chrono::milliseconds pause = Choose();
    has_paused_ = pause.count() > 0;
    if (has_paused_) trickled_entries_ = 0;
    entries_ = operations_ = bytes_ = 0;
    return pause;
  }

 private:
  static constexpr size_t kMinOperationsBeforePause = 8;
  static constexpr size_t kMinOperationsBeforeLongPause = 32;
  static constexpr size_t kMaxBytesBeforePause = size_t{1} << 20;
  static constexpr size_t kMinEntriesOfTrickle = 8;
  static constexpr size_t kMinEntriesInPause = 4;

  std::chrono::milliseconds Choose() const {
    if (bytes_ >= kMaxBytesBeforePause) return {};
    if (operations_ >= kMinOperationsBeforeLongPause || (has_paused_ && entries_ >= kMinEntriesInPause)) return kLongPause;
    if (operations_ >= kMinOperationsBeforePause || trickled_entries_ >= kMinEntriesOfTrickle) return kPause;
    return {};
  }

  /** Applied since the last call of NextPause. */
  size_t entries_ = 0;
  size_t operations_ = 0;
  size_t bytes_ = 0;
  /** Applied without a pause since `trickle_began_`, which is at most a long pause ago. */
  size_t trickled_entries_ = 0;
  Time trickle_began_;
  bool has_paused_ = false;
};

}  // namespace basalt
