// Collects changes of the inverted index in memory, and writes them in the order of the tokens. So a token that many documents share
// costs one search in the tree. It is not thread-safe.
#pragma once

#include <vector>

#include "search/text/connection.h"
#include "search/text/posting-block.h"

namespace basalt::search {

/** Each token follows a marker: 0 for no position, 1 for the next position, 2 for the same position. An empty token only takes its position. */
struct Tokens {
  std::string_view text;
  /** The words of the document. */
  uint32_t length;
};

class PostingWriter {
 public:
  /** The memory of the unwritten changes. */
  size_t bytes() const { return bytes_; }

  /**
   * Replaces the tokens of a document. Equal postings are left alone. A long document comes in parts: first all old ones, and then the
   * new ones. `position` is that of the last token of the part before. Returns it for this part.
   */
  uint32_t Change(uint64_t id, Tokens old, Tokens added, uint32_t position);

  /** Call this within a transaction. */
  Failure Flush(Connection& connection);

 private:
  struct Occurrence {
    /** Those of its token. */
    std::string* changes;
    uint32_t position;
    auto operator<=>(const Occurrence&) const = default;
  };

  struct TokenHash : std::hash<std::string_view> {
    using is_transparent = void;
  };

  uint32_t Read(std::string_view tokens, uint32_t position, std::vector<Occurrence>& occurrences);

  /** By token. A change is the id, the frequency (0 removes the posting), the length, and the size and the bytes of the positions. */
  std::unordered_map<std::string, std::string, TokenHash, std::equal_to<>> changes_;
  size_t bytes_ = 0;
};

}  // namespace basalt::search
