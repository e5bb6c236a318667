#include "sockets/connection-table.h"

#include "base/assertion.h"

namespace basalt {
namespace {

constexpr uint32_t kPlaceBits = 20;
constexpr uint32_t kGenerationMask = (1u << 11) - 1;

}  // namespace

Connection* ConnectionTable::Add(int fd) {
  uint32_t place = 0;
  if (!free_.empty()) {
    place = free_.back();
    free_.pop_back();
  } else if (places_.size() < kMaxConnections) {
    place = static_cast<uint32_t>(places_.size());
    generations_.push_back(0);
  } else {
    return nullptr;
  }
  return AddAs(static_cast<int32_t>(uint32_t{generations_[place]} << kPlaceBits | place), fd);
}

Connection* ConnectionTable::AddAs(int32_t id, int fd) {
  if (PlaceOf(id) >= places_.size()) places_.resize(PlaceOf(id) + 1);
  Connection& connection = places_[PlaceOf(id)];
  BASALT_ASSERT(connection.id < 0, "a place has one connection");
  connection.fd = fd;
  connection.id = id;
  return &connection;
}

Connection* ConnectionTable::Find(int32_t id) {
  const size_t place = PlaceOf(id);
  if (id < 0 || place >= places_.size() || places_[place].id != id) return nullptr;
  return &places_[place];
}

void ConnectionTable::Release(Connection* connection) {
  BASALT_ASSERT(connection->id >= 0 && !connection->is_open(), "only a closed connection is released, and only once");
  const uint32_t place = static_cast<uint32_t>(PlaceOf(connection->id));
  *connection = Connection();
  // Only the table that chooses the ids keeps generations.
  if (generations_.empty()) return;
  generations_[place] = static_cast<uint16_t>((generations_[place] + 1u) & kGenerationMask);
  free_.push_back(place);
}

}  // namespace basalt
