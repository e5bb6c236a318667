// Reads the inverted index for a query. With a list of candidates, it skips the blocks that have none of them. It is not thread-safe.
#pragma once

#include <optional>
#include <vector>

#include "search/text/connection.h"
#include "search/text/posting-block.h"

namespace basalt::search {

/** Rising ids. Without a value, all documents are candidates. */
using Candidates = std::optional<std::span<const double>>;

constexpr size_t kMostVariants = 3;

/** A score is the sum, over the variants, of  rarity × f / (saturation × f + constant + slope × length),  where f is the frequency. */
struct Scoring {
  std::span<const double> rarities;
  /** For each token and variant, what an occurrence adds to f. It is negative if the token does not belong to the variant. */
  std::span<const double> weights;
  double saturation;
  double constant;
  double slope;
  /** f is at most 1. */
  bool ignores_frequency;
};

struct Occurring {
  uint64_t id;
  uint32_t token;
  uint16_t frequency;
  uint16_t length;
};

/** Documents with rising ids, and the number of all that match. */
struct Best {
  std::vector<double> ids, scores;
  size_t total = 0;
};

class PostingReader {
 public:
  explicit PostingReader(Connection& connection);

  /** The first one of any call. */
  Failure failure() const { return failure_; }

  /** The postings of all tokens but the `skipped` one, in the order of their ids. Fails if they are more than `most`. */
  std::vector<Occurring> Find(std::span<const std::string> tokens, Candidates candidates, size_t most, uint32_t skipped = UINT32_MAX);

  /**
   * The `wanted` documents with the highest scores, and all that tie with the last one. It is fastest if `longest` is the token with the most
   * postings. Scores must not rise with the length.
   */
  Best FindBest(std::span<const std::string> tokens, uint32_t longest, const Scoring& scoring, size_t wanted, size_t most);

  /**
   * Marks the candidates in which one position of each group can be chosen with at most `slop` other words between them. A group that a
   * document lacks does not count.
   */
  void MarkClose(std::span<const std::vector<std::string>> groups, std::span<const double> candidates, double slop, bool is_in_order, uint8_t* marks);

 private:
  /** `expect` first gets the number of all postings of the token. `visit` also gets the place of each among the candidates. */
  template <bool kWithPositions, typename Expect, typename Visit>
  void Each(std::string_view token, Candidates candidates, Expect expect, Visit visit);

  Connection& connection_;
  Failure failure_;
  Statement term_, blocks_;
  size_t blocks_read_ = 0;
};

/** Writes each id once, with its score. */
void Score(std::span<const Occurring> postings, const Scoring& scoring, double* ids, double* scores);

}  // namespace basalt::search
