// Redis's own parameters, as far as they have a meaning in Basalt. CONFIG SET changes some of them. The others show the
// value that describes Basalt's behaviour. Parameters of the process, such as addresses and directories, are added by
// src/server/assembly.
import { EVICTION_POLICIES, bytesOf } from "../../../base/primitives/index";
import { parseKeyspaceEvents, showKeyspaceEvents } from "./keyspace-events";
import { DEFAULT_CLIENT_MEMORY_PERCENT } from "./live-settings";
import type { LiveSettings } from "./live-settings";
import { parseOutputBufferLimits, showOutputBufferLimits } from "./output-buffer-limits";
import {
  INT32_MAX,
  booleanParameter,
  fixedParameter,
  immutableParameter,
  integerParameter,
  memoryParameter,
  parseMemory,
  valueParameter,
  wordParameter,
} from "./parameter";
import type { Judged, Parameter } from "./parameter";
import { seriesParameters } from "./series-parameters";

const MiB = 2 ** 20;
const MAX_CLIENTS = 1_000_000;
/** Offsets within a command are 32-bit integers. */
const MAX_QUERY_BYTES = INT32_MAX;
const MAX_BULK_BYTES = 512 * MiB;
const MAX_SLOW_COMMANDS = 1_000_000;
/** 1 PiB, as for the option. */
const MAX_DISK_BYTES = 2 ** 50;

/** Called when a change must take effect outside the settings. */
export interface ParameterListener {
  /** client-query-buffer-limit, maxmemory-clients, proto-max-bulk-len or slowlog-max-len was changed. */
  readonly limitsChanged: () => void;
  readonly dataLimitChanged: () => void;
  /** Whether the default user has passwords of its own, so that `requirepass` has no effect. */
  readonly hasOwnPassword: () => boolean;
}

/** All parameters that depend only on the settings. */
export function redisParameters(settings: LiveSettings, listener: ParameterListener): readonly Parameter[] {
  // Most of those with an option of their own limit the memory, the files or the disk of one machine.
  return allParameters(settings, listener).map((parameter) => {
    return { isShared: parameter.access === "mutable" && parameter.option === undefined, ...parameter };
  });
}

function allParameters(settings: LiveSettings, listener: ParameterListener): readonly Parameter[] {
  return [
    ...connectionParameters(settings, listener),
    ...encodingParameters(settings),
    ...observationParameters(settings, listener),
    ...dataLimitParameters(settings, listener),
    ...searchParameters(settings),
    ...seriesParameters(settings),
    ...FIXED,
    immutableParameter("databases", () => "16"),
    // Redis counts the main thread, too.
    immutableParameter("io-threads", () => String(settings.ioThreads + 1)),
    immutableParameter("cluster-enabled", () => (settings.clusterMode ? "yes" : "no")),
    valueParameter(
      "sentinel-master",
      () => settings.sentinelMaster,
      (text) => ({
        value: () => {
          settings.sentinelMaster = text;
        },
      }),
    ),
    immutableParameter("tcp-backlog", () => "511"),
    immutableParameter("daemonize", () => "no"),
    immutableParameter("supervised", () => "no"),
    immutableParameter("unixsocket", () => shownText(settings.unixSocket)),
    immutableParameter("pidfile", () => ""),
    immutableParameter("logfile", () => ""),
    {
      ...wordParameter(
        "enable-debug-command",
        ["no", "yes", "local"],
        () => settings.debugCommand,
        (word) => {
          settings.debugCommand = word === "yes" || word === "local" ? word : "no";
        },
      ),
      access: "immutable",
    },
    immutableParameter("enable-protected-configs", () => "no"),
    immutableParameter("enable-module-command", () => "no"),
  ];
}

function clientMemoryParameter(settings: LiveSettings, changed: () => void): Parameter {
  const show = (): string => {
    const { bytes, percent } = settings.maxClientMemory ?? { percent: DEFAULT_CLIENT_MEMORY_PERCENT };
    return bytes === undefined ? `${percent}%` : String(bytes);
  };
  const judge: Parameter["judge"] = (text) => {
    const [percent, bytes] = [/^([0-9]{1,19})%$/.exec(text)?.[1], parseMemory(text)];
    if (percent === undefined && bytes === undefined)
      return { problem: "argument must be a memory or percent value" };
    if (Number(percent) > 100) return { problem: "percentage argument must be less or equal to 100" };
    const limit = bytes === undefined ? { percent: Number(percent) } : { bytes: Number(bytes) };
    return { value: () => void Object.assign(settings, { maxClientMemory: limit }) };
  };
  return valueParameter("maxmemory-clients", show, judge, { changed });
}

function connectionParameters(settings: LiveSettings, listener: ParameterListener): readonly Parameter[] {
  const changed = listener.limitsChanged;
  return [
    integerParameter(settings, "maxclients", "maxClients", 1, MAX_CLIENTS, {
      aliases: ["max-clients"],
      option: "max-clients",
    }),
    integerParameter(settings, "timeout", "timeoutSeconds", 0, INT32_MAX),
    memoryParameter(settings, "proto-max-bulk-len", "maxBulkBytes", MiB, MAX_BULK_BYTES, { changed }),
    memoryParameter(settings, "client-query-buffer-limit", "maxQueryBytes", MiB, MAX_QUERY_BYTES, {
      changed,
    }),
    {
      complete: (text) => `${showOutputBufferLimits(settings.outputBufferLimits)} ${text}`.trimEnd(),
      ...valueParameter(
        "client-output-buffer-limit",
        () => showOutputBufferLimits(settings.outputBufferLimits),
        (text) => {
          const judged = parseOutputBufferLimits(text, settings.outputBufferLimits);
          if ("problem" in judged) return judged;
          return { value: () => void Object.assign(settings.outputBufferLimits, judged.value) };
        },
      ),
    },
    clientMemoryParameter(settings, changed),
    memoryParameter(settings, "output-limit-bytes", "outputLimitBytes", 64 * 1024, 16 * 1024 * MiB, {
      option: "output-limit-bytes",
    }),
    {
      ...valueParameter(
        "requirepass",
        () => settings.password,
        (text) => ({
          value: () => {
            settings.password = text;
          },
        }),
      ),
      whyFixedNow: () =>
        listener.hasOwnPassword()
          ? "ACL SETUSER has set the password of the default user. Use that to change it"
          : undefined,
    },
    booleanParameter(settings, "protected-mode", "protectedMode"),
    wordParameter(
      "acl-pubsub-default",
      ["resetchannels", "allchannels"],
      () => (settings.newUsersHaveChannels ? "allchannels" : "resetchannels"),
      (word) => {
        settings.newUsersHaveChannels = word === "allchannels";
      },
    ),
    integerParameter(settings, "tracking-table-max-keys", "trackingTableMaxKeys", 0),
    integerParameter(settings, "acllog-max-len", "aclLogMaxEntries", 0, MAX_SLOW_COMMANDS),
    integerParameter(settings, "checkpoints-kept", "checkpointsKept", 1, 1000, {
      option: "checkpoints-kept",
    }),
    memoryParameter(settings, "min-free-disk", "minFreeDiskBytes", 0, MAX_DISK_BYTES, {
      option: "min-free-disk",
    }),
  ];
}

/** Before Redis 7, listpacks were ziplists, and the parameters were named after them. The old names still work. */
function alsoZiplist(parameter: Parameter): Parameter {
  return { ...parameter, aliases: [parameter.name.replace("listpack", "ziplist")] };
}

function encodingParameters(settings: LiveSettings): readonly Parameter[] {
  return [
    alsoZiplist(integerParameter(settings, "hash-max-listpack-entries", "hashMaxListpackEntries", 0)),
    alsoZiplist(memoryParameter(settings, "hash-max-listpack-value", "hashMaxListpackValue", 0)),
    alsoZiplist(integerParameter(settings, "zset-max-listpack-entries", "zsetMaxListpackEntries", 0)),
    alsoZiplist(memoryParameter(settings, "zset-max-listpack-value", "zsetMaxListpackValue", 0)),
    integerParameter(settings, "set-max-intset-entries", "setMaxIntsetEntries", 0),
    integerParameter(settings, "set-max-listpack-entries", "setMaxListpackEntries", 0),
    memoryParameter(settings, "set-max-listpack-value", "setMaxListpackValue", 0),
    alsoZiplist(integerParameter(settings, "list-max-listpack-size", "listMaxListpackSize", -5)),
    memoryParameter(settings, "hll-sparse-max-bytes", "hllSparseMaxBytes", 0),
    booleanParameter(settings, "rdbcompression", "rdbCompression"),
    integerParameter(settings, "list-compress-depth", "listCompressDepth", 0, INT32_MAX),
    memoryParameter(settings, "stream-node-max-bytes", "streamBlockBytes", 0),
    integerParameter(settings, "stream-node-max-entries", "streamBlockEntries", 0),
  ];
}

function searchParameters(settings: LiveSettings): readonly Parameter[] {
  return [
    integerParameter(settings, "search-timeout", "searchTimeoutMs", 0, INT32_MAX),
    integerParameter(settings, "search-default-dialect", "searchDialect", 1, 4),
  ];
}

function observationParameters(settings: LiveSettings, listener: ParameterListener): readonly Parameter[] {
  return [
    integerParameter(settings, "slowlog-log-slower-than", "slowlogSlowerThanUs", -1),
    integerParameter(settings, "slowlog-max-len", "slowlogMaxEntries", 0, MAX_SLOW_COMMANDS, {
      changed: listener.limitsChanged,
    }),
    integerParameter(settings, "busy-reply-threshold", "busyReplyMs", 0),
    integerParameter(settings, "lua-time-limit", "busyReplyMs", 0),
    integerParameter(settings, "latency-monitor-threshold", "latencyThresholdMs", 0),
    booleanParameter(settings, "latency-tracking", "latencyTracking"),
    valueParameter(
      "latency-tracking-info-percentiles",
      () => settings.latencyPercentiles.join(" "),
      (text) => {
        const judged = percentiles(text);
        if ("problem" in judged) return judged;
        return {
          value: () => {
            settings.latencyPercentiles = judged.value;
          },
        };
      },
    ),
    valueParameter(
      "notify-keyspace-events",
      () => showKeyspaceEvents(settings.keyspaceEvents),
      (text) => {
        const bits = parseKeyspaceEvents(text);
        if (bits === undefined) {
          return { problem: "Invalid event class character. Use 'Ag$lshzxeKEtmdn'." };
        }
        return {
          value: () => {
            settings.keyspaceEvents = bits;
          },
        };
      },
    ),
  ];
}

function percentiles(text: string): Judged<readonly number[]> {
  const words = text === "" ? [] : text.split(" ");
  const values = words.map((word) => (/^[+-]?([0-9]+(\.[0-9]*)?|\.[0-9]+)$/.test(word) ? Number(word) : NaN));
  if (values.some(Number.isNaN)) return { problem: "Invalid latency-tracking-info-percentiles parameters" };
  if (values.some((value) => value < 0 || value > 100)) {
    return { problem: "latency-tracking-info-percentiles parameters should sit between [0.0,100.0]" };
  }
  return { value: values };
}

function dataLimitParameters(
  settings: LiveSettings,
  { dataLimitChanged: changed }: ParameterListener,
): readonly Parameter[] {
  const size = memoryParameter(settings, "maxmemory", "maxDataBytes", 0, MAX_DISK_BYTES, {
    aliases: ["max-data"],
    option: "max-data",
    changed,
  });
  const policy = wordParameter(
    "maxmemory-policy",
    EVICTION_POLICIES,
    () => settings.evictionPolicy,
    (word) => {
      settings.evictionPolicy = EVICTION_POLICIES.find((each) => each === word)!;
    },
    { option: "maxmemory-policy", changed },
  );
  return [
    { ...size, isShared: true },
    { ...policy, isShared: true },
    integerParameter(settings, "lfu-log-factor", "lfuLogFactor", 0, 2 ** 31 - 1),
    integerParameter(settings, "lfu-decay-time", "lfuDecayMinutes", 0, 2 ** 31 - 1),
  ];
}

const ALWAYS_LAZY = "Basalt always deletes in the background";
const SET_BY_STREAM = "XCFGSET sets this for each stream";

const FIXED: readonly Parameter[] = [
  fixedParameter("tcp-keepalive", "300", "Basalt probes idle connections after 300 seconds"),
  fixedParameter("maxmemory-samples", "5", "Basalt chooses the size of its samples"),
  fixedParameter("maxmemory-eviction-tenacity", "10", "Basalt evicts as fast as clients write"),
  fixedParameter("appendonly", "yes", "Basalt logs every write before it replies"),
  fixedParameter("save", "", "Basalt has no schedule for checkpoints", "empty. Use BGSAVE"),
  fixedParameter("lazyfree-lazy-eviction", "yes", ALWAYS_LAZY),
  fixedParameter("lazyfree-lazy-expire", "yes", ALWAYS_LAZY),
  fixedParameter("lazyfree-lazy-server-del", "yes", ALWAYS_LAZY),
  fixedParameter("lazyfree-lazy-user-del", "yes", ALWAYS_LAZY),
  fixedParameter("lazyfree-lazy-user-flush", "yes", ALWAYS_LAZY),
  fixedParameter("replica-lazy-flush", "yes", ALWAYS_LAZY),
  fixedParameter("stop-writes-on-bgsave-error", "no", "writes are durable without checkpoints"),
  fixedParameter("activedefrag", "no", "Basalt has no active defragmentation"),
  fixedParameter("stream-idmp-duration", "100", SET_BY_STREAM),
  fixedParameter("stream-idmp-maxsize", "100", SET_BY_STREAM),
];

/** Converts text of the server, such as a path, to a ByteString of its UTF-8 bytes. */
export function shownText(text: string): string {
  return Buffer.from(text, "utf8").toString("latin1");
}

/** The reverse of `shownText`. Undefined if the bytes are not UTF-8, since a configuration file cannot hold them. */
export function textOfBytes(bytes: string): string | undefined {
  const text = Buffer.from(bytesOf(bytes)).toString("utf8");
  return shownText(text) === bytes ? text : undefined;
}
