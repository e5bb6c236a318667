#include "search/vectors/generation.h"

#include <ranges>
#include <unordered_set>

namespace basalt::search {
namespace {

constexpr size_t kVectorsPerCheck = 256;

}  // namespace

Generation::Generation(const VectorShape& shape, const GraphOptions& options, std::string path) : path_(std::move(path)), file_(shape) {
  if (options.links > 0) graph_.emplace(options, file_, path_.empty() ? "" : path_ + "-nodes");
}

Failure Generation::Open(size_t count) {
  const Failure failure = file_.Open(path_, count);
  living_ = file_.count();
  removed_by_.assign(living_, kLiving);
  return failure;
}

size_t Generation::memory_bytes() const {
  return (file_.ids().capacity() + removed_by_.capacity()) * sizeof(uint64_t) + (graph_ ? graph_->memory_bytes() + copies_.memory_bytes() : 0);
}

void Generation::Remove(std::span<const double> ids, uint64_t removal) {
  const auto& all = file_.ids();
  for (const uint64_t id : ids) {
    for (size_t slot = std::ranges::lower_bound(all, id) - all.begin(); slot < all.size() && all[slot] == id && IsLiving(slot); slot++) {
      removed_by_[slot] = removal;
      living_--;
    }
  }
}

void Generation::KeepOnly(std::span<const double> ids, uint64_t removal) {
  auto kept = ids.begin();
  for (size_t slot = 0; slot < file_.count(); slot++) {
    const double id = file_.ids()[slot];
    while (kept != ids.end() && *kept < id) ++kept;
    if (!IsLiving(slot) || (kept != ids.end() && *kept == id)) continue;
    removed_by_[slot] = removal;
    living_--;
  }
}

bool Generation::NeedsNode(uint32_t slot) {
  if (!copies_.Add(slot)) return false;
  if (file_.NumbersOf(slot).find_first_not_of('\0') != std::string_view::npos) return true;
  zeros_ = slot;
  return false;
}

Failure Generation::Link(size_t most) {
  if (!graph_) return {};
  std::vector<uint32_t> slots;
  for (size_t taken = 0; linked_ < file_.count() && taken < most; linked_++) {
    if (IsLiving(linked_)) {
      taken++;
      if (NeedsNode(linked_)) slots.push_back(linked_);
    } else {
      // A query may still see this vector, and would not find it in the graph.
      skipped_removal_ = std::max(skipped_removal_, removed_by_[linked_]);
    }
  }
  return slots.empty() ? Failure() : graph_->Insert(slots);
}

float Generation::NearestOfDocument(Moment moment, const char* query, size_t& slot, const char* next) const {
  const uint64_t id = file_.ids()[slot];
  float nearest = file_.Distance(query, true, file_[slot], next);
  for (slot++; slot < moment.count && file_.ids()[slot] == id; slot++) {
    nearest = std::min(nearest, file_.Distance(query, true, file_[slot], file_[slot + 1]));
  }
  return nearest;
}

void Generation::Distances(Moment moment, const char* query, std::span<const double> ids, std::vector<double>& found) const {
  const auto all = std::span(file_.ids()).first(moment.count);
  std::vector<size_t> slots;
  auto from = all.begin();
  for (const uint64_t id : ids) {
    from = std::lower_bound(from, all.end(), id);
    if (from != all.end() && *from == id && IsLiving(from - all.begin(), moment.removals)) slots.push_back(from - all.begin());
  }
  for (size_t at = 0; at < slots.size(); at++) {
    size_t slot = slots[at];
    found.push_back(all[slot]);
    found.push_back(NearestOfDocument(moment, query, slot, at + 1 < slots.size() ? file_[slots[at + 1]] : query));
  }
}

void Generation::Scan(Moment moment, const char* query, size_t from, size_t to, float limit, std::vector<double>& found) const {
  const auto& ids = file_.ids();
  for (size_t slot = from; slot < std::min(to, moment.count);) {
    const double id = ids[slot];
    if (!IsLiving(slot, moment.removals) || (slot > 0 && ids[slot - 1] == ids[slot])) {
      slot++;
    } else if (const float distance = NearestOfDocument(moment, query, slot, file_[slot + 1]); distance <= limit) {
      found.insert(found.end(), {id, distance});
    }
  }
}

Failure Generation::SearchGraph(const char* query, size_t count, size_t breadth, const std::function<bool(uint32_t)>& is_allowed,
                                std::vector<Neighbour>& found) const {
  // The latest copies are the least likely to be removed.
  const auto copies_of = [&](uint32_t slot) { return copies_.Of(slot) | std::views::reverse; };
  const auto is_wanted = [&](uint32_t slot) { return is_allowed(slot) || std::ranges::any_of(copies_of(slot), std::cref(is_allowed)); };
  std::vector<Neighbour> nodes;
  if (const Failure failure = graph_->Search(query, count, breadth, is_wanted, nodes)) return failure;
  if (zeros_) {
    const Neighbour zeros{file_.Distance(query, true, file_[*zeros_], query), *zeros_};
    nodes.insert(std::ranges::upper_bound(nodes, zeros.distance, {}, &Neighbour::distance), zeros);
  }
  for (const Neighbour& node : nodes) {
    if (found.size() < count && is_allowed(node.slot)) found.push_back(node);
    for (const uint32_t copy : copies_of(node.slot)) {
      if (found.size() == count) return {};
      if (is_allowed(copy)) found.push_back({node.distance, copy});
    }
  }
  return {};
}

Failure Generation::Nearest(Moment moment, const char* query, size_t count, size_t breadth, std::optional<std::span<const double>> allowed,
                            Deadline deadline, std::vector<double>& found) const {
  size_t tests = 0;
  bool is_late = false;
  // USearch cannot be interrupted, but it soon ends when it may take every vector.
  const auto is_allowed = [&](uint32_t slot) {
    is_late = is_late || (++tests % kVectorsPerCheck == 0 && deadline.IsOver());
    if (is_late) return true;
    if (slot >= moment.count || !IsLiving(slot, moment.removals)) return false;
    return !allowed || std::ranges::binary_search(*allowed, static_cast<double>(file_.ids()[slot]));
  };
  std::vector<Neighbour> neighbours;
  const bool has_all = graph_ && skipped_removal_ <= moment.removals;
  if (has_all && linked_ > 0) {
    if (const Failure failure = SearchGraph(query, count, breadth, is_allowed, neighbours)) return failure;
  }
  for (uint32_t slot = has_all ? linked_ : 0; slot < moment.count && !is_late; slot++) {
    if (is_allowed(slot)) neighbours.push_back({file_.Distance(query, true, file_[slot], file_[slot + 1]), slot});
  }
  if (is_late) return kTimeout;
  const auto nearest = std::span(neighbours).first(std::min(count, neighbours.size()));
  std::partial_sort(neighbours.begin(), neighbours.begin() + nearest.size(), neighbours.end());
  std::unordered_set<uint64_t> met;
  for (const Neighbour& neighbour : nearest) {
    const auto& ids = file_.ids();
    size_t slot = neighbour.slot;
    if (!met.insert(ids[slot]).second) continue;
    while (slot > 0 && ids[slot - 1] == ids[slot]) slot--;
    // The graph may have missed a nearer vector of the same document.
    const bool has_several = slot + 1 < moment.count && ids[slot + 1] == ids[slot];
    found.push_back(ids[slot]);
    found.push_back(has_several ? NearestOfDocument(moment, query, slot, query) : neighbour.distance);
  }
  return {};
}

Failure Generation::SaveGraph(FILE* file) const {
  const uint64_t linked = linked_;
  if (fwrite(&linked, sizeof linked, 1, file) != 1 || graph_->Save(file) || fflush(file) != 0) return {"a graph's file cannot be written"};
  return {};
}

Failure Generation::LoadGraph(FILE* file) {
  uint64_t linked = 0;
  if (fread(&linked, sizeof linked, 1, file) != 1) return {"a graph's file cannot be read"};
  if (linked > file_.count()) return {};
  linked_ = linked;
  if (const Failure failure = graph_->Load(file, linked_)) return failure;
  // The file does not list the copies. Each comes after its first vector.
  std::vector<bool> is_node(linked_);
  for (const uint32_t slot : graph_->slots()) is_node[slot] = true;
  std::vector<uint32_t> missing;
  for (uint32_t slot = 0; slot < linked_; slot++) {
    if ((is_node[slot] || IsLiving(slot)) && NeedsNode(slot) && !is_node[slot]) missing.push_back(slot);
  }
  return missing.empty() ? Failure() : graph_->Insert(missing);
}

}  // namespace basalt::search
