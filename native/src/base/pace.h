// Makes long work on a thread give way to clients. The node's pacer (src/base/primitives/time/pacer.ts) decides how long it rests.
#pragma once

#include <atomic>
#include <chrono>

namespace basalt {

/** A rest is this many times as long as the work before it. 0 while there are no clients. Safe on every thread. */
using RestPerWork = std::atomic<double>;

/** Belongs to the thread that has created it. */
class Pace {
 public:
  explicit Pace(const RestPerWork* rest_per_work);

  /** Call this often, and without a lock. After half a millisecond of work, it sleeps. Waits for the disk are no work. */
  void GiveWay();

 private:
  void BeginStep();

  const RestPerWork* const rest_per_work_;
  std::chrono::steady_clock::time_point step_start_;
  std::chrono::nanoseconds cpu_at_start_;
};

}  // namespace basalt
