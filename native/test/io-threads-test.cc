// Tests IoThreads with clients on threads of their own. `native/test/run --races` runs this file under ThreadSanitizer.
#include "sockets/io-threads.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <thread>

#include "harness/harness.h"
#include "harness/socket-clients.h"

using namespace basalt;
using namespace basalt_test;

namespace {

constexpr size_t kMiB = 1024 * 1024;

class ThreadsUnderTest : private SlabSink {
 public:
  explicit ThreadsUnderTest(bool batches) : home_(batches), threads_(&home_.set(), 3) { CHECK(threads_.is_usable()); }

  IoThreads* operator->() { return &threads_; }

  int32_t Accept(int* client) {
    const int32_t id = home_.Accept(client);
    threads_.TakeOver(id);
    return id;
  }

  /** Waits for a wake-up, and returns all events. There may be none. */
  std::vector<Told> Harvest() {
    pollfd watched = {threads_.input_fd(), POLLIN, 0};
    CHECK(poll(&watched, 1, 30000) == 1);
    threads_.Collect();
    std::vector<Told> told;
    SocketEvent events[SocketSet::kMaxEvents];
    for (size_t count; (count = threads_.Harvest(events, this)) > 0; slabs_.clear()) {
      for (size_t at = 0; at < count; at++) {
        const auto [id, what, start, end] = events[at];
        told.push_back({id, what, start, what < 0 ? "" : slabs_.at(what).substr(start, end - start)});
      }
    }
    return told;
  }

  void Until(int32_t what) {
    for (;;) {
      for (const Told& told : Harvest()) {
        if (told.what == what) return;
      }
    }
  }

 private:
  size_t TakeSlab(const char* bytes, size_t length) override {
    slabs_.emplace_back(1, '?').append(bytes, length);
    return 1;
  }

  SocketsUnderTest home_;
  IoThreads threads_;
  std::vector<std::string> slabs_;
};

void CheckEchoes(int client, uint64_t seed) {
  std::mt19937_64 random(seed);
  for (int round = 0; round < 100; round++) {
    const std::string bytes = RandomBytes(&random, round % 25 == 0 ? 300000 : 100);
    SendAll(client, bytes);
    CHECK(ReceiveAll(client, bytes.size()) == bytes);
  }
  SendAll(client, "unanswered");
  if (seed % 2 == 0) return Reset(client);
  CHECK(shutdown(client, SHUT_WR) == 0 && ReceiveAll(client, 100) == "unanswered");
  close(client);
}

}  // namespace

SOCKETS_TEST(IoThreadsKeepTheOrderWhileClientsComeAndGo) {
  ThreadsUnderTest threads(batches);
  std::mt19937_64 random(Seed("clients"));
  std::vector<std::jthread> clients;
  std::map<int32_t, int> open;
  while (clients.size() < 24 || !open.empty()) {
    while (clients.size() < 24 && open.size() < 8) {
      int client = -1;
      const int32_t id = threads.Accept(&client);
      clients.emplace_back(CheckEchoes, open[id] = client, random());
    }
    for (const auto& [id, what, start, bytes] : threads.Harvest()) {
      if (!open.contains(id)) continue;
      if (what == kPeerEnded) threads->End(id);
      if (what == kGone && open.erase(id) == 1) threads->Release(id);
      if (what < 0) continue;
      threads->Pause(id);
      const size_t half = bytes.size() / 2;
      threads->Send(id, bytes.data(), half);
      const IoThreads::Outgoing rest = {id, bytes.data() + half, bytes.size() - half};
      SendResult result;
      threads->SendMany(&rest, 1, &result);
      threads->Expect(id, random() % kMiB);
      threads->Resume(id);
    }
  }
}

SOCKETS_TEST(IoThreadsTellOfASlowReaderWithinTheTurn) {
  ThreadsUnderTest threads(batches);
  int client = -1;
  const int32_t id = threads.Accept(&client);
  const std::string much(kMiB, 'x');
  size_t sent = 0;
  do {
    CHECK((sent += kMiB) < 64 * kMiB);
  } while (threads->Send(id, much.data(), much.size()) == SendResult::kSent);
  threads.Until(kBackedUp);
  threads->End(id);
  CHECK(ReceiveAll(client, sent + 1).size() == sent);
  close(client);
  threads.Until(kGone);
  CHECK(threads->QueuedBytes(id) == 0);
}

SOCKETS_TEST(IoThreadsReadOnlyALittleAhead) {
  ThreadsUnderTest threads(batches);
  int client = -1;
  threads.Accept(&client);
  const std::jthread sender(SendAll, client, std::string(4 * kMiB, 'x'));
  for (size_t total = 0; total < 4 * kMiB; usleep(2000)) {
    const size_t before = total;
    for (const Told& told : threads.Harvest()) total += told.bytes.size();
    CHECK(total - before < SocketSet::kHarvestBytes + SocketSet::kChunkBytes);
  }
}

SOCKETS_TEST(IoThreadsSendTheirLastOrdersBeforeTheyEnd) {
  int client = -1;
  {
    ThreadsUnderTest threads(batches);
    threads->Send(threads.Accept(&client), "last", 4);
  }
  CHECK(ReceiveAll(client, 5) == "last");
}
