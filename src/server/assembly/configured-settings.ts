// Connects Basalt's configuration to the Redis command CONFIG.
//
// - CONFIG GET shows Basalt's options by their own names, and addresses, directories and the log level by Redis's
//   names.
// - The table `[redis]` of the configuration file sets Redis parameters at start.
// - CONFIG REWRITE writes changed parameters back to that file.
import { BasaltError, errorText } from "../../base/primitives/index";
import { ioThreadsOf, optionName, rewriteConfigFile, serverOptions } from "../../base/config/index";
import type { OptionTable, ServerConfig } from "../../base/config/index";
import {
  immutableParameter,
  settingsWith,
  shownText,
  textOfBytes,
  wordParameter,
} from "../../database/facade/index";
import type {
  ChangedParameter,
  ConfigRewriter,
  Database,
  LiveSettings,
  Parameter,
} from "../../database/facade/index";
import type { Logger } from "../../base/observability/index";

export function settingsOf(config: ServerConfig): LiveSettings {
  return settingsWith({
    maxClients: config.maxClients,
    outputLimitBytes: config.outputLimitBytes,
    ioThreads: ioThreadsOf(config),
    checkpointsKept: config.checkpointsKept,
    maxDataBytes: config.maxData,
    evictionPolicy: config.maxmemoryPolicy,
    password: Buffer.from(config.requirepass, "utf8").toString("latin1"),
    protectedMode: config.protectedMode === "yes",
    clusterMode: config.clusterMode === "yes",
    isAlwaysMaster: config.alwaysMaster === "yes",
    standaloneClients: config.standaloneClients,
    unixSocket: config.unixSocket ?? "",
    allowsCrossSlot: config.crossSlot === "yes",
    ordersPipelines: config.orderedPipelines === "yes",
  });
}

/** Redis's log levels, and the logger's levels that they stand for. */
const LEVELS: Readonly<Record<string, ServerConfig["logLevel"]>> = {
  debug: "trace",
  verbose: "debug",
  notice: "info",
  warning: "warn",
  nothing: "silent",
};
const LOG_LEVELS: readonly string[] = ["trace", "debug", "info", "warn", "error", "fatal", "silent"];
/** Options that `database/facade/settings/` already exposes as parameters, and secrets, which no client may read. */
const WITH_PARAMETER: ReadonlySet<string> = new Set([
  "maxClients",
  "outputLimitBytes",
  "checkpointsKept",
  "ioThreads",
  "minFreeDisk",
  "maxData",
  "maxmemoryPolicy",
  "requirepass",
  "protectedMode",
  "logLevel",
  "clusterSecret",
  "previousClusterSecret",
  "catalogMirror",
  "configFile",
  "redisParameters",
  "redisUsers",
]);

export function parametersOf(config: ServerConfig, logger: Logger): readonly Parameter[] {
  const shown = (
    name: string,
    value: string | number | undefined,
    access: "immutable" | "protected" = "immutable",
  ): Parameter =>
    immutableParameter(name, () => (value === undefined ? "" : shownText(String(value))), access);
  const levelOf = (): string =>
    Object.entries(LEVELS).find(([, level]) => level === logger.level)?.[0] ?? "warning";
  return [
    shown("appendfsync", config.fsync === "always" ? "always" : "no"),
    shown("port", config.redisPort === "off" ? 0 : config.redisPort),
    shown("tls-port", config.redisTlsPort === "off" ? 0 : config.redisTlsPort),
    shown("tls-auth-clients-user", config.redisTlsClientsUser),
    shown("unixsocketperm", config.unixSocket === undefined ? 0 : config.unixSocketMode.slice(-3)),
    shown("bind", config.host),
    shown("dir", config.dataDir, "protected"),
    wordParameter("loglevel", Object.keys(LEVELS), levelOf, (word) => {
      logger.level = LEVELS[word] ?? logger.level;
    }),
    wordParameter(
      "log-level",
      LOG_LEVELS,
      () => logger.level,
      (word) => {
        logger.level = word;
      },
      {
        option: "log-level",
      },
    ),
    ...Object.keys(serverOptions)
      .filter((key) => !WITH_PARAMETER.has(key))
      .map((key) => {
        const value = config[key as keyof typeof serverOptions];
        const { kind } = (serverOptions as OptionTable)[key]!;
        return shown(optionName(key), typeof value === "object" ? kind.show(value) : value);
      }),
  ];
}

/** These parameters have become options. Existing files may still state their defaults in the table `[redis]`. */
const TOLERATED_DEFAULTS: ReadonlyMap<string, string> = new Map([
  ["maxmemory", "0"],
  ["maxmemory-policy", "noeviction"],
]);

/** Applies the table `[redis]` of the configuration file. Throws BasaltError BAD_OPTION. */
export function loadRedisTable(config: ServerConfig, database: Database): void {
  for (const [name, text] of config.redisParameters ?? []) {
    const place = `redis.${name} in ${config.configFile ?? "the file"}`;
    const parameter = database.parameters.find(name);
    if (parameter?.option !== undefined) {
      if (TOLERATED_DEFAULTS.get(parameter.name) === text.toLowerCase()) continue;
      throw new BasaltError(
        "BAD_OPTION",
        `${place} is an option of Basalt. Set ${parameter.option} at the top level of the file.`,
      );
    }
    const failure = database.parameters.load(name, shownText(text));
    if (failure === undefined) continue;
    const problem =
      failure.problem === undefined
        ? "is not a known parameter. Remove it"
        : `is refused: ${failure.problem}`;
    throw new BasaltError("BAD_OPTION", `${place} ${problem}.`);
  }
}

/** Says which parameters have one value in the node's options, and another one from CONFIG SET. Values may be secret. */
export function tellOfStoredSettings(database: Database, logger: Logger): void {
  const { stored, configured } = database.sharedSettings.differences;
  if (stored.length > 0) {
    logger.info(
      { parameters: stored },
      "CONFIG SET has changed these parameters for the cluster, so this node's options for them do not count",
    );
  }
  if (configured.length > 0) {
    logger.warn(
      { parameters: configured },
      "this node's options for these parameters have changed since CONFIG SET, so they count here. Use CONFIG SET to give all nodes the same value",
    );
  }
}

/** Returns undefined if the node was started without a configuration file. */
export function configRewriter(config: ServerConfig): ConfigRewriter | undefined {
  const { configFile } = config;
  if (configFile === undefined) return undefined;
  // Each rewrite reads the file, changes it and writes it. Two of them must not overlap.
  let previous: Promise<unknown> = Promise.resolve();
  return (changed) => {
    const rewritten = previous.then(() => rewrite(configFile, changed));
    previous = rewritten;
    return rewritten;
  };
}

/** Returns the problem, or undefined if the file was rewritten. */
async function rewrite(
  configFile: string,
  changed: readonly ChangedParameter[],
): Promise<string | undefined> {
  try {
    const changes = changed.map(({ name, isOption, value }) => {
      const text = textOfBytes(value);
      if (text === undefined) throw new Error(`the value of ${name} is not UTF-8`);
      return { name, inRedisTable: !isOption, value: text };
    });
    await rewriteConfigFile(configFile, changes);
    return undefined;
  } catch (error) {
    return errorText(error);
  }
}
