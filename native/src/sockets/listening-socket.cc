#include "sockets/listening-socket.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <mutex>
#include <set>

#include "sockets/socket-address.h"

namespace basalt {
namespace {

constexpr int kKeepAliveIdleSeconds = 300;
constexpr int kKeepAliveIntervalSeconds = 60;
constexpr int kKeepAliveProbes = 5;

/** A connection works without these options, so failures are ignored. */
void SetOption(int fd, int level, int name, int value) { (void)setsockopt(fd, level, name, &value, sizeof(value)); }

/** Guards the set, and `handed_` of its members. The set is never destroyed, because threads may outlive `exit`. */
std::mutex listeners_mutex;
std::set<ListeningSocket*>& listeners = *new std::set<ListeningSocket*>;

}  // namespace

int ListeningSocket::Listen(const std::string& host, uint16_t port, int backlog) {
  SocketAddress address;
  if (const int error = SocketAddress::Parse(host, port, &address)) return error;
  fd_ = socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd_ < 0) return errno;
  SetOption(fd_, SOL_SOCKET, SO_REUSEADDR, 1);
  if (address.storage.ss_family == AF_INET6) SetOption(fd_, IPPROTO_IPV6, IPV6_V6ONLY, 0);
  if (bind(fd_, address.get(), address.length) != 0 || listen(fd_, backlog) != 0 || !Watch()) {
    const int error = errno;
    Close();
    return error;
  }
  SocketAddress bound;
  (void)getsockname(fd_, bound.get(), &bound.length);
  port_ = bound.port();
  const std::lock_guard lock(listeners_mutex);
  listeners.insert(this);
  return 0;
}

bool ListeningSocket::Watch() {
  if ((poll_fd_ = epoll_create1(EPOLL_CLOEXEC)) < 0) return false;
  if ((handed_fd_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE)) < 0) return false;
  epoll_event event = {};
  event.events = EPOLLIN;
  return epoll_ctl(poll_fd_, EPOLL_CTL_ADD, fd_, &event) == 0 &&
         epoll_ctl(poll_fd_, EPOLL_CTL_ADD, handed_fd_, &event) == 0;
}

void ListeningSocket::HandOver(uint16_t port, int connection) {
  const std::lock_guard lock(listeners_mutex);
  for (ListeningSocket* listener : listeners) {
    if (listener->port_ != port) continue;
    const int copy = fcntl(connection, F_DUPFD_CLOEXEC, 0);
    if (copy < 0) return;
    listener->handed_.push_back(copy);
    eventfd_write(listener->handed_fd_, 1);
    return;
  }
}

int ListeningSocket::TakeHanded() {
  const std::lock_guard lock(listeners_mutex);
  if (handed_.empty()) return -1;
  eventfd_t one;
  eventfd_read(handed_fd_, &one);
  const int fd = handed_.front();
  handed_.pop_front();
  return fd;
}

int ListeningSocket::Accept() {
  int fd = TakeHanded();
  if (fd < 0) fd = accept4(fd_, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (fd < 0) return -errno;
  SetOption(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  SetOption(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  SetOption(fd, IPPROTO_TCP, TCP_KEEPIDLE, kKeepAliveIdleSeconds);
  SetOption(fd, IPPROTO_TCP, TCP_KEEPINTVL, kKeepAliveIntervalSeconds);
  SetOption(fd, IPPROTO_TCP, TCP_KEEPCNT, kKeepAliveProbes);
  return fd;
}

void ListeningSocket::Close() {
  const std::lock_guard lock(listeners_mutex);
  listeners.erase(this);
  for (const int fd : handed_) close(fd);
  handed_.clear();
  for (int* fd : {&poll_fd_, &handed_fd_, &fd_}) {
    if (*fd >= 0) close(*fd);
    *fd = -1;
  }
}

}  // namespace basalt
