// Opens the addon's engine for a data directory.
import { assert } from "../../../base/primitives/index";
import { asBasaltError, loadAddon } from "../../addon/index";
import type { NativeEngine, SharedParts, TestFaults } from "../../addon/index";

export interface NativeStorageOptions {
  readonly directory: string;
  readonly nodeId: number;
  /** `never` writes the log without syncing it. For benchmarks only. Default: `always`. */
  readonly fsync?: "always" | "never";
  /** Size of the block cache, which both RocksDB instances share. Default: 128 MiB. */
  readonly cacheBytes?: number;
  /** Size of one memtable of the applied data. Up to three exist at a time. Default: 64 MiB. */
  readonly writeBufferBytes?: number;
  /** The size at which the files of a group snapshot are cut. Default: 64 MiB. */
  readonly snapshotFileBytes?: number;
  /** The start writes as little as it can. */
  readonly isDiskFull?: boolean;
  /** Hears at once of damage that fails the open storage, also if a call throws it. */
  readonly damaged?: (error: Error) => void;
  /** The path of another build of the addon, for tests. */
  readonly addonPath?: string;
  /** Requires the test build of the addon. */
  readonly testFaults?: TestFaults;
}

const MIB = 1024 * 1024;

/** `shared` are the buffers that JavaScript and the addon share. Throws the errors of `openNativeStorage`. */
export function openEngine(options: NativeStorageOptions, ...shared: SharedParts): NativeEngine {
  const { directory, nodeId, fsync = "always" } = options;
  assert(Number.isSafeInteger(nodeId) && nodeId > 0, "a node id is a positive integer");
  const addon = loadAddon(options.addonPath);
  const engineOptions = {
    directory,
    nodeId,
    sync: fsync === "always",
    cacheBytes: options.cacheBytes ?? 128 * MIB,
    writeBufferBytes: options.writeBufferBytes ?? 64 * MIB,
    snapshotFileBytes: options.snapshotFileBytes ?? 64 * MIB,
    isDiskFull: options.isDiskFull ?? false,
    ...(options.testFaults && { faults: options.testFaults }),
  };
  try {
    return new addon.Engine(engineOptions, ...shared);
  } catch (error) {
    throw asBasaltError(error);
  }
}
