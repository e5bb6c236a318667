// Spreads connections over I/O threads, so that their owner makes no system call for any single one. A connection stays
// with one thread, which keeps its bytes in order.
//
// Compared with a SocketSet, results come late. A send that the kernel refuses is reported by the event kBackedUp, and
// by the results of later sends. Chunks that were read before a pause are still delivered.
//
// All calls come from one thread. It watches `input_fd`, and then calls `Collect`, and `Harvest` until that returns 0.
#pragma once

#include <memory>
#include <vector>

#include "sockets/connection-io.h"
#include "sockets/io-thread.h"
#include "sockets/queue-gauges.h"

namespace basalt {

class IoThreads final : public ConnectionIo {
 public:
  /** `home` accepts the connections, and gives out their ids. */
  IoThreads(SocketSet* home, size_t count);

  /** False if the process had too few file descriptors left. */
  bool is_usable() const;
  int input_fd() const { return has_input_.fd(); }

  /** Takes a new connection from the home set. */
  void TakeOver(int32_t id);
  /** Takes the input that the threads have read so far. */
  void Collect();
  /** Like SocketSet::Harvest, for the collected input. */
  size_t Harvest(SocketEvent* events, SlabSink* slabs);

  SendResult Send(int32_t id, const char* bytes, size_t length) override;
  SendResult SendParts(int32_t id, iovec* parts, size_t count) override;
  void SendMany(const Outgoing* sends, size_t count, SendResult* results) override;
  size_t QueuedBytes(int32_t id) override { return gauges_.Get(id); }
  void Expect(int32_t id, size_t bytes) override { Order(Action::kExpect, id, bytes); }
  void Pause(int32_t id) override { Order(Action::kPause, id); }
  void Resume(int32_t id) override { Order(Action::kResume, id); }
  void End(int32_t id) override { Order(Action::kEnd, id); }
  void Release(int32_t id) override;

 private:
  using Action = IoThread::Action;

  IoThread& ThreadOf(int32_t id) { return *threads_[ConnectionTable::PlaceOf(id) % threads_.size()]; }
  SendResult ResultOf(int32_t id) const { return gauges_.Get(id) > 0 ? SendResult::kQueued : SendResult::kSent; }
  void Order(Action action, int32_t id, size_t number = 0, const char* bytes = nullptr);

  SocketSet& home_;
  const WakeUp has_input_;
  QueueGauges gauges_;
  std::vector<std::unique_ptr<IoThread>> threads_;
  SocketInput collected_;
  /** The first collected event that was not harvested. */
  size_t next_ = 0;
};

}  // namespace basalt
