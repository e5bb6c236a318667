// A thread that serves a SocketSet for its owner, the JavaScript thread. The two exchange whole batches:
//
//   owner ── orders: send, pause, end, … ──▶ thread ──▶ kernel
//   owner ◀── input: events and chunks ───── thread ◀── kernel
//
// Both directions are bounded. The thread stops reading while about one harvest waits for the owner. The owner waits
// while `kMaxOrderBytes` wait for the thread, which never blocks on a socket.
//
// Only the owner calls the public methods.
#pragma once

#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "sockets/socket-set.h"

namespace basalt {

/** An eventfd. It is readable from `Raise` until `Clear`. Thread-safe. */
class WakeUp {
 public:
  WakeUp();
  ~WakeUp();
  WakeUp(const WakeUp&) = delete;
  WakeUp& operator=(const WakeUp&) = delete;

  /** Negative if the process had no file descriptor left. */
  int fd() const { return fd_; }
  void Raise() const;
  void Clear() const;

 private:
  const int fd_;
};

/** Events whose chunks lie one after another in a single slab. */
struct SocketInput {
  std::vector<SocketEvent> events;
  std::string bytes;

  /** Appends everything to `target`, and becomes empty. */
  void MoveTo(SocketInput* target);
};

class IoThread : private SlabSink {
 public:
  enum class Action : uint8_t { kAttach, kSend, kExpect, kPause, kResume, kEnd, kRelease };

  static constexpr size_t kMaxOrderBytes = 1024 * 1024;

  /** Raises `has_input` whenever input begins to wait. */
  IoThread(SocketSet::Options options, const WakeUp* has_input);
  /** Carries out the remaining orders, and closes all connections. */
  ~IoThread() override;

  bool is_usable() const { return set_.epoll_fd() >= 0 && wake_up_.fd() >= 0; }

  /** Notes an order. `number` is a file descriptor or a length. Only kSend has `bytes`, which are copied. */
  void Add(Action action, int32_t id, size_t number = 0, const char* bytes = nullptr);
  /** Passes the noted orders on. Without `wakes`, they may wait until just before the thread's next read. */
  void Submit(bool wakes = true);
  /** Appends the waiting input to `target`. */
  void TakeInput(SocketInput* target);

 private:
  struct Order {
    Action action;
    int32_t id;
    size_t number;
  };

  struct Orders {
    std::vector<Order> list;
    std::string bytes;
  };

  void Run();
  /** Waits for orders or sockets. Returns whether there is something to harvest. */
  bool Wait();
  void CarryOut(const Orders& orders);
  void SendCollected();
  void Harvest();
  size_t TakeSlab(const char* bytes, size_t length) override;
  void Publish();
  /** Needs the mutex. */
  bool HasRoom() const;

  const WakeUp& has_input_;
  const WakeUp wake_up_;

  // Only for the owner.
  Orders noted_;

  // Only for the thread.
  SocketSet set_;
  SocketInput harvested_;
  std::vector<SocketSet::Outgoing> sends_;
  std::vector<SocketSet::SendResult> results_;

  // Under the mutex.
  std::mutex mutex_;
  std::condition_variable orders_taken_;
  Orders orders_;
  SocketInput input_;
  bool sleeps_ = false;
  bool stops_ = false;

  std::thread thread_;
};

}  // namespace basalt
