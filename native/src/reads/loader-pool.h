// Threads for reads that may touch the disk. There are two kinds of work:
//
// - A job is short: a load, a garbage search, or the check after a flush. Jobs start in order and run in parallel.
// - A walk over a whole database may take minutes. Only one walk runs at a time, so the other threads stay free for
//   jobs. Walks run in parts and take turns, so a short walk need not wait for a long one. Each walk can be cancelled.
//
// Example: with walks A (3 parts) and B (1 part) the order is A, B, A, A.
//
// Threads are created when there is work for them. One thread calls the next, and only while jobs are waiting. So reads
// from the system's page cache, which take microseconds, use few threads. Reads from the disk soon use all of them, because
// a disk is fast only if it has many reads to do at once.
//
// Safe on every thread, except Start and Stop, which belong to the pool's owner.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace basalt {

class LoaderPool {
 public:
  /** Does one part of its work and returns whether more is left. Returns early once `stop` is set. */
  using Walk = std::function<bool(const std::atomic<bool>& stop)>;

  LoaderPool() = default;
  ~LoaderPool() { Stop(); }
  LoaderPool(const LoaderPool&) = delete;
  LoaderPool& operator=(const LoaderPool&) = delete;

  /** A pool with walks needs at least two threads. */
  void Start(size_t max_threads);
  void Submit(std::function<void()> job);
  void SubmitWalk(uint64_t id, Walk walk);
  /** Stops a running walk soon and drops a waiting one. Does nothing if the walk has ended. */
  void CancelWalk(uint64_t id);
  /** Lets running jobs finish and stops a running walk soon. Drops all waiting work. */
  void Stop();

 private:
  struct WaitingWalk {
    uint64_t id;
    Walk walk;
  };

  /** Wakes or creates one thread if there is work and no thread is on its way. Needs the lock. */
  void CallThread();
  void Run();
  void RunWalk(std::unique_lock<std::mutex>* lock);
  bool HasWork() const { return !jobs_.empty() || HasWalkToRun(); }
  bool HasWalkToRun() const { return !walks_.empty() && running_walk_ == 0; }

  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<std::function<void()>> jobs_;
  std::deque<WaitingWalk> walks_;
  /** 0 if none runs. */
  uint64_t running_walk_ = 0;
  /** Tells the running walk to stop. */
  std::atomic<bool> stop_walk_{false};
  bool stopping_ = false;
  size_t max_threads_ = 0;
  size_t idle_threads_ = 0;
  /** A thread was called and does not run yet. */
  bool coming_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace basalt
