#include "sockets/io-threads.h"

#include <algorithm>

namespace basalt {

IoThreads::IoThreads(SocketSet* home, size_t count) : home_(*home) {
  SocketSet::Options options = home->options();
  options.gauges = &gauges_;
  while (threads_.size() < count) threads_.push_back(std::make_unique<IoThread>(options, &has_input_));
}

bool IoThreads::is_usable() const {
  return input_fd() >= 0 && std::all_of(threads_.begin(), threads_.end(), [](auto& each) { return each->is_usable(); });
}

void IoThreads::TakeOver(int32_t id) { Order(Action::kAttach, id, static_cast<size_t>(home_.Detach(id))); }

void IoThreads::Release(int32_t id) {
  home_.Release(id);
  Order(Action::kRelease, id);
}

void IoThreads::Order(Action action, int32_t id, size_t number, const char* bytes) {
  IoThread& thread = ThreadOf(id);
  thread.Add(action, id, number, bytes);
  thread.Submit(action != Action::kExpect && action != Action::kPause);
}

IoThreads::SendResult IoThreads::Send(int32_t id, const char* bytes, size_t length) {
  for (size_t at = 0; at < length; at += IoThread::kMaxOrderBytes) {
    Order(Action::kSend, id, std::min(length - at, IoThread::kMaxOrderBytes), bytes + at);
  }
  return ResultOf(id);
}

IoThreads::SendResult IoThreads::SendParts(int32_t id, iovec* parts, size_t count) {
  IoThread& thread = ThreadOf(id);
  for (size_t at = 0; at < count; at++) {
    thread.Add(Action::kSend, id, parts[at].iov_len, static_cast<const char*>(parts[at].iov_base));
  }
  thread.Submit();
  return ResultOf(id);
}

void IoThreads::SendMany(const Outgoing* sends, size_t count, SendResult* results) {
  for (size_t at = 0; at < count; at++) {
    const auto& [id, bytes, length] = sends[at];
    ThreadOf(id).Add(Action::kSend, id, length, bytes);
    results[at] = ResultOf(id);
  }
  for (const auto& thread : threads_) thread->Submit();
}

void IoThreads::Collect() {
  has_input_.Clear();
  for (const auto& thread : threads_) thread->TakeInput(&collected_);
}

size_t IoThreads::Harvest(SocketEvent* events, SlabSink* slabs) {
  const size_t count = std::min(SocketSet::kMaxEvents, collected_.events.size() - next_);
  std::copy_n(collected_.events.data() + next_, count, events);
  int32_t slab = 0;
  for (size_t at = 0; at < count;) {
    if (events[at].what < 0) {
      at++;
      continue;
    }
    // Neighbouring chunks share a slab, as far as they fit.
    const int32_t start = events[at].start;
    const int32_t limit = start + static_cast<int32_t>(SocketSet::kSlabBytes);
    size_t last = at;
    while (last + 1 < count && events[last + 1].what >= 0 && events[last + 1].end <= limit) last++;
    const size_t length = static_cast<size_t>(events[last].end - start);
    const int32_t shift = static_cast<int32_t>(slabs->TakeSlab(collected_.bytes.data() + start, length)) - start;
    for (; at <= last; at++) events[at] = {events[at].connection, slab, events[at].start + shift, events[at].end + shift};
    slab++;
  }
  next_ += count;
  if (next_ == collected_.events.size()) {
    collected_.events.clear();
    collected_.bytes.clear();
    next_ = 0;
  }
  return count;
}

}  // namespace basalt
