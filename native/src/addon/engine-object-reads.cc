// Reads of an EngineObject. Synchronous reads answer through the shared result buffer. Loads run on loader threads and
// answer through LoadResults.
#include <cstring>

#include "addon/arguments.h"
#include "addon/engine-object.h"
#include "base/assertion.h"
#include "formats/row-format.h"

namespace basalt {
namespace {

/** A synchronous read returns this if the row is not in memory. The caller must then use a load. */
constexpr double kNotInMemoryAnswer = -2;
/** Stands for the length of a value that does not exist. */
constexpr double kAbsentAnswer = -1;

Tier TierOf(napi_env env, napi_value value) { return ToU32(env, value) == 0 ? Tier::kMemory : Tier::kAnywhere; }

}  // namespace

Slice EngineObject::Scratch(size_t offset, size_t length) const {
  BASALT_ASSERT(offset + length <= scratch_bytes_, "keys lie within the scratch buffer");
  return Slice(scratch_ + offset, length);
}

/**
 * Packs the page into the result buffer and returns its length. A page that does not fit is returned as a Buffer of its
 * own.
 */
Napi::Value EngineObject::FromPage(const Page& page) {
  const size_t length = page.packed_bytes();
  if (length <= result_bytes_) {
    page.PackTo(result_);
    return Value(Env(), FromDouble(Env(), static_cast<double>(length)));
  }
  void* data = nullptr;
  napi_value buffer = nullptr;
  BASALT_ASSERT(napi_create_buffer(Env(), length, &data, &buffer) == napi_ok, "a buffer can be created");
  page.PackTo(static_cast<char*>(data));
  return Value(Env(), buffer);
}

/**
 * getter(): returns a function get(group, key, tier) → the value as a string of bytes, null, or −2.
 *
 * Every read command makes this call, so it bypasses the object wrapper. It reads the key and creates the value in one
 * crossing. The function keeps this object alive.
 */
Napi::Value EngineObject::Getter(const Info& info) { return PlainFunction(info, "get", CallGet); }

Napi::Value EngineObject::PlainFunction(const Info& info, const char* name, napi_callback callback) {
  napi_value made = nullptr;
  const napi_status status = napi_create_function(info.Env(), name, NAPI_AUTO_LENGTH, callback, this, &made);
  BASALT_ASSERT(status == napi_ok, "a function can be created");
  napi_set_named_property(info.Env(), made, "engine", info.This());
  return Value(info.Env(), made);
}

napi_value EngineObject::CallGet(napi_env env, napi_callback_info info) {
  size_t count = 3;
  napi_value arguments[3];
  void* object = nullptr;
  napi_get_cb_info(env, info, &count, arguments, nullptr, &object);
  return static_cast<EngineObject*>(object)->Get(env, arguments);
}

napi_value EngineObject::Get(napi_env env, const napi_value* arguments) {
  uint32_t group = 0, tier = 0;
  size_t key_bytes = 0;
  napi_get_value_uint32(env, arguments[0], &group);
  napi_get_value_uint32(env, arguments[2], &tier);
  const size_t room = scratch_bytes_ - kGroupBytes;
  const napi_status read =
      napi_get_value_string_latin1(env, arguments[1], scratch_ + kGroupBytes, room, &key_bytes);
  BASALT_ASSERT(read == napi_ok && key_bytes > 0 && key_bytes + 1 < room, "a key is a string that fits its buffer");
  PutU32(scratch_, group);
  napi_value answer = nullptr;
  rocksdb::PinnableSlice value;
  switch (engine_->reader().Get(Slice(scratch_, kGroupBytes + key_bytes),
                                tier == 0 ? Tier::kMemory : Tier::kAnywhere, &value)) {
    case ReadResult::kFound:
      napi_create_string_latin1(env, value.data(), value.size(), &answer);
      return answer;
    case ReadResult::kAbsent:
      napi_get_null(env, &answer);
      return answer;
    case ReadResult::kNotInMemory:
      return FromDouble(env, kNotInMemoryAnswer);
    case ReadResult::kFailed:
      break;
  }
  return Throw(env, engine_->events().failure());
}

/**
 * getterBehind(): returns a function getBehind(group, buffer, keyStart, keyEnd, tier) → the length of the value, −1 for
 * none, or −2. The group is written before the key, and the value behind it if the buffer has room. No string is made.
 */
Napi::Value EngineObject::GetterBehind(const Info& info) { return PlainFunction(info, "getBehind", CallGetBehind); }

napi_value EngineObject::CallGetBehind(napi_env env, napi_callback_info info) {
  size_t count = 5;
  napi_value arguments[5];
  void* object = nullptr;
  napi_get_cb_info(env, info, &count, arguments, nullptr, &object);
  return static_cast<EngineObject*>(object)->GetBehind(env, arguments);
}

napi_value EngineObject::GetBehind(napi_env env, const napi_value* arguments) {
  void* data = nullptr;
  size_t length = 0;
  napi_get_typedarray_info(env, arguments[1], nullptr, &length, &data, nullptr, nullptr);
  const size_t key_start = ToU32(env, arguments[2]), key_end = ToU32(env, arguments[3]);
  BASALT_ASSERT(key_start >= kGroupBytes && key_start < key_end && key_end <= length, "a key lies within its buffer");
  char* const row_key = static_cast<char*>(data) + key_start - kGroupBytes;
  PutU32(row_key, ToU32(env, arguments[0]));
  size_t value_bytes = 0;
  switch (engine_->reader().GetInto(Slice(row_key, kGroupBytes + key_end - key_start), TierOf(env, arguments[4]),
                                    {static_cast<char*>(data) + key_end, length - key_end}, &value_bytes)) {
    case ReadResult::kFound:
      return FromDouble(env, static_cast<double>(value_bytes));
    case ReadResult::kAbsent:
      return FromDouble(env, kAbsentAnswer);
    case ReadResult::kNotInMemory:
      return FromDouble(env, kNotInMemoryAnswer);
    case ReadResult::kFailed:
      break;
  }
  return Throw(env, engine_->events().failure());
}

/** The pinned snapshot with this id. Empty for 0. */
SnapshotHandle EngineObject::SnapshotOf(napi_env env, napi_value id) {
  const uint64_t snapshot = ToU64(env, id);
  SnapshotHandle handle = engine_->snapshots().Find(snapshot);
  BASALT_ASSERT(snapshot == 0 || handle, "a read names a pinned snapshot");
  return handle;
}

/**
 * Reads the arguments from `first` on: group, lowerBytes, upperBytes, maxRows, maxBytes, flags (1: reverse, 2: bulk),
 * valuePrefixBytes (−1: all), snapshot (0: none).
 */
ScanRequest EngineObject::ScanRequestOf(const Info& info, size_t first) {
  const napi_env env = info.Env();
  ScanRequest request;
  request.group = ToU32(env, info[first]);
  const size_t lower_bytes = ToU32(env, info[first + 1]);
  request.lower = Scratch(0, lower_bytes).ToString();
  request.upper = Scratch(lower_bytes, ToU32(env, info[first + 2])).ToString();
  request.max_rows = ToU64(env, info[first + 3]);
  request.max_bytes = ToU64(env, info[first + 4]);
  const uint32_t flags = ToU32(env, info[first + 5]);
  request.reverse = (flags & 1U) != 0;
  request.is_bulk = (flags & 2U) != 0;
  const double prefix = ToDouble(env, info[first + 6]);
  if (prefix >= 0) request.value_prefix_bytes = static_cast<uint64_t>(prefix);
  request.snapshot = SnapshotOf(env, info[first + 7]);
  return request;
}

/** scan(tier, …ScanRequest) */
Napi::Value EngineObject::Scan(const Info& info) {
  const napi_env env = info.Env();
  Page page;
  switch (engine_->reader().Scan(ScanRequestOf(info, 1), TierOf(env, info[0]), &page)) {
    case ReadResult::kNotInMemory:
      return Value(env, FromDouble(env, kNotInMemoryAnswer));
    case ReadResult::kFailed:
      return Value(env, Throw(env, engine_->events().failure()));
    default:
      return FromPage(page);
  }
}

Napi::Value EngineObject::PinSnapshot(const Info& info) {
  return Value(info.Env(), FromDouble(info.Env(), static_cast<double>(engine_->snapshots().Pin())));
}

Napi::Value EngineObject::ReleaseSnapshot(const Info& info) {
  const bool released = engine_->snapshots().Release(ToU64(info.Env(), info[0]));
  BASALT_ASSERT(released, "a snapshot is released once");
  return info.Env().Undefined();
}

/** loadMany(load, group, keys, count, snapshot, firstTier, maxValueBytes) */
Napi::Value EngineObject::LoadMany(const Info& info) {
  const napi_env env = info.Env();
  const uint64_t load = ToU64(env, info[0]);
  const uint32_t group = ToU32(env, info[1]);
  const size_t count = ToU32(env, info[3]);
  const SnapshotHandle snapshot = SnapshotOf(env, info[4]);
  const std::vector<Slice> keys = UnpackKeys(ToBytes(env, info[2]), count);
  engine_->LoadRows(group, keys, snapshot, TierOf(env, info[5]), ToU32(env, info[6]), [this, load](const Page& page) {
    load_results_.Put(load, PackPage(page));
    engine_->events().Loaded(load);
  });
  return info.Env().Undefined();
}

/** loadScan(load, …ScanRequest) */
Napi::Value EngineObject::LoadScan(const Info& info) {
  const uint64_t load = ToU64(info.Env(), info[0]);
  engine_->SubmitLoad([this, load, request = ScanRequestOf(info, 1)] {
    Page page;
    if (engine_->reader().Scan(request, Tier::kAnywhere, &page) == ReadResult::kFailed) return;
    load_results_.Put(load, PackPage(page));
    engine_->events().Loaded(load);
  });
  return info.Env().Undefined();
}

/** cancelCount(load): a result that already exists must still be taken. */
Napi::Value EngineObject::CancelCount(const Info& info) {
  engine_->CancelWalk(ToU64(info.Env(), info[0]));
  return info.Env().Undefined();
}

/** sampleSlots(load, group, database, fromSlot, toSlot, maxRows, snapshot) */
Napi::Value EngineObject::SampleSlots(const Info& info) {
  const napi_env env = info.Env();
  const uint64_t load = ToU64(env, info[0]);
  SlotSampleRequest request;
  request.group = ToU32(env, info[1]);
  request.database = ToU32(env, info[2]);
  SlotSamples samples;
  samples.next_slot = ToU32(env, info[3]);
  request.to_slot = ToU32(env, info[4]);
  request.max_rows = ToU32(env, info[5]);
  request.snapshot = SnapshotOf(env, info[6]);
  engine_->SubmitWalk(load, [this, load, request, samples](const std::atomic<bool>& stop) mutable {
    if (!request.snapshot) request.snapshot = engine_->snapshots().Take();
    const Outcome outcome = basalt::SampleSlots(engine_->instances(), request, stop, &samples);
    if (!outcome.ok()) {
      engine_->events().Fail(outcome);
      return false;
    }
    if (!samples.done) return true;
    load_results_.Put(load, PackSlotSamples(samples));
    engine_->events().Loaded(load);
    return false;
  });
  return info.Env().Undefined();
}

/** findGarbage(load, group, fromBytes, maxRows, databases: Uint32Array) */
Napi::Value EngineObject::FindGarbage(const Info& info) {
  const napi_env env = info.Env();
  const uint64_t load = ToU64(env, info[0]);
  GarbageRequest request;
  request.group = ToU32(env, info[1]);
  request.from = Scratch(0, ToU32(env, info[2])).ToString();
  request.max_rows = ToU64(env, info[3]);
  Napi::Uint32Array databases = info[4].As<Napi::Uint32Array>();
  request.databases.assign(databases.Data(), databases.Data() + databases.ElementLength());
  engine_->SubmitLoad([this, load, request]() mutable {
    request.snapshot = engine_->snapshots().Take();
    Garbage garbage;
    const Outcome outcome = basalt::FindGarbage(engine_->instances(), request, &garbage);
    if (!outcome.ok()) return engine_->events().Fail(outcome);
    load_results_.Put(load, PackGarbage(garbage));
    engine_->events().Loaded(load);
  });
  return info.Env().Undefined();
}

/** takeLoad(load, mayShare): the packed result as a Buffer, or its length in the result buffer. */
Napi::Value EngineObject::TakeLoad(const Info& info) {
  const std::string packed = load_results_.Take(ToU64(info.Env(), info[0]));
  if (!info[1].As<Napi::Boolean>().Value() || packed.size() > result_bytes_) {
    return Value(info.Env(), FromBytes(info.Env(), packed.data(), packed.size()));
  }
  std::memcpy(result_, packed.data(), packed.size());
  return Value(info.Env(), FromDouble(info.Env(), static_cast<double>(packed.size())));
}

}  // namespace basalt
