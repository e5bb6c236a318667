#include "sockets/io-thread.h"

#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

#include "base/assertion.h"

namespace basalt {
namespace {

/** Appends `source` to `target` and empties it. Usually the target is empty, and nothing is copied. */
template <typename Sequence>
void MoveAll(Sequence* source, Sequence* target) {
  if (target->empty()) return source->swap(*target);
  target->insert(target->end(), source->begin(), source->end());
  source->clear();
}

}  // namespace

WakeUp::WakeUp() : fd_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

WakeUp::~WakeUp() {
  if (fd_ >= 0) close(fd_);
}

void WakeUp::Raise() const { BASALT_ASSERT(eventfd_write(fd_, 1) == 0, "an eventfd can be written"); }

void WakeUp::Clear() const {
  eventfd_t count = 0;
  BASALT_ASSERT(eventfd_read(fd_, &count) == 0 || errno == EAGAIN, "an eventfd can be read");
}

void SocketInput::MoveTo(SocketInput* target) {
  if (const int32_t shift = static_cast<int32_t>(target->bytes.size())) {
    for (SocketEvent& event : events) {
      event.start += shift;
      event.end += shift;
    }
  }
  MoveAll(&events, &target->events);
  MoveAll(&bytes, &target->bytes);
}

// ── The owner's side ──────────────────────────────────────────────────────────────────────────────────────────────────

IoThread::IoThread(SocketSet::Options options, const WakeUp* has_input) : has_input_(*has_input), set_(options) {
  if (is_usable()) thread_ = std::thread([this] { Run(); });
}

IoThread::~IoThread() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    stops_ = true;
  }
  wake_up_.Raise();
  thread_.join();
}

void IoThread::Add(Action action, int32_t id, size_t number, const char* bytes) {
  noted_.list.push_back(Order{action, id, number});
  if (action == Action::kSend) noted_.bytes.append(bytes, number);
}

void IoThread::Submit(bool wakes) {
  if (noted_.list.empty()) return;
  {
    std::unique_lock lock(mutex_);
    if (!noted_.bytes.empty()) orders_taken_.wait(lock, [this] { return orders_.bytes.size() < kMaxOrderBytes; });
    MoveAll(&noted_.list, &orders_.list);
    MoveAll(&noted_.bytes, &orders_.bytes);
    if (!wakes || !std::exchange(sleeps_, false)) return;
  }
  wake_up_.Raise();
}

void IoThread::TakeInput(SocketInput* target) {
  {
    const std::lock_guard lock(mutex_);
    const bool had_room = HasRoom();
    input_.MoveTo(target);
    if (had_room || !std::exchange(sleeps_, false)) return;
  }
  wake_up_.Raise();
}

bool IoThread::HasRoom() const {
  return input_.bytes.size() < set_.harvest_bytes() && input_.events.size() < SocketSet::kMaxEvents;
}

// ── The thread ────────────────────────────────────────────────────────────────────────────────────────────────────────

void IoThread::Run() {
  pthread_setname_np(pthread_self(), "basalt-io");
  Orders orders;
  for (bool stops = false; !stops;) {
    const bool is_ready = Wait();
    orders.list.clear();
    orders.bytes.clear();
    {
      const std::lock_guard lock(mutex_);
      sleeps_ = false;
      stops = stops_;
      std::swap(orders, orders_);
    }
    orders_taken_.notify_one();
    CarryOut(orders);
    if (is_ready) Harvest();
    Publish();
  }
}

bool IoThread::Wait() {
  std::unique_lock lock(mutex_);
  const bool has_room = HasRoom();
  if (!orders_.list.empty() || stops_) return has_room;
  sleeps_ = true;
  lock.unlock();
  pollfd watched[] = {{wake_up_.fd(), POLLIN, 0}, {set_.epoll_fd(), POLLIN, 0}};
  BASALT_ASSERT(poll(watched, has_room ? 2 : 1, -1) >= 0 || errno == EINTR, "two descriptors can be polled");
  if (watched[0].revents != 0) wake_up_.Clear();
  return watched[1].revents != 0;
}

void IoThread::CarryOut(const Orders& orders) {
  const char* bytes = orders.bytes.data();
  for (const auto& [action, id, number] : orders.list) {
    switch (action) {
      case Action::kAttach:
        if (!set_.Attach(id, static_cast<int>(number))) harvested_.events.push_back({id, kGone, 0, 0});
        break;
      case Action::kSend:
        if (sends_.empty() || sends_.back().id != id) sends_.push_back({id, bytes, 0});
        sends_.back().length += number;
        bytes += number;
        break;
      case Action::kExpect:
        set_.Expect(id, number);
        break;
      case Action::kPause:
        set_.Pause(id);
        break;
      case Action::kResume:
        set_.Resume(id);
        break;
      case Action::kEnd:
        SendCollected();
        set_.End(id);
        break;
      case Action::kRelease:
        SendCollected();
        set_.Release(id);
        break;
    }
  }
  SendCollected();
}

void IoThread::SendCollected() {
  results_.resize(sends_.size());
  set_.SendMany(sends_.data(), sends_.size(), results_.data());
  for (size_t at = 0; at < sends_.size(); at++) {
    if (results_[at] == SocketSet::SendResult::kSent) continue;
    const bool is_gone = results_[at] == SocketSet::SendResult::kGone;
    harvested_.events.push_back({sends_[at].id, is_gone ? kGone : kBackedUp, 0, 0});
  }
  sends_.clear();
}

void IoThread::Harvest() {
  SocketEvent events[SocketSet::kMaxEvents];
  const size_t count = set_.Harvest(events, this);
  harvested_.events.insert(harvested_.events.end(), events, events + count);
}

size_t IoThread::TakeSlab(const char* bytes, size_t length) {
  return harvested_.bytes.append(bytes, length).size() - length;
}

void IoThread::Publish() {
  if (harvested_.events.empty()) return;
  {
    const std::lock_guard lock(mutex_);
    const bool is_first = input_.events.empty();
    harvested_.MoveTo(&input_);
    if (!is_first) return;
  }
  has_input_.Raise();
}

}  // namespace basalt
