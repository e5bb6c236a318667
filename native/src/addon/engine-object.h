// The JavaScript class `Engine`: one open engine. src/storage/engine/native/native-storage.ts is its only caller.
//
// Three buffers are shared with JavaScript for as long as the object lives: scratch for keys going in, result for rows
// coming out, and events for completions. One thread-safe function wakes the event loop.
//
// All methods run on the environment's own thread. The object stays alive until the engine is closed. If the
// environment is torn down first, the engine stops with it.
#pragma once

#include <napi.h>

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "addon/load-results.h"
#include "engine/engine.h"

namespace basalt {

class FaultFileSystem;

class EngineObject : public Napi::ObjectWrap<EngineObject> {
 public:
  static Napi::Function Define(Napi::Env env);

  explicit EngineObject(const Napi::CallbackInfo& info);
  ~EngineObject() override;

 private:
  using Value = Napi::Value;
  using Info = Napi::CallbackInfo;

  // Log, metadata, completions (engine-object.cc).
  Value Poll(const Info& info);
  Value Failure(const Info& info);
  static LogWork ToLogWork(const Info& info);
  Value SubmitLog(const Info& info);
  Value SubmitLogInPlace(const Info& info);
  Value SubmitApply(const Info& info);
  Value HurryApply(const Info& info);
  Value Groups(const Info& info);
  Value ReadLogState(const Info& info);
  Value ReadEntries(const Info& info);
  Value ReadApplied(const Info& info);
  Value ReadMetadata(const Info& info);
  Value WriteMetadata(const Info& info);
  Value Incarnation(const Info& info);
  Value Flush(const Info& info);
  Value ReclaimSpace(const Info& info);
  Value ReclaimDeletions(const Info& info);
  Value SetPace(const Info& info);
  Value Checkpoint(const Info& info);
  Value PendingDiskMicros(const Info& info);
  Value TakeLongestDiskMicros(const Info& info);
  Value ProbeDisk(const Info& info);
  Value ReleaseMemory(const Info& info);
  Value LimitCache(const Info& info);
  Value MeasureGroup(const Info& info);
  Value Tables(const Info& info);
  Value CheckTable(const Info& info);
  Value Statistics(const Info& info);
  Value Close(const Info& info);
  Value FinishClose(const Info& info);

  // Reads (engine-object-reads.cc).
  Value Getter(const Info& info);
  static napi_value CallGet(napi_env env, napi_callback_info info);
  napi_value Get(napi_env env, const napi_value* arguments);
  Value GetterBehind(const Info& info);
  static napi_value CallGetBehind(napi_env env, napi_callback_info info);
  napi_value GetBehind(napi_env env, const napi_value* arguments);
  Value PlainFunction(const Info& info, const char* name, napi_callback callback);
  Value Scan(const Info& info);
  Value PinSnapshot(const Info& info);
  Value ReleaseSnapshot(const Info& info);
  Value LoadMany(const Info& info);
  Value LoadScan(const Info& info);
  Value CancelCount(const Info& info);
  Value SampleSlots(const Info& info);
  Value FindGarbage(const Info& info);
  Value TakeLoad(const Info& info);

  // Tallies (engine-object-tallies.cc).
  Value ReadTallies(const Info& info);
  Value CountRows(const Info& info);
  Value FindExpiring(const Info& info);

  // Group snapshots (engine-object-snapshots.cc).
  Value ExportSnapshot(const Info& info);
  Value ReadSnapshotChunk(const Info& info);
  Value ReleaseSnapshotExport(const Info& info);
  Value ReceiveSnapshot(const Info& info);
  Value WriteSnapshotChunk(const Info& info);
  Value VerifySnapshot(const Info& info);
  Value RestoreSnapshot(const Info& info);
  Value AbandonSnapshot(const Info& info);
  Value RemoveGroup(const Info& info);
  void Answer(uint64_t load, std::string packed);

  // The fault file system. Only the test build has it (engine-object-faults.cc, engine-object-without-faults.cc).
  static std::vector<PropertyDescriptor> FaultMethods();
  /** Sets the file system in `options` if the options from JavaScript ask for faults. */
  void InstallFaults(const Napi::Object& given, EngineOptions* options);
  Value CutPower(const Info& info);
  Value SetFaults(const Info& info);
  Value FileOperations(const Info& info);
  std::shared_ptr<FaultFileSystem> faults_;

  bool ShareBuffers(const Info& info);
  bool CreateWake(napi_value callback);
  void TearDown();
  static void OnTearDown(void* object);

  /** The `length` bytes that JavaScript wrote at `offset` of the scratch buffer. */
  Slice Scratch(size_t offset, size_t length) const;
  Value FromPage(const Page& page);
  static Value FromApplied(Napi::Env env, const AppliedRecord& record);
  SnapshotHandle SnapshotOf(napi_env env, napi_value id);
  ScanRequest ScanRequestOf(const Info& info, size_t first);

  std::unique_ptr<Engine> engine_;
  LoadResults load_results_;
  std::thread closer_;
  napi_threadsafe_function wake_ = nullptr;

  Napi::Reference<Napi::Uint8Array> scratch_reference_;
  Napi::Reference<Napi::Uint8Array> result_reference_;
  Napi::Reference<Napi::Float64Array> events_reference_;
  char* scratch_ = nullptr;
  size_t scratch_bytes_ = 0;
  char* result_ = nullptr;
  size_t result_bytes_ = 0;
  double* event_slots_ = nullptr;
  size_t max_events_ = 0;
};

}  // namespace basalt
