// Tells the kernel which of our threads a client waits for. This decides who runs first on a busy core. Each thread's share of
// the processor stays the same, so none can starve (perf-reports/runtime.md). Safe on every thread.
#pragma once

namespace basalt {

enum class Urgency {
  /** Works briefly, while clients wait. It may interrupt other threads when it wakes up. */
  kUrgent,
  /** Works for milliseconds, and nobody waits. It interrupts no thread, and others may interrupt it. */
  kBackground,
};

/**
 * Sets the urgency of the calling thread. This is only a hint: kernels before 6.12 follow a part of it, and a sandbox may refuse
 * it. A scheduling policy or a nice value that the operator has chosen stays.
 */
void SetThreadUrgency(Urgency urgency);

}  // namespace basalt
