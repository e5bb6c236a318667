// The door of addon/: the loader of the C++ addon, and the types of its objects.
export { closePorts, closePortsAtEnd } from "./closing-ports";
export type { AppliedRecord, GroupLogState, HardStateRecord } from "./group-records";
export { Event, NOT_IN_MEMORY_ANSWER, Tier, asBasaltError, kernels, loadAddon } from "./native-addon";
export type {
  Allocator,
  AllocatorUsage,
  NativeEngine,
  NativeGet,
  NativeGetBehind,
  PackedAnswer,
  RunningFaults,
  ScanArguments,
  SharedParts,
  TestFaults,
} from "./native-addon";
export { BitOperation } from "./native-kernels";
export { ScriptRequest } from "./native-scripts";
export type { NativeScriptState } from "./native-scripts";
export { SocketEventKind, SocketSetLimit } from "./native-socket-set";
export type { NativeSocketSet } from "./native-socket-set";
export { NUMBER_TYPES, searchAddon } from "./native-search";
export type { NativeDatabase, NativeVectorReader, NativeVectors, SqlValue } from "./native-search";
