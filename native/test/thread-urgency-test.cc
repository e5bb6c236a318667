// Tests the hints to the kernel's scheduler: they concern one thread, and leave an operator's choices alone.
#include "base/thread-urgency.h"

#include <sched.h>
#include <sys/resource.h>

#include <thread>

#include "harness/harness.h"

using namespace basalt;

TEST(ABackgroundThreadKeepsItsNiceValueAndLeavesOthersAlone) {
  const int policy = sched_getscheduler(0);
  std::thread([policy] {
    CHECK(setpriority(PRIO_PROCESS, 0, 19) == 0);
    SetThreadUrgency(Urgency::kBackground);
    CHECK(sched_getscheduler(0) == (policy == SCHED_OTHER ? SCHED_BATCH : policy));
    CHECK(getpriority(PRIO_PROCESS, 0) == 19);
  }).join();
  CHECK(sched_getscheduler(0) == policy);
}

TEST(AChosenSchedulingPolicyStays) {
  std::thread([] {
    const sched_param none = {};
    CHECK(sched_setscheduler(0, SCHED_IDLE, &none) == 0);
    SetThreadUrgency(Urgency::kUrgent);
    CHECK(sched_getscheduler(0) == SCHED_IDLE);
  }).join();
}
