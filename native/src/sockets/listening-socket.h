// One listening TCP socket. It is non-blocking and closes with the object. Only `HandOver` is thread-safe.
//
// It also yields the connections that another process has accepted for it: the supervisor of several cores.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

namespace basalt {

class ListeningSocket {
 public:
  ListeningSocket() = default;
  ~ListeningSocket() { Close(); }
  ListeningSocket(const ListeningSocket&) = delete;
  ListeningSocket& operator=(const ListeningSocket&) = delete;

  /** Readable while a connection waits. It is only for polling. */
  int fd() const { return poll_fd_; }
  bool is_open() const { return fd_ >= 0; }
  uint16_t port() const { return port_; }

  /** Binds and listens. Port 0 takes any free port, and the address `::` also accepts IPv4. Returns 0 or an errno. */
  int Listen(const std::string& host, uint16_t port, int backlog);

  /** Returns the file descriptor of the next connection with its options set, or −errno. */
  int Accept();

  void Close();

  /** Gives a copy of the descriptor to this process's listener on `port`. Without one, or without descriptors, does nothing. */
  static void HandOver(uint16_t port, int connection);

 private:
  bool Watch();
  /** Returns −1 if there is none. */
  int TakeHanded();

  int fd_ = -1;
  /** Counts `handed_`. */
  int handed_fd_ = -1;
  int poll_fd_ = -1;
  std::deque<int> handed_;
  uint16_t port_ = 0;
};

}  // namespace basalt
