#include "search/text/posting-writer.h"

#include <algorithm>
#include <deque>

namespace basalt::search {
namespace {

/** SQLite moves a row of more than about 1,000 bytes to pages of its own. */
constexpr size_t kBlockBytes = 760;
constexpr size_t kTokenOverheadBytes = 128;
constexpr uint32_t kNoPosition = UINT32_MAX;

/** Writes the changes of one token after the other. */
class ListWriter {
 public:
  ListWriter(Connection& connection, Failure& failure)
      : failure_(failure),
        read_term_(connection, "SELECT documents, after, tail FROM terms WHERE token = ?", failure),
        write_term_(connection, "REPLACE INTO terms VALUES (?, ?, ?, ?)", failure),
        delete_term_(connection, "DELETE FROM terms WHERE token = ?", failure),
        read_block_(connection, "SELECT last, postings FROM blocks WHERE token = ? AND last >= ? LIMIT 1", failure),
        write_block_(connection, "REPLACE INTO blocks VALUES (?, ?, ?)", failure),
        delete_block_(connection, "DELETE FROM blocks WHERE token = ? AND last = ?", failure) {}

  /** The changes are in the order of their ids. Those of one id are in the order in which they were made. */
  void Write(std::string_view token, std::span<const Posting> changes) {
    const bool exists = read_term_.Run(token);
    documents_ = exists ? read_term_.Number(0) : 0;
    uint64_t after = exists ? read_term_.Number(1) : 0;
    const std::string tail(exists ? read_term_.Bytes(2) : BlockOf({}));
    read_term_.End();
    while (!changes.empty() && changes.front().id <= after && !failure_) changes = changes.subspan(ChangeBlock(token, after, changes));

    std::span<const Posting> rest = Merged(tail, changes);
    for (size_t count = CountWithin(rest, kBlockBytes); count < rest.size(); count = CountWithin(rest, kBlockBytes)) {
      after = rest[count - 1].id;
      write_block_.Run(token, after, Blob{BlockOf(rest.first(count))});
      rest = rest.subspan(count);
    }
    if (documents_ > 0) write_term_.Run(token, documents_, after, Blob{BlockOf(rest)});
    else if (exists) delete_term_.Run(token);
  }

 private:
  /** Changes the block of the first id, and returns how many changes belonged to it. */
  size_t ChangeBlock(std::string_view token, uint64_t after, std::span<const Posting> changes) {
    // A block that has lost all its postings is gone.
    const bool exists = read_block_.Run(token, changes.front().id);
    const uint64_t last = exists ? read_block_.Number(0) : after;
    const std::string block(exists ? read_block_.Bytes(1) : BlockOf({}));
    read_block_.End();
    const size_t taken = std::ranges::upper_bound(changes, last, {}, &Posting::id) - changes.begin();
    std::span<const Posting> rest = Merged(block, changes.first(taken));
    if (rest.empty()) delete_block_.Run(token, last);
    // The parts of a divided block have room, or the next change would divide it again.
    const size_t limit = CountWithin(rest, kBlockBytes) == rest.size() ? kBlockBytes : kBlockBytes * 2 / 3;
    while (!rest.empty()) {
      const size_t count = CountWithin(rest, limit);
      write_block_.Run(token, count == rest.size() ? last : rest[count - 1].id, Blob{BlockOf(rest.first(count))});
      rest = rest.subspan(count);
    }
    return taken;
  }

  /** How many of the first postings fit into a block. One always does. */
  size_t CountWithin(std::span<const Posting> postings, size_t limit) {
    heads_.clear();
    size_t position_bytes = 0;
    for (size_t at = 0; at < postings.size(); at++) {
      PutHead(heads_, postings[at], at == 0 ? 0 : postings[at - 1].id);
      position_bytes += postings[at].positions.size();
      if (at > 0 && heads_.size() + position_bytes > limit) return at;
    }
    return postings.size();
  }

  /** Valid until the next call. */
  std::span<const Posting> Merged(std::string_view block, std::span<const Posting> changes) {
    merged_.clear();
    joined_positions_.clear();
    auto change = changes.begin();
    const bool is_whole = ReadBlock<true>(block, [&](const Posting& old) {
      for (; change != changes.end() && change->id < old.id; ++change) Apply(*change);
      merged_.push_back(old);
      return true;
    });
    for (; change != changes.end(); ++change) Apply(*change);
    if (!is_whole) failure_ = kDamagedBlock;
    return merged_;
  }

  void Apply(const Posting& change) {
    const bool exists = !merged_.empty() && merged_.back().id == change.id;
    if (exists && change.frequency == 0) {
      merged_.pop_back();
      documents_--;
    } else if (exists && change.length > 0) {
      // This is a further part of a long document.
      Posting& posting = merged_.back();
      if (joined_positions_.empty() || joined_positions_.back().data() != posting.positions.data()) joined_positions_.emplace_back(posting.positions);
      posting.positions = joined_positions_.back().append(change.positions);
      posting.frequency = (posting.length == 0 ? 0 : posting.frequency) + change.frequency;
      posting.length = change.length;
    } else if (!exists && change.frequency > 0) {
      merged_.push_back(change);
      documents_++;
    }
  }

  Failure& failure_;
  Statement read_term_, write_term_, delete_term_, read_block_, write_block_, delete_block_;
  /** Those that have the current token. */
  uint64_t documents_ = 0;
  std::vector<Posting> merged_;
  std::deque<std::string> joined_positions_;
  std::string heads_;
};

}  // namespace

uint32_t PostingWriter::Read(std::string_view tokens, uint32_t position, std::vector<Occurrence>& occurrences) {
  for (size_t start = 0, end = 0; start < tokens.size(); start = end) {
    for (end = start + 1; end < tokens.size() && static_cast<uint8_t>(tokens[end]) > 2;) end++;
    position += tokens[start] == 1;
    const std::string_view token = tokens.substr(start + 1, end - start - 1);
    if (token.empty()) continue;
    auto found = changes_.find(token);
    if (found == changes_.end()) {
      found = changes_.emplace(token, "").first;
      bytes_ += token.size() + kTokenOverheadBytes;
    }
    occurrences.push_back({&found->second, tokens[start] == 0 ? kNoPosition : position});
  }
  std::ranges::sort(occurrences);
  return position;
}

uint32_t PostingWriter::Change(uint64_t id, Tokens old, Tokens added, uint32_t position) {
  std::vector<Occurrence> all_before, all_after;
  Read(old.text, position, all_before);
  position = Read(added.text, position, all_after);
  std::string positions;
  for (std::span<const Occurrence> before = all_before, after = all_after; !before.empty() || !after.empty();) {
    std::string* changes = (after.empty() || (!before.empty() && before[0] < after[0]) ? before : after)[0].changes;
    const auto take = [&](std::span<const Occurrence>& rest) {
      const auto own = rest.first(std::ranges::find_if(rest, [&](const Occurrence& each) { return each.changes != changes; }) - rest.begin());
      rest = rest.subspan(own.size());
      return own;
    };
    const auto own_before = take(before);
    const auto own_after = take(after);
    positions.clear();
    uint32_t frequency = 0;
    for (const Occurrence& each : own_after) {
      if (each.position == kNoPosition) continue;
      PutVarint(positions, each.position);
      frequency++;
    }
    if (std::ranges::equal(own_before, own_after) && (frequency == 0 || old.length == added.length)) continue;
    const size_t capacity = changes->capacity();
    const auto put = [&](uint64_t count, uint64_t length, std::string_view bytes) {
      for (const uint64_t number : {id, count, length, uint64_t{bytes.size()}}) PutVarint(*changes, number);
      changes->append(bytes);
    };
    if (!own_before.empty()) put(0, 0, "");
    if (!own_after.empty()) put(std::max(frequency, 1u), frequency == 0 ? 0 : std::max(added.length, 1u), positions);
    bytes_ += changes->capacity() - capacity;
  }
  return position;
}

Failure PostingWriter::Flush(Connection& connection) {
  std::vector<std::pair<std::string_view, std::string_view>> tokens;
  for (const auto& [token, changes] : changes_) {
    if (!changes.empty()) tokens.emplace_back(token, changes);
  }
  std::ranges::sort(tokens);
  Failure failure;
  {
    ListWriter writer(connection, failure);
    std::vector<Posting> postings;
    for (const auto& [token, changes] : tokens) {
      postings.clear();
      for (VarintReader reader(changes); !reader.IsOver();) {
        postings.push_back({reader.Next(), static_cast<uint32_t>(reader.Next()), static_cast<uint32_t>(reader.Next()), reader.Bytes(reader.Next())});
      }
      if (!std::ranges::is_sorted(postings, {}, &Posting::id)) std::ranges::stable_sort(postings, {}, &Posting::id);
      writer.Write(token, postings);
    }
  }
  changes_ = decltype(changes_)();
  bytes_ = 0;
  return failure;
}

}  // namespace basalt::search
