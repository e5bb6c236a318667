// The settings that can change while the server runs. A server has one such object and shares it with everything that
// needs a setting.
//
// Read a setting at the moment of use. Only the parameters of CONFIG write settings, after checking the value. The
// values below are Redis's defaults.
import { getHeapStatistics } from "node:v8";
import type { Aggregator, ByteString, DuplicatePolicy, EvictionPolicy } from "../../../base/primitives/index";
import { DEFAULT_LIMITS } from "../../../formats/resp/index";

/** How much output may wait for one client before it is disconnected; 0 means no limit. */
export interface OutputBufferLimit {
  readonly hardBytes: number;
  readonly softBytes: number;
  /** How long the soft limit may be exceeded. */
  readonly softSeconds: number;
}

/** A rule of ts-compaction-policy. */
export interface Compaction {
  readonly aggregator: Aggregator;
  readonly durationMs: number;
  readonly retentionMs: number;
  readonly alignMs: number;
}

export type ClientClass = "normal" | "replica" | "pubsub";

export const DEFAULT_CLIENT_MEMORY_PERCENT = 25;

const MiB = 2 ** 20;
/** Node gives itself a small heap on a small machine. */
const MAX_RESULT_BYTES = Math.min(512, Math.floor(getHeapStatistics().heap_size_limit / 4 / MiB)) * MiB;

export class LiveSettings {
  maxClients = 10_000;
  /** How long a client may stay silent; 0 means forever. */
  timeoutSeconds = 0;
  /** The longest argument that is accepted. No string value may grow beyond it either. */
  maxBulkBytes = DEFAULT_LIMITS.maxBulkBytes;
  /** The most memory that reading one command may take. */
  maxQueryBytes = DEFAULT_LIMITS.maxQueryBytes;
  /** When more reply bytes than this wait for a client, its next commands have to wait. */
  outputLimitBytes = 16 * MiB;
  /** For all clients of a node together: bytes, or a percentage of its memory. 0 means no limit, and undefined the default. */
  maxClientMemory: { readonly bytes?: number; readonly percent?: number } | undefined = undefined;
  /** The most memory that the result of a command such as ZUNION may take, because it is sorted in memory. */
  maxResultBytes = MAX_RESULT_BYTES;
  /** The longest reply that is not sent in parts. It is held in one buffer, and a buffer has at most 4 GiB. */
  maxHeldReplyBytes = 2048 * MiB;
  readonly outputBufferLimits: Record<ClientClass, OutputBufferLimit> = {
    normal: { hardBytes: 0, softBytes: 0, softSeconds: 0 },
    replica: { hardBytes: 256 * MiB, softBytes: 64 * MiB, softSeconds: 60 },
    pubsub: { hardBytes: 32 * MiB, softBytes: 8 * MiB, softSeconds: 60 },
  };

  // Limits at which OBJECT ENCODING reports another encoding.
  hashMaxListpackEntries = 512;
  hashMaxListpackValue = 64;
  zsetMaxListpackEntries = 128;
  zsetMaxListpackValue = 64;
  setMaxIntsetEntries = 512;
  setMaxListpackEntries = 128;
  setMaxListpackValue = 64;
  /** From 0 on, the number of elements. -1 to -5 stand for 4 KiB to 64 KiB. */
  listMaxListpackSize = -2;
  /** Only CONFIG GET shows it: RocksDB compresses all lists on disk. */
  listCompressDepth = 0;
  /** The blocks of entries that trimming with "~" removes; 0 means no limit. */
  streamBlockBytes = 4096;
  streamBlockEntries = 100;
  hllSparseMaxBytes = 3000;
  /** DUMP and dump files compress strings. */
  rdbCompression = true;

  // For a new time series whose command leaves them out.
  seriesRetentionMs = 0;
  seriesChunkBytes = 4096;
  seriesDuplicatePolicy: DuplicatePolicy = "block";
  seriesIgnoredMs = 0;
  seriesIgnoredDifference = 0;
  /** The rules of a series that its first sample creates, and the encoding of their destinations. */
  seriesCompactions: readonly Compaction[] = [];
  seriesCompactionEncoding: "compressed" | "uncompressed" = "compressed";

  /** Commands that take at least this long are logged; 0 logs all, -1 none. */
  slowlogSlowerThanUs = 10_000;
  slowlogMaxEntries = 128;
  /** While a script runs for longer, clients who would have to wait for it get an error. */
  busyReplyMs = 5000;
  /** Events that take at least this long are spikes; 0 turns the monitor off. */
  latencyThresholdMs = 0;
  latencyTracking = true;
  latencyPercentiles: readonly number[] = [50, 99, 99.9];

  /** Bits of KeyspaceEvent: which events are published, and on which channels. */
  keyspaceEvents = 0;
  /** The password of the user `default`; empty if it has none. */
  password: ByteString = "";
  /** Whether new users may use all channels (acl-pubsub-default). */
  newUsersHaveChannels = false;
  aclLogMaxEntries = 128;
  /** For queries without TIMEOUT or DIALECT. */
  searchTimeoutMs = 10_000;
  searchDialect = 1;
  /** How many keys are remembered for CLIENT TRACKING; 0 means no limit. */
  trackingTableMaxKeys = 1_000_000;
  /** While no password is set, only clients from this machine are accepted. */
  protectedMode = true;
  /** Who may use DEBUG: nobody, everybody, or clients on this machine. */
  debugCommand: "no" | "yes" | "local" = "local";

  /** A node that does not lead redirects clients to the leader, instead of forwarding their commands. */
  clusterMode = false;
  /** In cluster mode, a command may have keys of several slots. */
  allowsCrossSlot = false;
  /** Outside cluster mode, the writes of a connection take effect in their order, also across groups. */
  ordersPipelines = true;
  /** The node calls itself a master, also while it does not lead. */
  isAlwaysMaster = false;
  /** Outside cluster mode, these client libraries are told that there is no cluster. A name may end with a star. undefined: the usual ones. */
  standaloneClients: readonly string[] | undefined = undefined;
  /** The name by which clients ask for the master in SENTINEL commands. Empty: every name is accepted. */
  sentinelMaster: ByteString = "";

  /** How many checkpoints are kept. SAVE and BGSAVE remove older ones. */
  checkpointsKept = 2;
  /** Fixed at the start. */
  ioThreads = 0;
  /** Its path; empty if there is none. */
  unixSocket = "";
  /** With less free disk space, the leader refuses commands that add data; 0 turns this off. */
  minFreeDiskBytes = 0;
  /** The size of all Redis keys with their values, in all groups together; 0 means no limit. */
  maxDataBytes = 0;
  evictionPolicy: EvictionPolicy = "noeviction";
  /** The higher it is, the more uses the LFU counter of a key needs for each step. */
  lfuLogFactor = 10;
  /** The counter falls by one for each such time without a use; 0 means never. */
  lfuDecayMinutes = 1;
}

/** The names of the settings whose type is T. */
export type SettingOf<T> = {
  [Key in keyof LiveSettings]-?: LiveSettings[Key] extends T
    ? T extends LiveSettings[Key]
      ? Key
      : never
    : never;
}[keyof LiveSettings];

/** Redis's defaults, except for the given settings. */
export function settingsWith(given: Partial<LiveSettings>): LiveSettings {
  return Object.assign(new LiveSettings(), given);
}
