#include "base/thread-urgency.h"

#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>

namespace basalt {
namespace {

/** A thread that wakes up may interrupt one with a longer time slice. The usual slice has 1 to 3 ms. */
constexpr uint64_t kUrgentSliceNanos = 100'000;
constexpr uint64_t kBackgroundSliceNanos = 20'000'000;

/** The kernel's `sched_attr`, which older C libraries lack. */
struct SchedulingAttributes {
  uint32_t size;
  uint32_t policy;
  uint64_t flags;
  int32_t nice;
  uint32_t priority;
  uint64_t slice_nanos;
  uint64_t deadline_nanos;
  uint64_t period_nanos;
};

}  // namespace

void SetThreadUrgency(Urgency urgency) {
  SchedulingAttributes attributes = {};
  if (syscall(SYS_sched_getattr, 0, &attributes, sizeof(attributes), 0) != 0 || attributes.policy != SCHED_OTHER) return;
  const bool is_urgent = urgency == Urgency::kUrgent;
  attributes.policy = is_urgent ? SCHED_OTHER : SCHED_BATCH;
  attributes.slice_nanos = is_urgent ? kUrgentSliceNanos : kBackgroundSliceNanos;
  // If the kernel refuses, the thread keeps the usual scheduling.
  syscall(SYS_sched_setattr, 0, &attributes, 0);
}

}  // namespace basalt
