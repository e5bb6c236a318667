// Group snapshots and the removal of groups. Every answer is the result of a load. Its first byte is 0 if the call
// succeeded, followed by the answer; otherwise it is 1, followed by the error's code, a line break and its message.
#include "addon/arguments.h"
#include "addon/engine-object.h"
#include "base/assertion.h"

namespace basalt {
namespace {

std::string Success(const std::string& answer = std::string()) { return std::string(1, '\0') + answer; }

std::string Pack(const Outcome& outcome, const std::string& answer = std::string()) {
  return outcome.ok() ? Success(answer) : "\x01" + outcome.code() + "\n" + outcome.message();
}

}  // namespace

void EngineObject::Answer(uint64_t load, std::string packed) {
  load_results_.Put(load, std::move(packed));
  engine_->events().Loaded(load);
}

/** exportSnapshot(load, group, maxBytesPerSecond): returns the applied record. The load answers the description. */
Napi::Value EngineObject::ExportSnapshot(const Info& info) {
  const napi_env env = info.Env();
  const uint64_t load = ToU64(env, info[0]);
  std::unique_ptr<SnapshotExport> begun;
  const Outcome outcome = engine_->BeginExport(ToU32(env, info[1]), ToU64(env, info[2]), &begun);
  if (!outcome.ok()) {
    Answer(load, Pack(outcome));
    return FromApplied(info.Env(), AppliedRecord());
  }
  const AppliedRecord applied = begun->description().applied;
  const std::shared_ptr<SnapshotExport> running(std::move(begun));
  engine_->SubmitWalk(load, [this, load, running](const std::atomic<bool>& stop) {
    if (running->Continue(stop)) return true;
    const SnapshotDescription& description = running->description();
    if (!running->outcome().ok()) engine_->exported_snapshots().Release(description.id);
    Answer(load, Pack(running->outcome(), EncodeSnapshotDescription(description)));
    return false;
  });
  return FromApplied(info.Env(), applied);
}

/** readSnapshotChunk(load, id, file, offset, maxBytes) */
Napi::Value EngineObject::ReadSnapshotChunk(const Info& info) {
  const napi_env env = info.Env();
  const uint64_t load = ToU64(env, info[0]), id = ToU64(env, info[1]), offset = ToU64(env, info[3]);
  const uint32_t file = ToU32(env, info[2]), max_bytes = ToU32(env, info[4]);
  engine_->SubmitLoad([this, load, id, file, offset, max_bytes] {
    std::string bytes;
    const Outcome outcome = engine_->exported_snapshots().Read(id, file, offset, max_bytes, &bytes);
    Answer(load, Pack(outcome, bytes));
  });
  return info.Env().Undefined();
}

/** releaseSnapshotExport(id) */
Napi::Value EngineObject::ReleaseSnapshotExport(const Info& info) {
  engine_->SubmitLoad([this, id = ToU64(info.Env(), info[0])] { engine_->exported_snapshots().Release(id); });
  return info.Env().Undefined();
}

/** receiveSnapshot(load, description): the load answers the length of each file (u64). */
Napi::Value EngineObject::ReceiveSnapshot(const Info& info) {
  const uint64_t load = ToU64(info.Env(), info[0]);
  SnapshotDescription description;
  BASALT_ASSERT(DecodeSnapshotDescription(ToBytes(info.Env(), info[1]), &description), "a description is valid");
  engine_->SubmitLoad([this, load, description] {
    std::vector<uint64_t> lengths;
    const Outcome outcome = engine_->received_snapshots().Begin(description, &lengths);
    std::string answer;
    for (const uint64_t length : lengths) AppendU64(&answer, length);
    Answer(load, Pack(outcome, answer));
  });
  return info.Env().Undefined();
}

/** writeSnapshotChunk(load, id, file, offset, bytes) */
Napi::Value EngineObject::WriteSnapshotChunk(const Info& info) {
  const napi_env env = info.Env();
  const uint64_t load = ToU64(env, info[0]), id = ToU64(env, info[1]), offset = ToU64(env, info[3]);
  const uint32_t file = ToU32(env, info[2]);
  engine_->SubmitLoad([this, load, id, file, offset, bytes = ToBytes(env, info[4]).ToString()] {
    Answer(load, Pack(engine_->received_snapshots().Append(id, file, offset, bytes)));
  });
  return info.Env().Undefined();
}

/** verifySnapshot(load, id): checks one file in each part. */
Napi::Value EngineObject::VerifySnapshot(const Info& info) {
  const uint64_t load = ToU64(info.Env(), info[0]);
  const std::shared_ptr<ReceivedSnapshot> snapshot = engine_->received_snapshots().Find(ToU64(info.Env(), info[1]));
  if (!snapshot) {
    Answer(load, Pack(ReceivedSnapshots::Unknown()));
    return info.Env().Undefined();
  }
  engine_->SubmitWalk(load, [this, load, snapshot, file = size_t{0}, damaged = size_t{0}](
                                const std::atomic<bool>& stop) mutable {
    const size_t files = snapshot->description().files.size();
    bool is_damaged = false;
    Outcome outcome = snapshot->VerifyFile(file, stop, &is_damaged);
    damaged += is_damaged ? 1 : 0;
    if (stop || (outcome.ok() && ++file < files)) return true;
    if (outcome.ok() && damaged > 0) {
      const std::string count = std::to_string(damaged) + " of " + std::to_string(files);
      outcome = Outcome("SNAPSHOT_DAMAGED",
                        count + " received files have a wrong checksum and were deleted. Send them again.");
    }
    if (outcome.ok()) outcome = snapshot->FinishVerifying();
    Answer(load, Pack(outcome));
    return false;
  });
  return info.Env().Undefined();
}

/** restoreSnapshot(load, id, configuration, term, vote, commit) */
Napi::Value EngineObject::RestoreSnapshot(const Info& info) {
  const napi_env env = info.Env();
  const uint64_t load = ToU64(env, info[0]);
  const std::shared_ptr<ReceivedSnapshot> snapshot = engine_->received_snapshots().Find(ToU64(env, info[1]));
  BASALT_ASSERT(snapshot && snapshot->is_verified(), "a snapshot is verified before it is restored");
  GroupChange change;
  change.applied = snapshot->description().applied;
  change.configuration = ToBytes(env, info[2]).ToString();
  change.hard_state = HardState{ToU64(env, info[3]), ToU64(env, info[4]), ToU64(env, info[5])};
  const uint32_t group = snapshot->description().group;
  if (!engine_->groups().BeginChange(group, change.applied.index)) {
    const Outcome outdated("SNAPSHOT_OUTDATED", "The snapshot of shard " + std::to_string(group) + " ends at entry " +
                                                    std::to_string(change.applied.index) +
                                                    ", which this node has already passed; nothing was restored.");
    Answer(load, Pack(outdated));
    return info.Env().Undefined();
  }
  engine_->SubmitLoad([this, load, snapshot, change, group] {
    if (!engine_->group_changes().Restore(*snapshot, change)) return;
    engine_->received_snapshots().Abandon(group);
    Answer(load, Success());
  });
  return info.Env().Undefined();
}

/** abandonSnapshot(load, group) */
Napi::Value EngineObject::AbandonSnapshot(const Info& info) {
  engine_->SubmitLoad([this, load = ToU64(info.Env(), info[0]), group = ToU32(info.Env(), info[1])] {
    engine_->received_snapshots().Abandon(group);
    Answer(load, Success());
  });
  return info.Env().Undefined();
}

/** removeGroup(load, group) */
Napi::Value EngineObject::RemoveGroup(const Info& info) {
  const uint64_t load = ToU64(info.Env(), info[0]);
  const uint32_t group = ToU32(info.Env(), info[1]);
  engine_->groups().BeginChange(group, GroupTable::kRemoval);
  engine_->SubmitLoad([this, load, group] {
    engine_->received_snapshots().Abandon(group);
    if (engine_->group_changes().Remove(group)) Answer(load, Success());
  });
  return info.Env().Undefined();
}

}  // namespace basalt
