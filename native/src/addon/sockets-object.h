// The JavaScript class `Sockets`: one SocketSet, watched by Node's event loop. With I/O threads, that set only accepts.
//
// - Input: each harvest is one call of `deliver`. Received bytes arrive in Buffers that are never overwritten, events
//   in a shared array.
// - Output: the replies of a turn are one call of `flush`. A shared buffer holds the bytes, a shared array says which
//   connection gets which part.
//
// All calls run on the environment's own thread. The object keeps itself and the process alive until `close`. If the
// environment is torn down first, the sockets are closed.
#pragma once

#include <napi.h>

#include <memory>
#include <vector>

#include "addon/uv-poll.h"
#include "sockets/io-threads.h"
#include "sockets/socket-set.h"

namespace basalt {

class SocketsObject : public Napi::ObjectWrap<SocketsObject>, private SlabSink {
 public:
  static Napi::Function Define(Napi::Env env);

  explicit SocketsObject(const Napi::CallbackInfo& info);

 private:
  using Value = Napi::Value;
  using Info = Napi::CallbackInfo;

  Value Listen(const Info& info);
  Value Adopt(const Info& info);
  Value HandOver(const Info& info);
  Value StopListening(const Info& info);
  Value ResumeAccepting(const Info& info);
  Value Batches(const Info& info);
  Value Addresses(const Info& info);
  Value Flush(const Info& info);
  Value Send(const Info& info);
  Value SendParts(const Info& info);
  Value QueuedBytes(const Info& info);
  Value Expect(const Info& info);
  Value Pause(const Info& info);
  Value Resume(const Info& info);
  Value End(const Info& info);
  Value Release(const Info& info);
  Value Close(const Info& info);

  size_t TakeSlab(const char* bytes, size_t length) override;
  /** Lets the event loop watch the sockets, unless it does already. Returns 0 or an errno. */
  int Start();
  /** Delivers one harvest of `source`. Returns false if it was empty. */
  template <typename Source>
  bool Deliver(Source* source);
  void CloseSockets();
  void BeginClose();
  static void OnTearDown(napi_async_cleanup_hook_handle handle, void* object);

  std::unique_ptr<SocketSet> set_;
  std::unique_ptr<IoThreads> threads_;
  /** One of the two above. nullptr when they are closed. */
  ConnectionIo* io_ = nullptr;
  std::vector<ConnectionIo::Outgoing> sends_;
  std::vector<ConnectionIo::SendResult> outcomes_;
  std::vector<UvPoll*> polls_;
  bool closing_ = false;
  napi_async_context async_context_ = nullptr;
  napi_async_cleanup_hook_handle tear_down_ = nullptr;
  /** The arguments of `deliver`: the number of events, then the slabs. Used only during a harvest. */
  std::vector<napi_value> arguments_;
  /** The Buffer that small slabs share, one after another until it is full, and how much of it is used. */
  Napi::Reference<Napi::Value> shared_;
  char* shared_bytes_ = nullptr;
  size_t shared_used_ = 0;

  Napi::Reference<Napi::Int32Array> events_reference_;
  Napi::Reference<Napi::Int32Array> writes_reference_;
  Napi::Reference<Napi::Uint8Array> output_reference_;
  Napi::FunctionReference deliver_;
  Napi::ObjectReference resource_;
  SocketEvent* events_ = nullptr;
  int32_t* writes_ = nullptr;
  size_t write_words_ = 0;
  char* output_ = nullptr;
  size_t output_bytes_ = 0;
};

}  // namespace basalt
