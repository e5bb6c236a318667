#include "reads/loader-pool.h"

#include <pthread.h>

#include <algorithm>

#include "base/assertion.h"

namespace basalt {

void LoaderPool::Start(size_t max_threads) {
  max_threads_ = max_threads;
}

void LoaderPool::Submit(std::function<void()> job) {
  std::lock_guard<std::mutex> lock(mutex_);
  if (stopping_) return;
  jobs_.push_back(std::move(job));
  CallThread();
}

void LoaderPool::SubmitWalk(uint64_t id, Walk walk) {
  BASALT_ASSERT(id != 0, "the id of a walk is not 0");
  BASALT_ASSERT(max_threads_ >= 2, "a walk leaves a thread to the jobs");
  std::lock_guard<std::mutex> lock(mutex_);
  if (stopping_) return;
  walks_.push_back(WaitingWalk{id, std::move(walk)});
  CallThread();
}

void LoaderPool::CallThread() {
  if (coming_ || stopping_ || !HasWork()) return;
  if (idle_threads_ > 0) {
    wake_.notify_one();
  } else if (threads_.size() < max_threads_) {
    threads_.emplace_back([this] { Run(); });
    pthread_setname_np(threads_.back().native_handle(), "basalt-load");
  } else {
    return;
  }
  coming_ = true;
}

void LoaderPool::CancelWalk(uint64_t id) {
  std::lock_guard<std::mutex> lock(mutex_);
  if (id == running_walk_) stop_walk_ = true;
  const auto is_it = [id](const WaitingWalk& waiting) { return waiting.id == id; };
  walks_.erase(std::remove_if(walks_.begin(), walks_.end(), is_it), walks_.end());
}

void LoaderPool::Stop() {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    stopping_ = true;
    stop_walk_ = true;
    jobs_.clear();
    walks_.clear();
  }
  wake_.notify_all();
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

void LoaderPool::Run() {
  std::unique_lock<std::mutex> lock(mutex_);
  coming_ = false;
  for (;;) {
    while (!stopping_ && !HasWork()) {
      idle_threads_++;
      wake_.wait(lock);
      idle_threads_--;
      coming_ = false;
    }
    if (stopping_) return;
    // Walks come first. They occupy at most one thread, whereas an endless stream of jobs would starve them.
    if (HasWalkToRun()) {
      RunWalk(&lock);
      continue;
    }
    std::function<void()> job = std::move(jobs_.front());
    jobs_.pop_front();
    CallThread();
    lock.unlock();
    job();
    job = nullptr;
    lock.lock();
  }
}

void LoaderPool::RunWalk(std::unique_lock<std::mutex>* lock) {
  WaitingWalk running = std::move(walks_.front());
  walks_.pop_front();
  running_walk_ = running.id;
  stop_walk_ = false;
  CallThread();
  lock->unlock();
  const bool more = running.walk(stop_walk_);
  lock->lock();
  running_walk_ = 0;
  if (more && !stop_walk_) {
    walks_.push_back(std::move(running));
  } else {
    // Release the walk's resources, such as a snapshot, without holding the lock.
    lock->unlock();
    running.walk = nullptr;
    lock->lock();
  }
}

}  // namespace basalt
