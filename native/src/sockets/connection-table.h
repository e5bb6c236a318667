// The connections of a SocketSet, by id. Not thread-safe.
//
// An id consists of a place in the table (20 bits) and the place's generation (11 bits). Example: place 5 has served
// one connection already, so the next one there gets the id 1 << 20 | 5. A late message for the old id 5 then finds
// nothing.
//
// A place becomes free only when its id is released. Until then a closed connection keeps it, with file descriptor −1.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "sockets/output-queue.h"

namespace basalt {

struct Connection {
  /** −1 after the connection is closed. */
  int fd = -1;
  int32_t id = -1;
  /** The events that epoll watches for. */
  uint32_t armed = 0;
  bool paused = false;
  /** The peer has ended its side and sends no more. */
  bool peer_ended = false;
  /** Only queued output is still sent. Input is dropped. */
  bool ending = false;
  /** Our side has been shut down. */
  bool shut_down = false;
  /** The number of coming reads that get room for a large chunk. */
  uint8_t large_reads = 0;
  /** The next read may take this much at once, because it is known to belong to one large value. */
  size_t expected = 0;
  /** The number of the latest system call that sends something to this connection. */
  uint32_t batch = 0;
  /** Exists only while the kernel has not accepted all output. */
  std::unique_ptr<OutputQueue> unsent;

  bool is_open() const { return fd >= 0; }
};

class ConnectionTable {
 public:
  static constexpr size_t kMaxConnections = size_t{1} << 20;

  static size_t PlaceOf(int32_t id) { return static_cast<size_t>(id) % kMaxConnections; }

  /** Returns nullptr if the table is full. */
  Connection* Add(int fd);
  /** Adds a connection whose id another table has chosen. A table is filled in only one of these two ways. */
  Connection* AddAs(int32_t id, int fd);
  /** Returns nullptr if the id was released. The pointer is valid until the next `Add`. */
  Connection* Find(int32_t id);
  /** Frees the place of a closed connection. */
  void Release(Connection* connection);

  std::vector<Connection>& places() { return places_; }

 private:
  std::vector<Connection> places_;
  std::vector<uint32_t> free_;
  std::vector<uint16_t> generations_;
};

}  // namespace basalt
