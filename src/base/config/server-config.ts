// Builds the server's configuration from flags, environment, file and defaults, in this order of precedence.
//
// The result is typed, complete and frozen. A bad value throws a BasaltError with the code BAD_OPTION,
// even if a stronger source overrides that value: a mistake in the file should show at the first start,
// not when the flag is removed.
import { networkInterfaces } from "node:os";
import { advertised, listeningHost } from "./advertised-host";
import { optionName } from "./parsing/option-table";
import type { OptionTable, ValuesOf } from "./parsing/option-table";
import { resolveOptions } from "./parsing/option-values";
import type { ConfigSources } from "./parsing/option-values";
import { unusedSecretFiles, withSecretFiles } from "./files/secrets";
import { serverOptions } from "./options/server-options";
import { badOption, readEnvironment, readFile } from "./parsing/sources";
import type { GivenValue } from "./parsing/sources";
import { unknownVariables } from "./parsing/unknown-variables";

/** The value of every option, by key, and the parts of the file that are not options. Frozen. */
export type ServerConfig = ValuesOf<typeof serverOptions> & {
  /** The configuration file, if one was read. */
  readonly configFile?: string | undefined;
  /** The file's table [redis]: Redis's own parameters, as text. protocols/redis/ validates them. */
  readonly redisParameters?: ReadonlyMap<string, string> | undefined;
  /** The file's table [users]: the rules of Redis users by name. protocols/redis/ validates them. */
  readonly redisUsers?: ReadonlyMap<string, string> | undefined;
  /** Sentences about values that were ignored or guessed. */
  readonly warnings?: readonly string[] | undefined;
  /** Set if this node is one of the cores of a server. */
  readonly core?: CoreConfig | undefined;
  /** Replaces `host` and `advertiseHost` for the port for other nodes. */
  readonly peerHost?: string | undefined;
};

interface CoreConfig {
  /** The options as the user has given them. */
  readonly server: ServerConfig & { readonly cores: number };
  /** Only the cores of this server know it. */
  readonly secret: string;
  /** How often the server has started this core before. */
  readonly restarts: number;
  /** The core's own ports. */
  readonly peerPort: number;
  readonly redisPort: number;
  readonly redisTlsPort: number;
}

interface ServerSources extends ConfigSources {
  /** These replace the defaults of the table. */
  readonly defaults?: readonly GivenValue[];
}

export function loadServerConfig({ flags, environment, defaults = [] }: ServerSources): ServerConfig {
  const path = flags.find(({ key }) => key === "config")?.text ?? (environment["BASALT_CONFIG"] || undefined);
  const file = path === undefined ? undefined : readFile(serverOptions, path);
  const bySource = [
    defaults,
    file?.values ?? [],
    readEnvironment(serverOptions, environment),
    flags.filter(({ key }) => key !== "config"),
  ];
  const doubts: string[] = [];
  const given = bySource.flatMap((source) =>
    withSecretFiles(serverOptions, source, (doubt) => doubts.push(doubt)),
  );
  const places = new Map(given.map(({ key, place }) => [key, place]));
  const values = resolveOptions(serverOptions, given) as ServerConfig;
  const interfaces = () => Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  const { warning, ...addresses } = advertised(values, interfaces);
  const warnings = [
    ...(file?.warnings ?? []),
    ...doubts,
    ...unknownVariables(environment),
    ...bySource.flatMap((source) => unusedSecretFiles(serverOptions, source)),
    ...(warning === undefined ? [] : [warning]),
  ];
  const config: ServerConfig = {
    ...values,
    ...addresses,
    host: listeningHost(values.host, interfaces),
    ...(warnings.length > 0 && { warnings }),
    configFile: path,
    redisParameters: file?.redisParameters,
    redisUsers: file?.redisUsers,
  };
  refuseSharedPorts(config, (key) => places.get(key) ?? `--${optionName(key)}`);
  if (config.redisTlsClientsUser !== "off" && config.redisTlsCa === undefined)
    throw badOption(
      "--redis-tls-clients-user needs --redis-tls-ca, the authority that issues certificates for clients.",
    );
  if (config.socketLayer === "net" && (config.ioThreads ?? 0) > 0)
    throw badOption("--socket-layer net has no I/O threads. Remove it, or --io-threads.");
  return Object.freeze(config);
}

/** Warnings to log at start, for values that are dangerous, ignored or guessed. */
export function startWarnings(config: ServerConfig): string[] {
  const dangers = Object.entries<OptionTable[string]>(serverOptions).flatMap(([key, { warning }]) =>
    warning !== undefined && config[key as keyof ServerConfig] === warning.value ? [warning.sentence] : [],
  );
  if (config.previousClusterSecret !== undefined)
    dangers.push(
      "--previous-cluster-secret still gives access: remove it when all nodes have the current secret",
    );
  return [...(config.warnings ?? []), ...dangers];
}

/**
 * Refuses a port number that is given to two options. All ports are bound to the same address, so
 * the second could not open.
 */
function refuseSharedPorts(config: ServerConfig, placeOf: (key: string) => string): void {
  const owners = new Map<number, string>();
  for (const key of Object.keys(config)) {
    const port: unknown = key.endsWith("Port") ? config[key as keyof ServerConfig] : undefined;
    if (typeof port !== "number" || port === 0) continue;
    const other = owners.get(port);
    if (other !== undefined) {
      throw badOption(`${placeOf(other)} and ${placeOf(key)} are both ${port}: each needs its own port.`);
    }
    owners.set(port, key);
  }
}
