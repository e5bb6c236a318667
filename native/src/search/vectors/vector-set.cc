#include "search/vectors/vector-set.h"

namespace basalt::search {
namespace {

constexpr size_t kToleratedRemoved = 100;

}  // namespace

std::shared_ptr<Generation> VectorSet::NewGeneration(uint64_t number) const {
  return std::make_shared<Generation>(shape_, options_, prefix_.empty() ? "" : prefix_ + std::to_string(number));
}

Failure VectorSet::Open(uint64_t number, size_t count) {
  number_ = number;
  current_ = NewGeneration(number);
  return current_->Open(count);
}

bool VectorSet::IsRenewalDue() const {
  return next_ != nullptr || current_->file().count() > current_->living() * 3 / 2 + kToleratedRemoved;
}

void VectorSet::Remove(std::span<const double> ids) {
  current_->Remove(ids, ++removals_);
  if (next_ != nullptr) next_->Remove(ids, removals_);
}

Failure VectorSet::Renew(size_t most) {
  if (!IsRenewalDue()) return {};
  if (next_ == nullptr) {
    next_ = NewGeneration(number_ + 1);
    copied_ = 0;
    if (const Failure failure = next_->Open(0)) return failure;
  }
  const VectorFile& file = current_->file();
  std::vector<double> ids;
  std::vector<size_t> slots;
  for (; copied_ < file.count() && slots.size() < most; copied_++) {
    if (!current_->IsLiving(copied_)) continue;
    // The copy gets a new checksum, which must not hide damage.
    if (const Failure failure = file.Check(copied_)) return failure;
    ids.push_back(file.ids()[copied_]);
    slots.push_back(copied_);
  }
  if (const Failure failure = next_->Append(ids, [&](size_t at) { return file[slots[at]]; })) return failure;
  if (const Failure failure = next_->Link(SIZE_MAX)) return failure;
  if (copied_ == file.count()) {
    current_ = std::move(next_);
    number_++;
  }
  return {};
}

}  // namespace basalt::search
