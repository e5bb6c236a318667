#include "search/text/posting-reader.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <queue>

namespace basalt::search {
namespace {

constexpr size_t kBlocksPerCheck = 64;
/** A search in the tree costs as much as passing this many blocks. */
constexpr uint64_t kBlocksPerSearch = 4;

/** The index of a candidate, and the position of a token in it. */
using Hit = std::pair<uint32_t, uint32_t>;

/** Uses up the lists, which are sorted and not empty. */
bool AreClose(std::span<std::span<const Hit>> lists, double slop, bool is_in_order) {
  for (;;) {
    int64_t first = INT64_MAX;
    int64_t last = -1;
    std::span<const Hit>* lowest = nullptr;
    for (auto& list : lists) {
      while (is_in_order && !list.empty() && list[0].second <= last) list = list.subspan(1);
      if (list.empty()) return false;
      const int64_t position = list[0].second;
      if (position < first) lowest = &list;
      first = std::min(first, position);
      last = std::max(last, position);
    }
    if (last - first - static_cast<int64_t>(lists.size() - 1) <= slop) return true;
    *lowest = lowest->subspan(1);
  }
}

/** `ends` has the end of each sorted run. */
void MergeRuns(std::vector<Occurring>& postings, std::vector<size_t> ends) {
  std::vector<Occurring> merged(ends.size() > 1 ? postings.size() : 0);
  while (ends.size() > 1) {
    size_t kept = 0;
    for (size_t run = 0, start = 0; run < ends.size(); run += 2) {
      const size_t end = ends[std::min(run + 1, ends.size() - 1)];
      const Occurring* all = postings.data();
      std::merge(all + start, all + ends[run], all + ends[run], all + end, merged.data() + start,
                 [](const Occurring& one, const Occurring& other) { return one.id < other.id; });
      ends[kept++] = end;
      start = end;
    }
    ends.resize(kept);
    postings.swap(merged);
  }
}

/** Each posting writes the score of its document so far. That is cheaper than a branch for the last one, which cannot be predicted. */
template <size_t kVariants>
void ScoreVariants(std::span<const Occurring> postings, const Scoring scoring, double* ids, double* scores) {
  std::array<double, kVariants> frequencies{};
  uint64_t id = 0;
  ptrdiff_t at = -1;
  for (const Occurring& posting : postings) {
    const bool is_same = at >= 0 && posting.id == id;
    at += !is_same;
    id = posting.id;
    const double damping = scoring.constant + scoring.slope * std::max<int>(posting.length, 1);
    double score = 0;
    for (size_t variant = 0; variant != kVariants; variant++) {
      const double weight = scoring.weights[posting.token * kVariants + variant];
      double& frequency = frequencies[variant];
      frequency *= is_same;
      if (scoring.ignores_frequency) frequency = weight >= 0 ? 1 : frequency;
      else frequency += (weight + std::abs(weight)) / 2 * posting.frequency;
      score += scoring.rarities[variant] * frequency / (scoring.saturation * frequency + damping);
    }
    ids[at] = static_cast<int64_t>(id);
    scores[at] = score;
  }
}

Occurring OccurringOf(const Posting& posting, uint32_t token) {
  const auto capped = [](uint32_t number) { return static_cast<uint16_t>(std::min<uint32_t>(number, UINT16_MAX)); };
  return {posting.id, token, capped(posting.frequency), capped(posting.length)};
}

/** The highest scores so far. */
class Leaders {
 public:
  explicit Leaders(size_t wanted) : wanted_(wanted) {}

  /** A lower score has lost. */
  double lowest() const { return scores_.size() < wanted_ ? -HUGE_VAL : scores_.top(); }

  void Offer(double score) {
    if (!(score > lowest())) return;
    if (scores_.size() == wanted_) scores_.pop();
    scores_.push(score);
  }

 private:
  const size_t wanted_;
  std::priority_queue<double, std::vector<double>, std::greater<>> scores_;
};

}  // namespace

PostingReader::PostingReader(Connection& connection)
    : connection_(connection),
      term_(connection, "SELECT after, tail, documents FROM terms WHERE token = ?", failure_),
      blocks_(connection, "SELECT last, postings FROM blocks WHERE token = ? AND last >= ? ORDER BY last", failure_) {}

template <bool kWithPositions, typename Expect, typename Visit>
void PostingReader::Each(std::string_view token, Candidates candidates, Expect expect, Visit visit) {
  if ((candidates && candidates->empty()) || !term_.Run(token)) return;
  expect(term_.Number(2));
  const uint64_t after = term_.Number(0);
  const std::span<const double> ids = candidates.value_or(std::span<const double>());
  size_t next = 0;
  const auto read = [&](std::string_view block) {
    const auto visit_all = [&](const Posting& posting) {
      visit(posting, 0);
      return true;
    };
    const auto visit_candidates = [&](const Posting& posting) {
      const auto id = static_cast<double>(static_cast<int64_t>(posting.id));
      // Strides that double pass many candidates quickly.
      for (size_t stride = 1; next < ids.size() && ids[next] < id;) {
        stride = next + stride < ids.size() && ids[next + stride] < id ? 2 * stride : 1;
        next += (stride + 1) / 2;
      }
      if (next < ids.size() && ids[next] == id) visit(posting, next++);
      return next < ids.size();
    };
    if (!(candidates ? ReadBlock<kWithPositions>(block, visit_candidates) : ReadBlock<kWithPositions>(block, visit_all))) failure_ = kDamagedBlock;
    if (++blocks_read_ % kBlocksPerCheck == 0 && connection_.deadline.IsOver()) failure_ = kTimeout;
  };

  uint64_t wanted = candidates ? ids[0] : 1;
  for (bool has_block = wanted <= after && blocks_.Run(token, wanted); has_block && !failure_;) {
    const uint64_t last = blocks_.Number(0);
    const std::string_view block = blocks_.Bytes(1);
    if (last >= wanted) read(block);
    if (candidates) {
      next = std::upper_bound(ids.begin() + next, ids.end(), static_cast<double>(last)) - ids.begin();
      if (next == ids.size()) return;
    }
    wanted = candidates ? ids[next] : last + 1;
    if (wanted > after) break;
    VarintReader head(block);
    head.Next();
    const uint64_t width = last - head.Next() + 1;
    has_block = wanted - last > kBlocksPerSearch * width ? blocks_.Run(token, wanted) : blocks_.Next();
  }
  if (!failure_) read(term_.Bytes(1));
}

std::vector<Occurring> PostingReader::Find(std::span<const std::string> tokens, Candidates candidates, size_t most, uint32_t skipped) {
  std::vector<Occurring> postings;
  std::vector<size_t> ends;
  for (uint32_t token = 0; token < tokens.size() && !failure_; token++) {
    if (token == skipped) continue;
    const size_t start = postings.size();
    const auto expect = [&](size_t count) {
      if (!candidates && start + count > most) failure_ = kTooManyValues;
      else if (!candidates && start + count > postings.capacity()) postings.reserve(std::min(most, 2 * start + count + count / 2));
    };
    Each<false>(tokens[token], candidates, expect, [&](const Posting& posting, size_t) {
      if (postings.size() < most) postings.push_back(OccurringOf(posting, token));
      else failure_ = kTooManyValues;
    });
    if (postings.size() > start) ends.push_back(postings.size());
  }
  if (!failure_) MergeRuns(postings, std::move(ends));
  return postings;
}

// Most documents have only the longest token, so their frequency and their length decide. Example: once a document of 30 words with one
// occurrence has lost, all further ones with one occurrence and at least 30 words are only counted.
Best PostingReader::FindBest(std::span<const std::string> tokens, uint32_t longest, const Scoring& scoring, size_t wanted, size_t most) {
  std::vector<Occurring> others = Find(tokens, std::nullopt, most, longest);
  others.push_back({UINT64_MAX, 0, 0, 0});
  const Occurring* other = others.data();
  Best best;
  Leaders leaders(wanted);
  std::array<uint32_t, 8> losing_lengths;
  losing_lengths.fill(UINT32_MAX);
  const auto offer = [&](std::span<const Occurring> document) {
    double id, score;
    Score(document, scoring, &id, &score);
    if (score < leaders.lowest()) return false;
    leaders.Offer(score);
    if (best.ids.size() >= most) failure_ = kTooManyValues;
    best.ids.push_back(id);
    best.scores.push_back(score);
    return true;
  };
  const auto next_document = [&] {
    const Occurring* first = other;
    while (other->id == first->id) other++;
    return std::span(first, other);
  };
  const auto offer_others_before = [&](uint64_t id) {
    for (; other->id < id; best.total++) offer(next_document());
  };
  std::vector<Occurring> joined;
  const auto consider = [&](const Posting& posting) __attribute__((noinline)) {
    offer_others_before(posting.id);
    const Occurring own = OccurringOf(posting, longest);
    if (other->id == posting.id) {
      const auto rest = next_document();
      joined.assign(rest.begin(), rest.end());
      // Sums of floats depend on their order.
      joined.insert(std::ranges::upper_bound(joined, longest, {}, &Occurring::token), own);
      offer(joined);
    } else if (!offer({&own, 1}) && posting.frequency < losing_lengths.size()) {
      losing_lengths[posting.frequency] = std::min(losing_lengths[posting.frequency], posting.length);
    }
  };
  Each<false>(tokens[longest], std::nullopt, [&](size_t count) { best.total += count; }, [&](const Posting& posting, size_t) {
    if (posting.id >= other->id || posting.frequency >= losing_lengths.size() || posting.length < losing_lengths[posting.frequency]) consider(posting);
  });
  offer_others_before(UINT64_MAX);

  size_t kept = 0;
  for (size_t at = 0; at < best.ids.size(); at++) {
    if (best.scores[at] < leaders.lowest()) continue;
    best.ids[kept] = best.ids[at];
    best.scores[kept++] = best.scores[at];
  }
  best.ids.resize(kept);
  best.scores.resize(kept);
  return best;
}

void PostingReader::MarkClose(std::span<const std::vector<std::string>> groups, std::span<const double> candidates, double slop,
                              bool is_in_order, uint8_t* marks) {
  std::vector<std::vector<Hit>> hits(groups.size());
  for (size_t group = 0; group < groups.size(); group++) {
    for (const std::string& token : groups[group]) {
      Each<true>(token, candidates, [](size_t) {}, [&](const Posting& posting, size_t candidate) {
        for (VarintReader positions(posting.positions); !positions.IsOver();) hits[group].emplace_back(candidate, positions.Next());
      });
    }
    if (groups[group].size() > 1) std::ranges::sort(hits[group]);
  }
  std::vector<std::span<const Hit>> rests(hits.begin(), hits.end()), lists;
  for (uint32_t candidate = 0; candidate < candidates.size(); candidate++) {
    lists.clear();
    for (auto& rest : rests) {
      size_t count = 0;
      while (count < rest.size() && rest[count].first == candidate) count++;
      if (count > 0) lists.push_back(rest.first(count));
      rest = rest.subspan(count);
    }
    marks[candidate] = lists.size() < 2 || AreClose(lists, slop, is_in_order);
  }
}

void Score(std::span<const Occurring> postings, const Scoring& scoring, double* ids, double* scores) {
  constexpr std::array kByVariants{ScoreVariants<0>, ScoreVariants<1>, ScoreVariants<2>, ScoreVariants<kMostVariants>};
  kByVariants[scoring.rarities.size()](postings, scoring, ids, scores);
}

}  // namespace basalt::search
