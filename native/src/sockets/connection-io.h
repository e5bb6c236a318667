// The calls on open connections. A SocketSet makes them at once. IoThreads passes them to its threads, in order.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>

namespace basalt {

class ConnectionIo {
 public:
  enum class SendResult { kSent, kQueued, kGone };

  struct Outgoing {
    int32_t id;
    const char* bytes;
    size_t length;
  };

  virtual ~ConnectionIo() = default;

  /**
   * Sends the bytes after those that are already queued. Copies the bytes that the kernel does not accept. kGone means
   * that the connection is closed.
   */
  virtual SendResult Send(int32_t id, const char* bytes, size_t length) = 0;
  /** The same for bytes that lie in several places. */
  virtual SendResult SendParts(int32_t id, iovec* parts, size_t count) = 0;
  /** The same for many sends. Several may be for one connection. */
  virtual void SendMany(const Outgoing* sends, size_t count, SendResult* results) = 0;
  /** The bytes that the kernel has not accepted. */
  virtual size_t QueuedBytes(int32_t id) = 0;

  /** Tells that the connection's next `bytes` bytes belong to one value. The next read may then take a larger chunk. */
  virtual void Expect(int32_t id, size_t bytes) = 0;
  /** Stops reading from the connection until `Resume`. */
  virtual void Pause(int32_t id) = 0;
  virtual void Resume(int32_t id) = 0;
  /**
   * Ends our side after the queued output. Drops further input, and reports kGone once the peer has ended its side too.
   */
  virtual void End(int32_t id) = 0;
  /** Frees the id, and closes the connection if it is still open. */
  virtual void Release(int32_t id) = 0;
};

}  // namespace basalt
