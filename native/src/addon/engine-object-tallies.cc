// The tallies and the expiry index of an EngineObject. src/storage/engine/native/native-packing.ts reads the answers.
#include "addon/arguments.h"
#include "addon/engine-object.h"
#include "tallies/tally-reads.h"

namespace basalt {
namespace {

/** A page of expiring keys ends with the key at which they reach this size. */
constexpr size_t kExpiringPageBytes = size_t{1} << 20;

std::string PackDoubles(std::initializer_list<uint64_t> numbers) {
  std::string packed;
  for (const uint64_t number : numbers) {
    const double value = static_cast<double>(number);
    packed.append(reinterpret_cast<const char*>(&value), sizeof(value));
  }
  return packed;
}

std::string PackCount(const Tally& tally) { return PackDoubles({tally.rows, tally.expiring[kKeyExpiry], tally.bytes}); }

}  // namespace

/** readTallies(group, space): for each tally its count, its id and its two first times. */
Napi::Value EngineObject::ReadTallies(const Info& info) {
  const napi_env env = info.Env();
  std::string packed;
  for (const auto& [id, tally] : engine_->tallies().Read(ToU32(env, info[0]), static_cast<uint8_t>(ToU32(env, info[1])))) {
    packed += PackCount(tally) + PackDoubles({id & UINT32_MAX, tally.first_ms[kKeyExpiry], tally.first_ms[kFieldExpiry]});
  }
  return Value(env, FromBytes(env, packed.data(), packed.size()));
}

/** countRows(load, group, space, id, hiddenSlots: Uint32Array, nowMs, snapshot) */
Napi::Value EngineObject::CountRows(const Info& info) {
  const napi_env env = info.Env();
  const uint64_t load = ToU64(env, info[0]);
  CountRequest request;
  request.group = ToU32(env, info[1]);
  request.id = TallyIdOf(static_cast<uint8_t>(ToU32(env, info[2])), ToU32(env, info[3]));
  Napi::Uint32Array hidden = info[4].As<Napi::Uint32Array>();
  request.hidden_slots.assign(hidden.Data(), hidden.Data() + hidden.ElementLength());
  request.now_ms = ToU64(env, info[5]);
  request.snapshot = SnapshotOf(env, info[6]);
  if (!request.snapshot) request.snapshot = engine_->snapshots().Take();
  auto walk = [this, load, count = RowCount(&engine_->instances(), request)](const std::atomic<bool>& stop) mutable {
    const Status status = count.Continue(stop);
    if (!status.ok()) {
      engine_->reader().Failed(status);
      return false;
    }
    if (count.done()) Answer(load, PackCount(count.result()));
    return !count.done();
  };
  if (request.hidden_slots.empty()) {
    // Nearly every such count ends in its first part. It must not wait for its turn among exports.
    engine_->SubmitLoad([this, load, walk]() mutable {
      if (walk(std::atomic<bool>(false))) engine_->SubmitWalk(load, walk);
    });
  } else {
    engine_->SubmitWalk(load, walk);
  }
  return info.Env().Undefined();
}

/** findExpiring(load, group, space, id, kind, afterMs, afterKeyBytes, untilMs, maxRows): a page of keys, with times u64 as values. */
Napi::Value EngineObject::FindExpiring(const Info& info) {
  const napi_env env = info.Env();
  const uint64_t load = ToU64(env, info[0]);
  ExpiringRequest request;
  request.group = ToU32(env, info[1]);
  request.id = TallyIdOf(static_cast<uint8_t>(ToU32(env, info[2])), ToU32(env, info[3]));
  request.kind = ToU32(env, info[4]) == 0 ? kKeyExpiry : kFieldExpiry;
  request.after_ms = ToU64(env, info[5]);
  request.after_key = Scratch(0, ToU32(env, info[6])).ToString();
  request.until_ms = ToU64(env, info[7]);
  engine_->SubmitLoad([this, load, request, max_rows = ToU64(env, info[8])] {
    Page page;
    size_t key_bytes = 0;
    const Status status = basalt::FindExpiring(engine_->instances(), request, [&](uint64_t ms, Slice key) {
      if (page.rows() == max_rows || key_bytes >= kExpiringPageBytes) {
        page.set_done(false);
        return false;
      }
      char time[8];
      PutU64(time, ms);
      page.AddRow(key, Slice(time, sizeof(time)));
      key_bytes += key.size();
      return true;
    });
    if (status.ok()) return Answer(load, PackPage(page));
    engine_->reader().Failed(status);
  });
  return info.Env().Undefined();
}

}  // namespace basalt
