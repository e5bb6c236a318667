// The gaps of one column family: ranges of keys that hold many deleted rows and no live one. An iterator jumps over them.
//
// Readers find gaps, and the writer keeps them true. Before a write becomes visible, each put cuts its key out of a gap,
// and each delete next to a gap extends it. Consider this example:
//
//   1. A reader at sequence number 100 passes 5,000 deleted rows between "b" and "x". The writer is at 120 by then, and
//      may have put a row there. So the gap is only *watched*: it has had no put since 120.
//   2. A put of "m" divides it in two.
//   3. A reader at 130 finds nothing between "b" and "m". Now that part is *proven*, for readers from 130 on.
//
// Without a write in between, step 1 proves the gap at once. Gaps are only a cache, and may be forgotten at any time.
//
// Safe on every thread. One thread at a time writes.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "gaps/riddled-ranges.h"

namespace basalt {

/** Bounds of the sequence number at which an iterator reads. They differ if a write has ended while it was created. */
struct ReadSequence {
  uint64_t least;
  uint64_t most;
};

class Gaps {
 public:
  /** Passing this many deleted rows costs about as much as a seek. */
  static constexpr uint64_t kMinDeadRows = 16;
  /** For BeginWrite: rows will change without notice, until the next call. */
  static constexpr uint64_t kUnknownWrites = UINT64_MAX;

  /**
   * Moves `position` to the end of the gap that contains it, and returns whether there is one. Sets `horizon` to a key
   * before which no further call is useful, or to nothing if no gap follows.
   */
  bool SkipForward(ReadSequence sequence, std::string* position, std::optional<std::string>* horizon);
  /** The mirror image: moves `position` to the beginning of the gap that contains the keys just before it. */
  bool SkipBackward(ReadSequence sequence, std::string* position, std::optional<std::string>* horizon);
  /** A reader has found no row from `begin` up to, but not including, `end`. */
  void Learn(ReadSequence sequence, std::string_view begin, std::string_view end, uint64_t dead_rows);
  /** A compaction has removed the deleted rows of this range, so jumps no longer pay there. */
  void Forget(std::string_view begin, std::string_view end);

  /** Announces a write that will end at `sequence`. Returns whether its puts and deletes must be noted. */
  bool BeginWrite(uint64_t sequence);
  void NotePut(std::string_view key);
  void NoteDelete(std::string_view key);

  RiddledRanges riddled;

 private:
  struct Gap {
    std::string end;
    /** No put has a higher sequence number. A proven gap is empty from this number on. */
    uint64_t since;
    bool is_proven;
    /** An estimate, which only decides whether a seek pays. */
    double dead_rows;

    bool Serves(ReadSequence sequence) const { return is_proven && since <= sequence.least; }
  };
  /** By their first keys. Gaps do not overlap. */
  using Map = std::map<std::string, Gap, std::less<>>;

  Map::iterator FirstEndingAfter(std::string_view key);
  Map::iterator Insert(Map::iterator before, std::string_view begin, Gap gap);
  /** Makes `key` a border, and returns the first gap from there on. */
  Map::iterator Divide(std::string_view key);
  bool TouchesNext(Map::iterator gap) const;
  void JoinNext(Map::iterator gap);
  void Tidy();

  std::mutex mutex_;
  Map gaps_;
  uint64_t announced_ = kUnknownWrites;
  uint64_t cleared_at_ = 0;
  /** The memory of the gaps that the last Tidy has left, and of those that were inserted since. */
  size_t kept_bytes_ = 0;
  size_t added_bytes_ = 0;
};

}  // namespace basalt
