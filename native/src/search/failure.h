// The outcome of a call that can fail.
#pragma once

#include <chrono>

namespace basalt::search {

/** It is false after a success. The codes are those of src/search. */
struct Failure {
  const char* message = nullptr;
  const char* code = "SEARCH_FAILED";

  explicit operator bool() const { return message != nullptr; }
};

constexpr Failure Damage(const char* message) { return {message, "SEARCH_DAMAGED"}; }

constexpr Failure kClosed{"The index is closed", "SEARCH_CLOSED"};
constexpr Failure kTimeout{"Timeout limit was reached", "SEARCH_TIMEOUT"};
constexpr Failure kTooManyValues{"The query needs more memory than search has. Narrow it, or raise --memory", "SEARCH_REFUSED"};

/** The end of a query's time. */
class Deadline {
 public:
  /** A negative time means no limit. */
  explicit Deadline(double ms = -1)
      : end_(ms < 0 ? Clock::time_point::max() : Clock::now() + std::chrono::microseconds(static_cast<int64_t>(1000 * ms))) {}

  bool IsOver() const { return Clock::now() > end_; }

 private:
  using Clock = std::chrono::steady_clock;
  Clock::time_point end_;
};

}  // namespace basalt::search
