// The ranges of one column family in which readers jump over many gaps, such as a hash whose fields come and go. Each jump
// costs a seek, so the reclaimer compacts such a range once the seeks have cost more than that.
//
// Safe on every thread.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace basalt {

class RiddledRanges {
 public:
  struct Range {
    std::string begin;
    std::string end;
    uint64_t jumps;
  };

  /** An iterator with these bounds has ended. The pages of one read have the same end, and count as one range. */
  void Note(std::string_view begin, std::string_view end, uint64_t jumps);
  /** Removes and returns the range with the most jumps among those that are due. */
  std::optional<Range> Take(const std::function<bool(const Range&)>& is_due);

 private:
  std::mutex mutex_;
  std::vector<Range> ranges_;
};

}  // namespace basalt
