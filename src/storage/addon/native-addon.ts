// Loads the addon, and declares its interface. The numbers and packed forms are private to this folder and
// native/src/addon. native-packing.ts decodes the packed ones.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { types } from "node:util";
import { BasaltError, errorText } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import type { Kernels } from "./native-kernels";
import type { NativeScriptStateConstructor } from "./native-scripts";
import type { NativeSocketSetConstructor } from "./native-socket-set";
import type { AppliedRecord, GroupLogState } from "./group-records";

export interface EngineOptions {
  readonly directory: string;
  readonly nodeId: number;
  readonly sync: boolean;
  readonly cacheBytes: number;
  readonly writeBufferBytes: number;
  readonly snapshotFileBytes: number;
  readonly isDiskFull: boolean;
  /** Only in the test build. */
  readonly faults?: TestFaults;
}

/** Faults that the test build's file system simulates from the start. See native/README.md. */
export interface TestFaults {
  /** Seed for choosing which unsynced bytes survive a power loss. */
  readonly seed?: number;
  /** The power fails just before this write, sync or directory operation (counted from 1). */
  readonly powerLossAtOperation?: number;
  /** As in RunningFaults, from the first operation on. */
  readonly fail?: RunningFaults["fail"];
  readonly pathContains?: string;
}

/** Faults that can be switched on and off while the test build runs. */
export interface RunningFaults {
  /** `readError` affects reads of file contents. The other faults affect operations that change the disk. */
  readonly fail?: "ioError" | "noSpace" | "readOnly" | "readError" | "none";
  /** Only operations on paths that contain this text fail. */
  readonly pathContains?: string;
  readonly syncDelayMicros?: number;
}

export const Event = { logSynced: 1, applied: 2, persisted: 3, failed: 4, loaded: 5, closed: 6 } as const;

/** The answer of a synchronous read if the data is not in memory. */
export const NOT_IN_MEMORY_ANSWER = -2;

export const Tier = { memory: 0, anywhere: 1 } as const;

/** The length of the answer in the shared result buffer, or a separate Buffer if it does not fit there. */
export type PackedAnswer = number | Buffer;

/** group, lowerBytes, upperBytes, maxRows, maxBytes, reverse, valuePrefixBytes (−1: all), snapshot (0: none). */
export type ScanArguments = readonly [number, number, number, number, number, number, number, number];

/** A plain function instead of a method, because every read calls it. See native/src/addon/engine-object-reads.cc. */
export type NativeGet = (group: number, key: ByteString, tier: number) => ByteString | null | number;

/** As `getBehind` of `Storage`. */
export type NativeGetBehind = (
  group: number,
  buffer: Buffer,
  keyStart: number,
  keyEnd: number,
  tier: number,
) => number;

export interface NativeEngine {
  poll(): number;
  failure(): { readonly code: string; readonly message: string };
  submitLog(control: Uint8Array, length: number, payloads: readonly Uint8Array[]): number;
  submitLogInPlace(control: Uint8Array, length: number, payloads: readonly Uint8Array[]): boolean;
  submitApply(group: number, lastIndex: number): void;
  hurryApply(): void;
  groups(): number[];
  readLogState(group: number): GroupLogState;
  readEntries(group: number, low: number, high: number, maxBytes: number): Buffer;
  readApplied(group: number): AppliedRecord;
  readMetadata(name: string): ByteString | undefined;
  writeMetadata(name: string, value: ByteString, mayLag: boolean): void;
  incarnation(): number;
  flush(): void;
  reclaimSpace(): void;
  reclaimDeletions(roomBytes: number): void;
  setPace(restPerWork: number): void;
  checkpoint(load: number, name: string, kept: number): void;
  measureGroup(load: number, group: number): void;
  releaseMemory(load: number): void;
  limitCache(bytes: number): number;
  pendingDiskMicros(): number;
  takeLongestDiskMicros(): number;
  probeDisk(load: number): void;
  statistics(): Record<string, number>;
  close(): void;
  finishClose(): void;

  getter(): NativeGet;
  getterBehind(): NativeGetBehind;
  scan(tier: number, ...request: ScanArguments): PackedAnswer;
  pinSnapshot(): number;
  releaseSnapshot(id: number): void;
  loadMany(
    load: number,
    group: number,
    keys: Uint8Array,
    count: number,
    snapshot: number,
    firstTier: number,
    maxValueBytes: number,
  ): void;
  loadScan(load: number, ...request: ScanArguments): void;
  readTallies(group: number, space: number): Buffer;
  findExpiring(
    load: number,
    group: number,
    space: number,
    id: number,
    kind: number,
    afterMs: number,
    afterKeyBytes: number,
    untilMs: number,
    maxRows: number,
  ): void;
  countRows(
    load: number,
    group: number,
    space: number,
    id: number,
    hiddenSlots: Uint32Array,
    nowMs: number,
    snapshot: number,
  ): void;
  /** Cancels a count. Its event may still arrive. */
  cancelCount(load: number): void;
  sampleSlots(
    load: number,
    group: number,
    database: number,
    fromSlot: number,
    toSlot: number,
    maxRows: number,
    snapshot: number,
  ): void;
  findGarbage(load: number, group: number, fromBytes: number, maxRows: number, databases: Uint32Array): void;
  /** With `mayShare`, a result that fits is written to the shared buffer, and its length is returned. */
  takeLoad(load: number, mayShare: boolean): Buffer | number;

  // Group snapshots. Each `load` is answered with the packed form that native-snapshots.ts explains.
  exportSnapshot(load: number, group: number, maxBytesPerSecond: number): AppliedRecord;
  readSnapshotChunk(load: number, id: number, file: number, offset: number, maxBytes: number): void;
  releaseSnapshotExport(id: number): void;
  receiveSnapshot(load: number, description: Uint8Array): void;
  writeSnapshotChunk(load: number, id: number, file: number, offset: number, bytes: Uint8Array): void;
  verifySnapshot(load: number, id: number): void;
  restoreSnapshot(
    load: number,
    id: number,
    configuration: Uint8Array,
    term: number,
    vote: number,
    commit: number,
  ): void;
  abandonSnapshot(load: number, group: number): void;
  removeGroup(load: number, group: number): void;
  tables(): { readonly path: string; readonly bytes: number }[];
  checkTable(load: number, path: string): void;

  // Only in the test build.
  readonly cutPower?: () => never;
  readonly setFaults?: (faults: RunningFaults) => void;
  readonly fileOperations?: () => number;
}

/** The allocator of all memory outside V8's heap. */
export interface Allocator {
  /** `jemalloc-5.3.0` or `libc`. */
  readonly name: string;
  /** Only jemalloc has these figures. */
  usage(): AllocatorUsage | undefined;
}

export interface AllocatorUsage {
  /** The bytes that the program has requested and not freed. */
  readonly allocatedBytes: number;
  /** The pages that hold these bytes. */
  readonly activeBytes: number;
  /** Those pages, the allocator's own tables, and free pages that the system has not got back. */
  readonly residentBytes: number;
  /** These free pages alone. */
  readonly freeBytes: number;
}

/** The system calls that Node lacks. They throw errors for `asBasaltError`. */
export interface SystemCalls {
  /** Gives the file disk space up to this size, without writing it. */
  allocate(descriptor: number, bytes: number): void;
  /** Takes the lock of a data directory, as an engine does. Returns the function that releases it. */
  lockDirectory(path: string): () => void;
  /** Replaces this process by a program. Only the standard streams stay open. */
  execute(command: readonly string[]): never;
  /** The addon's listener on this port takes a copy of the connection, as if it had accepted it. */
  handOver(port: number, descriptor: number): void;
  /** A fatal signal ends this process when its parent ends, even if it is busy or stopped. */
  dieWithParent(): void;
  /** From now on, a fatal signal calls `shutDownSockets` first. */
  watchSockets(): void;
  /** Shuts down every socket that this process has got since `watchSockets`. */
  shutDownSockets(): void;
  /** Ends the process without waiting for any of its threads. */
  exit(code: number): never;
}

export type SharedParts = [scratch: Uint8Array, result: Uint8Array, events: Float64Array, wake: () => void];

export interface NativeAddon {
  readonly Engine: new (options: EngineOptions, ...shared: SharedParts) => NativeEngine;
  readonly Sockets: NativeSocketSetConstructor;
  readonly ScriptState: NativeScriptStateConstructor;
  readonly allocator: Allocator;
  readonly kernels: Kernels;
  readonly system: SystemCalls;
}

const ROOT = join(__dirname, "../../../..");

/** The addon of the platform package that a release brings along, or else the output of node-gyp. */
export function addonPath(name: string): string {
  const platform = `${process.platform}-${process.arch}-gnu`;
  const released = join(ROOT, "node_modules", "@basalt-db", `server-${platform}`, `${name}.${platform}.node`);
  return addons.has(released) || existsSync(released)
    ? released
    : join(ROOT, "native", "build", "Release", `${name}.node`);
}

/** Throws BasaltError ADDON_MISSING. */
export function loadAddon(path: string = addonPath("basalt")): NativeAddon {
  return loadAddonFile(path, "storage", "librocksdb-dev") as NativeAddon;
}

/** A build or an upgrade may remove the file of an addon while a node runs. */
const addons = new Map<string, unknown>();
const loaded: { kernels?: Kernels } = {};

/** Loads the addon at the first call. */
export function kernels(): Kernels {
  loaded.kernels ??= loadAddon().kernels;
  return loaded.kernels;
}

export function loadAddonFile(path: string, purpose: string, systemPackage: string): unknown {
  if (addons.has(path)) return addons.get(path);
  const missing = (what: string, cause?: unknown): BasaltError =>
    new BasaltError(
      "ADDON_MISSING",
      `The ${purpose} addon is not usable (${what}). Install a release package that was made for this system. ` +
        `A clone or a source package builds the addon at its start, with a C++ compiler and the system package ${systemPackage}.`,
      { cause },
    );
  if (!existsSync(path)) throw missing(`there is no file ${path}`);
  try {
    addons.set(path, createRequire(__filename)(path));
    return addons.get(path);
  } catch (error) {
    throw missing(`it cannot be loaded: ${errorText(error)}`, error);
  }
}

/**
 * Converts an error of the addon, which has a code, to a BasaltError. Returns other errors unchanged. `instanceof
 * Error` would not work here, because the error may come from another realm.
 */
export function asBasaltError(error: unknown): unknown {
  if (!types.isNativeError(error)) return error;
  const { code } = error as Error & { readonly code?: unknown };
  return typeof code === "string" ? new BasaltError(code, error.message) : error;
}
