#include "base/pace.h"

#include <time.h>

#include <algorithm>
#include <thread>

namespace basalt {
namespace {

constexpr std::chrono::microseconds kPacedStep(500);
/** The first step after a time without clients may have been long. And the engine waits for its threads when it closes. */
constexpr std::chrono::duration<double> kLongestRest(0.05);

std::chrono::nanoseconds ThreadCpuTime() {
  timespec time = {};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace

Pace::Pace(const RestPerWork* rest_per_work) : rest_per_work_(rest_per_work) { BeginStep(); }

void Pace::GiveWay() {
  const double rest_per_work = rest_per_work_->load(std::memory_order_relaxed);
  if (rest_per_work == 0 || std::chrono::steady_clock::now() - step_start_ < kPacedStep) return;
  const std::chrono::duration<double> work = ThreadCpuTime() - cpu_at_start_;
  std::this_thread::sleep_for(std::min(rest_per_work * work, kLongestRest));
  BeginStep();
}

void Pace::BeginStep() {
  step_start_ = std::chrono::steady_clock::now();
  cpu_at_start_ = ThreadCpuTime();
}

}  // namespace basalt
