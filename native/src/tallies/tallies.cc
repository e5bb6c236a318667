#include "tallies/tallies.h"

#include <set>
#include <utility>

namespace basalt {

Outcome Tallies::Open(const std::vector<uint32_t>& groups) {
  std::set<uint32_t> all(groups.begin(), groups.end());
  // A crash, or a release without tallies, may have left those of a removed group.
  RowWalker rows(*instances_, instances_->local_rows);
  Status status;
  for (std::string next(1, kTallyMark); status.ok() && !next.empty();) {
    status = rows.Walk(std::exchange(next, ""), std::string(1, kTallyMark + 1), [&all, &next](Slice key, Slice) {
      const uint32_t group = GetU32(key.data() + 1);
      all.insert(group);
      next = SectionKey(group, TallySection::kEnd);
      return false;
    });
  }
  for (const uint32_t group : all) {
    if (status.ok()) status = Reopen(group);
  }
  if (status.ok()) return Outcome();
  return Outcome(FailureCode(status), "The stored rows cannot be counted (" + status.ToString() + "). Nothing was started.");
}

Status Tallies::Reopen(uint32_t group) {
  auto writer = std::make_unique<GroupTallies>(instances_, group);
  TallyList all;
  const Status status = writer->Open(&all);
  std::lock_guard<std::mutex> lock(mutex_);
  groups_.erase(group);
  if (!all.empty()) groups_[group] = Group{std::move(writer), {all.begin(), all.end()}};
  return status;
}

GroupTallies* Tallies::WriterOf(uint32_t group) {
  std::lock_guard<std::mutex> lock(mutex_);
  std::unique_ptr<GroupTallies>& writer = groups_[group].writer;
  if (!writer) writer = std::make_unique<GroupTallies>(instances_, group);
  return writer.get();
}

Status Tallies::Prepare(uint32_t group, uint64_t applied_index, const std::vector<const Operation*>& operations,
                        rocksdb::WriteBatch* batch) {
  GroupTallies* const writer = WriterOf(group);
  writer->Stamp(applied_index, batch);
  const Status status = changes_.Tell(operations, writer, batch);
  return status.ok() ? writer->Settle(batch, &prepared_) : status;
}

void Tallies::Written(uint32_t group) {
  std::lock_guard<std::mutex> lock(mutex_);
  std::map<TallyId, Tally>& written = groups_[group].written;
  for (const auto& [id, tally] : prepared_) {
    written[id] = tally;
    if (tally.rows == 0) written.erase(id);
  }
  prepared_.clear();
}

TallyList Tallies::Read(uint32_t group, uint8_t space) const {
  std::lock_guard<std::mutex> lock(mutex_);
  const auto found = groups_.find(group);
  if (found == groups_.end()) return {};
  const std::map<TallyId, Tally>& written = found->second.written;
  return TallyList(written.lower_bound(TallyIdOf(space, 0)), written.upper_bound(TallyIdOf(space, UINT32_MAX)));
}

}  // namespace basalt
