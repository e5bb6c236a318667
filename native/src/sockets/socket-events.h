// The events of one harvest, as JavaScript reads them from a shared array of four words each.
//
// Received chunks lie in slabs. Small chunks share one. Example: connections 3 and 7 sent small commands, connection 9
// sent 10,000 bytes.
//
//   slab 0   | 21 bytes from 3 | 19 bytes from 7 |        slab 1   | 10,000 bytes from 9 |
//
//   events   connection  what  start    end
//                     3     0      0     21
//                     7     0     21     40
//                     9     1      0  10000
//
// Plain data without a lock.
#pragma once

#include <cstddef>
#include <cstdint>

namespace basalt {

/** Values of `what`. Zero and above means a chunk in the slab of that number. */
enum SocketEventKind : int32_t {
  /** A connection was accepted. `start` is its file descriptor. */
  kAccepted = -1,
  /** The connection's queued output was sent. */
  kDrained = -2,
  /** The peer has ended its side and sends no more. */
  kPeerEnded = -3,
  /** The connection is closed. Its id must be released. */
  kGone = -4,
  /** The process has no file descriptors left. Nothing is accepted until `ResumeAccepting`. */
  kAcceptingPaused = -5,
  /** Only from I/O threads: the kernel has not accepted all of a send. kDrained or kGone follows. */
  kBackedUp = -6,
};

struct SocketEvent {
  int32_t connection;
  int32_t what;
  /** A chunk occupies the bytes [start, end) of its slab. */
  int32_t start;
  int32_t end;
};

/** Receives the slabs of a harvest in order, starting with slab 0. */
class SlabSink {
 public:
  virtual ~SlabSink() = default;
  /**
   * `bytes` is valid only during the call. Returns the offset at which the sink stored the slab. The chunks' positions
   * are moved by this offset.
   */
  virtual size_t TakeSlab(const char* bytes, size_t length) = 0;
};

}  // namespace basalt
