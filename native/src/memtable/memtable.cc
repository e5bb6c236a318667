#include "memtable/memtable.h"

#include <new>
#include <vector>

#include "memtable/memtable-index.h"

namespace basalt {
namespace {

using rocksdb::Allocator;
using rocksdb::Arena;
using rocksdb::KeyHandle;
using rocksdb::MemTableRep;

/**
 * Recycles the memory of iterators. RocksDB expects most iterators in an arena, but its public headers do not define
 * that arena, and it calls only the destructor. So a finished iterator leaves its memory here for the next iterator of
 * the same thread.
 */
class IteratorMemory {
 public:
  ~IteratorMemory() {
    for (void* memory : free_) ::operator delete(memory);
  }
  void* Take(size_t bytes) {
    if (free_.empty()) return ::operator new(bytes);
    void* memory = free_.back();
    free_.pop_back();
    return memory;
  }
  /**
   * Called from the iterator's own destructor, so `memory` must stay allocated. If too much is kept, an older block is
   * freed.
   */
  void Give(void* memory) {
    if (free_.size() >= kMaxKept) {
      ::operator delete(free_.back());
      free_.pop_back();
    }
    free_.push_back(memory);
  }

 private:
  static constexpr size_t kMaxKept = 64;
  std::vector<void*> free_;
};

thread_local IteratorMemory iterator_memory;

/** The keys of this thread's InsertHint, and how many of them are inserted. */
thread_local struct {
  std::span<const Slice> keys;
  size_t inserted = 0;
} hinted;

/** Deleted ranges go to a table of RocksDB's own. */
struct KeyCollector : rocksdb::WriteBatch::Handler {
  rocksdb::Status PutCF(uint32_t family, const Slice& key, const Slice&) override { return DeleteCF(family, key); }
  rocksdb::Status DeleteCF(uint32_t, const Slice& key) override {
    keys.push_back(key);
    return {};
  }
  rocksdb::Status DeleteRangeCF(uint32_t, const Slice&, const Slice&) override { return {}; }

  std::vector<Slice> keys;
};

class RowIterator : public MemTableRep::Iterator {
 public:
  /** With `only_equal`, Seek finds only versions of exactly that row. */
  RowIterator(const MemtableIndex* index, bool only_equal) : index_(index), only_equal_(only_equal) {}

  bool Valid() const override { return at_.version != nullptr; }
  const char* key() const override { return at_.version->entry(); }
  void Next() override { at_ = index_->Next(at_); }
  void Prev() override { at_ = index_->Prev(at_); }
  void Seek(const Slice& internal_key, const char*) override {
    at_ = only_equal_ ? index_->Find(KeyOf(internal_key), TagOf(internal_key))
                      : index_->Seek(KeyOf(internal_key), TagOf(internal_key));
  }
  void SeekForPrev(const Slice& internal_key, const char*) override {
    at_ = index_->SeekForPrev(KeyOf(internal_key), TagOf(internal_key));
  }
  void SeekToFirst() override { at_ = index_->First(); }
  void SeekToLast() override { at_ = index_->Last(); }

 private:
  const MemtableIndex* const index_;
  const bool only_equal_;
  MemtableIndex::Position at_;
};

class ScanIterator final : public RowIterator {
 public:
  explicit ScanIterator(const MemtableIndex* index) : RowIterator(index, false) {}
  ~ScanIterator() override { iterator_memory.Give(this); }
  static void* operator new(size_t bytes) { return iterator_memory.Take(bytes); }
  static void operator delete(void*) {}
};

/**
 * MemTableRep::Get asks for an iterator and never destroys it. We cannot override Get, because the public headers do
 * not define its key. A thread makes one lookup at a time, so all its lookups use the same memory.
 */
class LookupIterator final : public RowIterator {
 public:
  explicit LookupIterator(const MemtableIndex* index) : RowIterator(index, true) {}
  static void* operator new(size_t) {
    alignas(LookupIterator) static thread_local char memory[sizeof(LookupIterator)];
    return memory;
  }
  static void operator delete(void*) {}
};

class IndexedMemtable : public MemTableRep {
 public:
  explicit IndexedMemtable(Allocator* allocator) : MemTableRep(allocator), index_(AllocateIn, this) {}

  KeyHandle Allocate(const size_t length, char** buffer) override { return *buffer = index_.MakeEntry(length); }
  void Insert(KeyHandle handle) override { InsertKey(handle); }
  bool InsertKey(KeyHandle handle) override {
    const size_t at = hinted.inserted++;
    if (at % MemtableIndex::kPrefetchedKeys == 0 && at < hinted.keys.size()) index_.Prefetch(hinted.keys.subspan(at));
    return index_.Insert(static_cast<char*>(handle));
  }
  bool Contains(const char* key) const override {
    const Slice internal = UserAndTag(key);
    const MemtableIndex::Position position = index_.Find(KeyOf(internal), TagOf(internal));
    return position.version != nullptr && position.version->tag() == TagOf(internal);
  }
  size_t ApproximateMemoryUsage() override { return index_.table_bytes(); }
  Iterator* GetIterator(Arena*) override { return new ScanIterator(&index_); }
  /**
   * RocksDB uses this iterator for Get. It would also use it for scans if the column family had a prefix extractor,
   * which it does not.
   */
  Iterator* GetDynamicPrefixIterator(Arena*) override { return new LookupIterator(&index_); }

 private:
  static char* AllocateIn(void* memtable, size_t bytes) {
    char* memory = nullptr;
    static_cast<IndexedMemtable*>(memtable)->MemTableRep::Allocate(bytes, &memory);
    return memory;
  }
  Slice UserAndTag(const char* key) const {
    const Slice user = UserKey(key);
    return Slice(user.data(), user.size() + kTagBytes);
  }

  MemtableIndex index_;
};

class IndexedMemtableFactory : public rocksdb::MemTableRepFactory {
 public:
  using rocksdb::MemTableRepFactory::CreateMemTableRep;
  MemTableRep* CreateMemTableRep(const MemTableRep::KeyComparator&, Allocator* allocator,
                                 const rocksdb::SliceTransform*, rocksdb::Logger*) override {
    return new IndexedMemtable(allocator);
  }
  const char* Name() const override { return "BasaltIndexedMemtable"; }
  bool CanHandleDuplicatedKey() const override { return true; }
};

}  // namespace

InsertHint::InsertHint(const rocksdb::WriteBatch& batch) {
  KeyCollector collector;
  collector.keys.reserve(batch.Count());
  // An operation of another kind only ends the hint early.
  batch.Iterate(&collector).PermitUncheckedError();
  keys_ = std::move(collector.keys);
  hinted = {keys_, 0};
}

InsertHint::~InsertHint() { hinted = {}; }

std::shared_ptr<rocksdb::MemTableRepFactory> IndexedMemtables() { return std::make_shared<IndexedMemtableFactory>(); }

}  // namespace basalt
