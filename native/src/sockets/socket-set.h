// Sockets behind one epoll instance. The set accepts, receives and sends, and queues output that
// the kernel does not accept. It never waits.
//
//   Harvest    epoll reports 3, 7, 9     ring: | recv 3 | recv 7 | recv 9 |     one system call
//   JavaScript runs the commands
//   SendMany   replies for 3, 7, 9       ring: | send 3 | send 7 | send 9 |     one system call
//
// - The calls of a harvest, or of SendMany, go through a SystemCallRing if the kernel has one, otherwise one by one.
// - A harvest reads at most once from each connection and ends after about `kHarvestBytes`. The next harvest starts
//   with the connections that it did not reach.
// - Connections that recently sent large chunks are read one by one, with more room.
// - An idle connection holds no buffer. Input is received into buffers of the set and leaves it as slabs
//   (socket-events.h).
//
// The set has no thread and no lock. Its owner watches `epoll_fd`, which is readable while there is something to
// harvest, and makes all calls from one thread.
#pragma once

#include <sys/epoll.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sockets/connection-io.h"
#include "sockets/connection-table.h"
#include "sockets/listening-socket.h"
#include "sockets/queue-gauges.h"
#include "sockets/socket-address.h"
#include "sockets/socket-events.h"
#include "sockets/system-call-ring.h"

namespace basalt {

class SocketSet final : public ConnectionIo {
 public:
  /** The largest chunk. */
  static constexpr size_t kChunkBytes = 64 * 1024;
  /**
   * The largest chunk of a value that was announced with `Expect`. A connection gives one chunk per turn of the event
   * loop, and a busy server's turn takes 20 ms. Chunks of 64 KiB would limit the client to 3 MB/s.
   */
  static constexpr size_t kValueChunkBytes = 1024 * 1024;
  /** Chunks up to this size share a slab. */
  static constexpr size_t kSmallChunkBytes = 4 * 1024;
  /** A shared slab that reaches this size is complete. */
  static constexpr size_t kSlabBytes = 16 * 1024;
  /** A harvest ends once it has received and sent this much. */
  static constexpr size_t kHarvestBytes = 128 * 1024;
  static constexpr size_t kMaxReady = 256;
  static constexpr size_t kMaxAccepts = 64;
  /**
   * The most events of one harvest: two for each ready connection, which can be both readable and writable, and one for
   * each accepted connection.
   */
  static constexpr size_t kMaxEvents = 2 * kMaxReady + kMaxAccepts;

  struct Options {
    /** One system call serves many sockets, if the kernel supports it. */
    bool batches = true;
    /** For a few busy connections: every read has room for `kValueChunkBytes`, and a harvest for several of them. */
    bool reads_large = false;
    /** Tells other threads how much output is queued. */
    QueueGauges* gauges = nullptr;
  };

  SocketSet() : SocketSet(Options()) {}
  explicit SocketSet(Options options);
  ~SocketSet() override;
  SocketSet(const SocketSet&) = delete;
  SocketSet& operator=(const SocketSet&) = delete;

  const Options& options() const { return options_; }
  size_t harvest_bytes() const { return options_.reads_large ? 4 * kValueChunkBytes : kHarvestBytes; }
  int epoll_fd() const { return epoll_fd_; }

  /** Returns 0 or an errno. */
  int Listen(const std::string& host, uint16_t port, int backlog);
  uint16_t port() const { return listener_.port(); }
  /** Open connections stay open. */
  void StopListening();
  void ResumeAccepting();

  /** Takes a connected, non-blocking socket. Returns its id, or closes it and returns −1. */
  int32_t Adopt(int fd);
  /** Gives up the socket of a connection that was not used yet, and returns it. The id stays taken until `Release`. */
  int Detach(int32_t id);
  /** Takes a socket that another set has detached. Closes it and returns false if it cannot be watched. */
  bool Attach(int32_t id, int fd);

  /** Writes the events to `events`, which must have room for kMaxEvents, and returns their number. */
  size_t Harvest(SocketEvent* events, SlabSink* slabs);

  /** Whether one system call serves many sockets. */
  bool batches() const { return ring_ != nullptr; }

  SendResult Send(int32_t id, const char* bytes, size_t length) override;
  SendResult SendParts(int32_t id, iovec* parts, size_t count) override;
  void SendMany(const Outgoing* sends, size_t count, SendResult* results) override;
  size_t QueuedBytes(int32_t id) override;
  void Expect(int32_t id, size_t bytes) override;
  void Pause(int32_t id) override;
  void Resume(int32_t id) override;
  void End(int32_t id) override;
  void Release(int32_t id) override;

  /** The addresses of both ends as text. Returns false if the connection is closed. */
  bool Addresses(int32_t id, std::string* remote, std::string* local);

 private:
  class Harvester;

  Connection* Open(int32_t id);
  /** Runs the sends that are in the ring. `places` maps them to their positions in `sends` and `results`. */
  void RunSends(const Outgoing* sends, const size_t* places, SendResult* results);
  /** Starts to watch a new connection. Releases it and returns false if epoll refuses. */
  bool Watch(Connection* connection);
  void NoteQueue(const Connection* connection);
  void Arm(Connection* connection);
  void Close(Connection* connection);
  void ShutDown(Connection* connection);

  const Options options_;
  int epoll_fd_ = -1;
  ListeningSocket listener_;
  ConnectionTable connections_;
  std::unique_ptr<SystemCallRing> ring_;
  uint32_t batch_ = 0;
  /** The slab that is being filled, with room for one more chunk. */
  std::vector<char> buffer_;
  /** Room for one small chunk of each connection that a single system call reads from. */
  std::vector<char> small_chunks_;
  /** The latest answer of epoll. The entries [next_, ready_count_) are still to be served. */
  std::vector<epoll_event> ready_;
  size_t ready_count_ = 0;
  size_t next_ = 0;
};

}  // namespace basalt
