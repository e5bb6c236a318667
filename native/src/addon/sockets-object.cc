#include "addon/sockets-object.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "addon/arguments.h"
#include "base/assertion.h"

namespace basalt {
namespace {

int32_t ToId(napi_env env, napi_value value) { return static_cast<int32_t>(ToDouble(env, value)); }

/** Words of one write in the shared array: connection, offset, length. */
constexpr size_t kWriteWords = 3;
/** Words of one result of flush: the connection's id, then one of the values below. */
constexpr size_t kResultWords = 2;
constexpr int32_t kResultQueued = 1;
constexpr int32_t kResultGone = -1;
/** Size of the Buffer that small slabs share. It is small because a retained command retains the whole Buffer. */
constexpr size_t kSharedBytes = 32 * 1024;

int32_t ResultOf(SocketSet::SendResult result) {
  if (result == SocketSet::SendResult::kSent) return 0;
  return result == SocketSet::SendResult::kQueued ? kResultQueued : kResultGone;
}

}  // namespace

Napi::Function SocketsObject::Define(Napi::Env env) {
  return DefineClass(env, "Sockets",
                     {
                         InstanceMethod<&SocketsObject::Listen>("listen"),
                         InstanceMethod<&SocketsObject::Adopt>("adopt"),
                         InstanceMethod<&SocketsObject::HandOver>("handOver"),
                         InstanceMethod<&SocketsObject::StopListening>("stopListening"),
                         InstanceMethod<&SocketsObject::ResumeAccepting>("resumeAccepting"),
                         InstanceMethod<&SocketsObject::Batches>("batches"),
                         InstanceMethod<&SocketsObject::Addresses>("addresses"),
                         InstanceMethod<&SocketsObject::Flush>("flush"),
                         InstanceMethod<&SocketsObject::Send>("send"),
                         InstanceMethod<&SocketsObject::SendParts>("sendParts"),
                         InstanceMethod<&SocketsObject::QueuedBytes>("queuedBytes"),
                         InstanceMethod<&SocketsObject::Expect>("expect"),
                         InstanceMethod<&SocketsObject::Pause>("pause"),
                         InstanceMethod<&SocketsObject::Resume>("resume"),
                         InstanceMethod<&SocketsObject::End>("end"),
                         InstanceMethod<&SocketsObject::Release>("release"),
                         InstanceMethod<&SocketsObject::Close>("close"),
                     });
}

/** new Sockets(events, writes, output, deliver, { batches, readsLarge, threads }) */
SocketsObject::SocketsObject(const Napi::CallbackInfo& info) : Napi::ObjectWrap<SocketsObject>(info) {
  BASALT_ASSERT(info.Length() == 5 && info[0].IsTypedArray() && info[1].IsTypedArray() && info[2].IsTypedArray() &&
                    info[3].IsFunction() && info[4].IsObject(),
                "new sockets get their buffers and callback");
  Napi::Int32Array events = info[0].As<Napi::Int32Array>();
  Napi::Int32Array writes = info[1].As<Napi::Int32Array>();
  Napi::Uint8Array output = info[2].As<Napi::Uint8Array>();
  BASALT_ASSERT(events.ElementLength() * sizeof(int32_t) >= SocketSet::kMaxEvents * sizeof(SocketEvent),
                "the event array has room for a harvest");
  events_reference_ = Napi::Persistent(events);
  writes_reference_ = Napi::Persistent(writes);
  output_reference_ = Napi::Persistent(output);
  deliver_ = Napi::Persistent(info[3].As<Napi::Function>());
  events_ = reinterpret_cast<SocketEvent*>(events.Data());
  writes_ = writes.Data();
  write_words_ = writes.ElementLength();
  output_ = reinterpret_cast<char*>(output.Data());
  output_bytes_ = output.ElementLength();
  const Napi::Object options = info[4].As<Napi::Object>();
  set_ = std::make_unique<SocketSet>(SocketSet::Options{.batches = options.Get("batches").ToBoolean(),
                                                        .reads_large = options.Get("readsLarge").ToBoolean()});
  io_ = set_.get();
  if (const size_t threads = ToU32(info.Env(), options.Get("threads"))) {
    threads_ = std::make_unique<IoThreads>(set_.get(), threads);
    io_ = threads_.get();
  }
}

/** listen(address, port, backlog): returns the port, or −errno. After a failure the object is unusable. */
Napi::Value SocketsObject::Listen(const Info& info) {
  const Napi::Env env = info.Env();
  BASALT_ASSERT(polls_.empty() && !closing_, "sockets listen once");
  int error = set_->Listen(ToByteString(env, info[0]), static_cast<uint16_t>(ToU32(env, info[1])),
                           static_cast<int>(ToU32(env, info[2])));
  if (error == 0) error = Start();
  if (error != 0) BeginClose();
  return Value(env, FromDouble(env, error == 0 ? set_->port() : -error));
}

/** adopt(fd): serves a duplicate of a connected socket. Returns its id, or −1 if the process lacks the resources. */
Napi::Value SocketsObject::Adopt(const Info& info) {
  const Napi::Env env = info.Env();
  BASALT_ASSERT(!closing_, "closed sockets adopt nothing");
  const int fd = Start() == 0 ? fcntl(ToId(env, info[0]), F_DUPFD_CLOEXEC, 0) : -1;
  return Value(env, FromDouble(env, fd < 0 ? -1 : set_->Adopt(fd)));
}

/** handOver(id): passes a new connection to its I/O thread, if there are threads. */
Napi::Value SocketsObject::HandOver(const Info& info) {
  if (threads_) threads_->TakeOver(ToId(info.Env(), info[0]));
  return info.Env().Undefined();
}

int SocketsObject::Start() {
  if (!polls_.empty()) return 0;
  if (set_->epoll_fd() < 0 || (threads_ && !threads_->is_usable())) return EMFILE;
  const Napi::Env env = Env();
  uv_loop_s* loop = nullptr;
  BASALT_ASSERT(napi_get_uv_event_loop(env, &loop) == napi_ok, "an environment has an event loop");
  polls_.push_back(UvPoll::Start(loop, set_->epoll_fd(), [this] { Deliver(set_.get()); }));
  if (threads_) {
    polls_.push_back(UvPoll::Start(loop, threads_->input_fd(), [this] {
      threads_->Collect();
      while (Deliver(threads_.get())) continue;
    }));
  }
  BASALT_ASSERT(polls_.front() != nullptr && polls_.back() != nullptr, "an epoll instance and an eventfd can be watched");
  const Napi::Object resource = Napi::Object::New(env);
  resource_ = Napi::Persistent(resource);
  BASALT_ASSERT(napi_async_init(env, resource, Napi::String::New(env, "basalt sockets"), &async_context_) == napi_ok,
                "an asynchronous context can be created");
  BASALT_ASSERT(napi_add_async_cleanup_hook(env, OnTearDown, this, &tear_down_) == napi_ok,
                "an environment accepts a cleanup hook");
  Ref();
  return 0;
}

/**
 * Runs on the event loop, outside any JavaScript call, and calls `deliver` once for a harvest. An exception of
 * `deliver` becomes an uncaught exception, because a broken invariant must end the process.
 */
template <typename Source>
bool SocketsObject::Deliver(Source* source) {
  if (closing_) return false;
  const napi_env env = Env();
  Napi::HandleScope scope(env);
  arguments_.assign(1, nullptr);
  const size_t count = source->Harvest(events_, this);
  if (count == 0) return false;
  arguments_[0] = FromDouble(env, static_cast<double>(count));
  napi_callback_scope callback_scope = nullptr;
  BASALT_ASSERT(napi_open_callback_scope(env, resource_.Value(), async_context_, &callback_scope) == napi_ok,
                "a callback scope can be opened");
  napi_value undefined = nullptr;
  napi_get_undefined(env, &undefined);
  if (napi_call_function(env, undefined, deliver_.Value(), arguments_.size(), arguments_.data(), nullptr) ==
      napi_pending_exception) {
    napi_value error = nullptr;
    if (napi_get_and_clear_last_exception(env, &error) == napi_ok) napi_fatal_exception(env, error);
  }
  napi_close_callback_scope(env, callback_scope);
  return true;
}

size_t SocketsObject::TakeSlab(const char* bytes, size_t length) {
  napi_value buffer = nullptr;
  if (length > kSharedBytes / 2) {
    BASALT_ASSERT(napi_create_buffer_copy(Env(), length, bytes, nullptr, &buffer) == napi_ok,
                  "a buffer can be created");
    arguments_.push_back(buffer);
    return 0;
  }
  if (shared_bytes_ == nullptr || length > kSharedBytes - shared_used_) {
    void* data = nullptr;
    BASALT_ASSERT(napi_create_buffer(Env(), kSharedBytes, &data, &buffer) == napi_ok, "a buffer can be created");
    shared_ = Napi::Persistent(Napi::Value(Env(), buffer));
    shared_bytes_ = static_cast<char*>(data);
    shared_used_ = 0;
  }
  const size_t at = shared_used_;
  memcpy(shared_bytes_ + at, bytes, length);
  shared_used_ += length;
  arguments_.push_back(shared_.Value());
  return at;
}

Napi::Value SocketsObject::StopListening(const Info& info) {
  if (set_) set_->StopListening();
  return info.Env().Undefined();
}

Napi::Value SocketsObject::ResumeAccepting(const Info& info) {
  if (set_) set_->ResumeAccepting();
  return info.Env().Undefined();
}

/** batches(): returns whether one system call serves many sockets. */
Napi::Value SocketsObject::Batches(const Info& info) {
  return Napi::Boolean::New(info.Env(), set_ && set_->batches());
}

/** addresses(id): returns [remote, local]. */
Napi::Value SocketsObject::Addresses(const Info& info) {
  const Napi::Env env = info.Env();
  std::string remote = "?:0";
  std::string local = remote;
  if (set_) set_->Addresses(ToId(env, info[0]), &remote, &local);
  const Napi::Array both = Napi::Array::New(env, 2);
  both.Set(uint32_t{0}, remote);
  both.Set(uint32_t{1}, local);
  return both;
}

/**
 * flush(count): sends the first `count` entries (id, offset, length) of the shared array. Offsets point into the output
 * buffer. Returns the number of sends that were not completed, and writes (id, 1: queued, −1: gone) for each into the
 * array.
 */
Napi::Value SocketsObject::Flush(const Info& info) {
  const napi_env env = info.Env();
  const size_t count = ToU32(env, info[0]);
  BASALT_ASSERT(count * kWriteWords <= write_words_, "the writes lie in the shared array");
  if (io_ == nullptr) return Value(env, FromDouble(env, 0));
  sends_.resize(count);
  outcomes_.resize(count);
  for (size_t at = 0; at < count; at++) {
    const int32_t* const words = writes_ + at * kWriteWords;
    const size_t offset = static_cast<uint32_t>(words[1]);
    const size_t length = static_cast<uint32_t>(words[2]);
    BASALT_ASSERT(offset <= output_bytes_ && length <= output_bytes_ - offset, "output lies in the buffer");
    sends_[at] = {words[0], output_ + offset, length};
  }
  io_->SendMany(sends_.data(), count, outcomes_.data());
  size_t results = 0;
  for (size_t at = 0; at < count; at++) {
    const int32_t result = ResultOf(outcomes_[at]);
    if (result == 0) continue;
    writes_[results * kResultWords] = sends_[at].id;
    writes_[results * kResultWords + 1] = result;
    results++;
  }
  return Value(env, FromDouble(env, static_cast<double>(results)));
}

/**
 * send(id, bytes, length): returns 0 if everything was sent, 1 if some bytes are queued, −1 if the connection is gone.
 */
Napi::Value SocketsObject::Send(const Info& info) {
  const napi_env env = info.Env();
  const Slice bytes = ToBytes(env, info[1]);
  const size_t length = ToU32(env, info[2]);
  BASALT_ASSERT(length <= bytes.size(), "the bytes to send lie in their buffer");
  const int32_t result = io_ ? ResultOf(io_->Send(ToId(env, info[0]), bytes.data(), length)) : kResultGone;
  return Value(env, FromDouble(env, result));
}

/** sendParts(id, ...parts): the same for several buffers. */
Napi::Value SocketsObject::SendParts(const Info& info) {
  const napi_env env = info.Env();
  if (io_ == nullptr) return Value(env, FromDouble(env, kResultGone));
  std::vector<iovec> parts;
  parts.reserve(info.Length());
  for (size_t at = 1; at < info.Length(); at++) {
    const Slice bytes = ToBytes(env, info[at]);
    parts.push_back({const_cast<char*>(bytes.data()), bytes.size()});
  }
  return Value(env, FromDouble(env, ResultOf(io_->SendParts(ToId(env, info[0]), parts.data(), parts.size()))));
}

Napi::Value SocketsObject::QueuedBytes(const Info& info) {
  const napi_env env = info.Env();
  return Value(env, FromDouble(env, io_ ? static_cast<double>(io_->QueuedBytes(ToId(env, info[0]))) : 0));
}

Napi::Value SocketsObject::Expect(const Info& info) {
  if (io_) io_->Expect(ToId(info.Env(), info[0]), static_cast<size_t>(info[1].ToNumber().Int64Value()));
  return info.Env().Undefined();
}

Napi::Value SocketsObject::Pause(const Info& info) {
  if (io_) io_->Pause(ToId(info.Env(), info[0]));
  return info.Env().Undefined();
}

Napi::Value SocketsObject::Resume(const Info& info) {
  if (io_) io_->Resume(ToId(info.Env(), info[0]));
  return info.Env().Undefined();
}

Napi::Value SocketsObject::End(const Info& info) {
  if (io_) io_->End(ToId(info.Env(), info[0]));
  return info.Env().Undefined();
}

Napi::Value SocketsObject::Release(const Info& info) {
  if (io_) io_->Release(ToId(info.Env(), info[0]));
  return info.Env().Undefined();
}

/** close(): closes everything at once. Nothing is delivered afterwards. */
Napi::Value SocketsObject::Close(const Info& info) {
  BeginClose();
  return info.Env().Undefined();
}

void SocketsObject::BeginClose() {
  if (closing_) return;
  closing_ = true;
  if (polls_.empty()) return CloseSockets();
  // libuv must release the descriptors before they can be closed.
  for (UvPoll* const poll : polls_) {
    poll->Close([this] {
      polls_.pop_back();
      if (!polls_.empty()) return;
      const Napi::Env env = Env();
      Napi::HandleScope scope(env);
      CloseSockets();
      napi_async_destroy(env, async_context_);
      napi_remove_async_cleanup_hook(tear_down_);
      Unref();
    });
  }
}

void SocketsObject::CloseSockets() {
  io_ = nullptr;
  threads_.reset();
  set_.reset();
}

void SocketsObject::OnTearDown(napi_async_cleanup_hook_handle, void* object) {
  static_cast<SocketsObject*>(object)->BeginClose();
}

}  // namespace basalt
