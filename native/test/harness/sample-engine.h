// Drives an engine with one group as JavaScript does: writes entries, waits until they are synced and applied, and
// reads the rows back. Each instance belongs to one thread.
#pragma once

#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "engine/engine.h"
#include "harness/samples.h"

namespace basalt_test {

constexpr uint32_t kGroup = 7;

/** kReleased leaves the directory as earlier releases can open it. */
enum class LogKind { kSegments, kReleased };

class SampleEngine {
 public:
  /** Fails the test if the engine does not open. */
  explicit SampleEngine(const basalt::EngineOptions& options, LogKind kind = LogKind::kSegments);
  ~SampleEngine();

  basalt::Engine& engine() { return *engine_; }

  /** Submits one entry with these operations and returns its index without waiting. */
  uint64_t Submit(const std::vector<SampleOperation>& operations);
  uint64_t SubmitPayload(const std::string& payload);
  void SubmitBatch(const SampleBatch& batch);
  /** Returns whether the log batch is already synced. */
  bool SubmitInPlace(const SampleBatch& batch);
  /** Waits until everything submitted is synced. Returns false if the engine fails first. */
  bool WaitSynced();
  bool WaitApplied(uint64_t index);
  bool WaitPersisted(uint64_t index);
  /** Submits an entry, waits for its sync, and waits until it is applied. */
  bool Write(const std::vector<SampleOperation>& operations);

  /** Returns "" if there is no such row. */
  std::string Read(const std::string& key);

  uint64_t next_index() const { return next_index_; }
  uint64_t last_ticket() const { return last_ticket_; }
  uint64_t synced_ticket();
  void set_term(uint64_t term) { term_ = term; }
  uint64_t next_hlc() { return ++hlc_; }

 private:
  bool WaitFor(const std::function<bool()>& condition);
  void Drain();

  std::unique_ptr<basalt::Engine> engine_;
  uint64_t next_index_ = 1;
  uint64_t term_ = 1;
  uint64_t hlc_ = 0;
  uint64_t last_ticket_ = 0;

  std::mutex mutex_;
  std::condition_variable changed_;
  bool woken_ = false;
  uint64_t synced_ticket_ = 0;
  uint64_t applied_index_ = 0;
  uint64_t persisted_index_ = 0;
  bool failed_ = false;
};

/** Options with small buffers, so that short tests also flush and start new log files. */
basalt::EngineOptions SmallOptions(const std::string& directory);

}  // namespace basalt_test
