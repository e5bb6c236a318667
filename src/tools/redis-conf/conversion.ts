// Turns the settings of a redis.conf into options, parameters and users. Every value is judged by the code that will read it at the start.
import path from "node:path";
import { passwordHash } from "../../database/access/index";
import { OPTIONS_BY_REDIS_NAME, optionName, serverOptions, whyNoCounterpart } from "../../base/config/index";
import type { Option } from "../../base/config/index";
import { ParameterRegistry, redisParameters, settingsWith, textOfBytes } from "../../database/facade/index";
import type { Setting } from "./redis-conf";

export interface Remark {
  readonly setting: Setting;
  readonly sentence: string;
}

const OPTIONS = new Map<string, Option<unknown>>(
  Object.entries(serverOptions).map(([key, option]) => [optionName(key), option]),
);
const LOG_LEVELS: Readonly<Record<string, string>> = {
  debug: "trace",
  verbose: "debug",
  notice: "info",
  warning: "warn",
  nothing: "silent",
};
const BYTES_OF_UNITS: Readonly<Record<string, number>> = {
  k: 1e3,
  m: 1e6,
  g: 1e9,
  kb: 2 ** 10,
  mb: 2 ** 20,
  gb: 2 ** 30,
  b: 1,
  "": 1,
};
/** Every line of these counts. Of any other setting, only the last one does. */
const REPEATED = ["user", "client-output-buffer-limit", "rename-command", "loadmodule"];
const SERIES_ARGUMENT = /^ts-(\w+-policy|chunk-size-bytes|encoding|ignore-max-\w+-diff)$/;
const LOOPBACK = /^(127\.|::1$|localhost$)/;

/** Before Redis 8, the parameters `ts-*` were arguments of the module. A line with the parameter itself wins. */
function seriesArguments({ name, place, words: [file = "", ...rest] }: Setting): Setting[] {
  if (name !== "loadmodule" || !/timeseries/i.test(path.basename(file))) return [];
  return Array.from({ length: Math.floor(rest.length / 2) }, (_, pair) => ({
    name: `ts-${rest[2 * pair]!.toLowerCase().replaceAll("_", "-").replace("chunk-type", "encoding")}`,
    words: [rest[2 * pair + 1]!],
    place,
  })).filter((setting) => SERIES_ARGUMENT.test(setting.name));
}

export class Conversion {
  readonly options = new Map<string, string>();
  readonly parameters = new Map<string, string>();
  readonly users = new Map<string, string>();
  /** Settings without a counterpart. */
  readonly dropped: Remark[] = [];
  /** Settings whose counterpart does something else. */
  readonly changed: Remark[] = [];
  private readonly registry: ParameterRegistry;
  /** Redis was a cache, so its `maxmemory` limits the data. */
  private readonly evicts: boolean;

  constructor(lines: readonly Setting[]) {
    const settings = [...lines.flatMap(seriesArguments), ...lines];
    const live = settingsWith({});
    const unheard = (): void => undefined;
    const listener = {
      limitsChanged: unheard,
      dataLimitChanged: unheard,
      hasOwnPassword: () => false,
    };
    this.registry = new ParameterRegistry(live, redisParameters(live, listener));
    const last = new Map(settings.map((setting) => [setting.name, setting]));
    this.evicts = /^(allkeys|volatile)-/i.test(last.get("maxmemory-policy")?.words[0] ?? "");
    for (const setting of settings) {
      if (!REPEATED.includes(setting.name) && last.get(setting.name) !== setting) continue;
      const why = this.take(setting);
      if (why !== undefined) this.dropped.push({ setting, sentence: why });
    }
    // With an authority, Basalt asks for certificates.
    if (this.options.get("redis-tls-clients") === "no")
      for (const name of ["redis-tls-clients", "redis-tls-ca"]) this.options.delete(name);
    if (!this.options.has("redis-tls-ca"))
      for (const name of ["redis-tls-clients", "redis-tls-clients-user"]) this.options.delete(name);
    if (!this.options.has("redis-tls-port") || this.options.get("redis-tls-port") === "off")
      for (const name of this.options.keys()) if (name.startsWith("redis-tls-")) this.options.delete(name);
  }

  /** Returns why the setting has no counterpart. */
  private take(setting: Setting): string | undefined {
    const { name, words } = setting;
    if (name === "user") return this.takeUser(words);
    const value = textOfBytes(words.join(" "));
    if (value === undefined) return "Its value is not UTF-8, so a TOML file cannot hold it.";
    // Redis's weaker promises must not turn into Basalt's mode for benchmarks.
    if (name === "appendfsync") return value.toLowerCase() === "always" ? undefined : whyNoCounterpart(name);
    const option = name === "maxmemory" && this.evicts ? "max-data" : OPTIONS_BY_REDIS_NAME.get(name);
    return option === undefined
      ? this.takeParameter(setting, value)
      : this.takeOption(setting, option, value);
  }

  private takeOption(setting: Setting, option: string, given: string): string | undefined {
    const value = this.valueOf(setting, given);
    if (value === "") return undefined;
    const parsed = OPTIONS.get(option)!.kind.parse(value);
    const isOwn = option === "redis-tls-clients" && value === "no";
    if ("expected" in parsed && !isOwn) return `${option} takes ${parsed.expected}.`;
    this.options.set(option, value);
    return undefined;
  }

  /** The value as the option takes it. "" if the option is not needed. */
  private valueOf(setting: Setting, value: string): string {
    const remark = (sentence: string): void => void this.changed.push({ setting, sentence });
    const word = value.toLowerCase();
    switch (setting.name) {
      case "port":
      case "tls-port":
        return value === "0" ? "off" : value;
      case "unixsocketperm":
        return value === "0" ? "" : value;
      case "loglevel":
        return LOG_LEVELS[word] ?? word;
      case "tls-auth-clients":
        return word === "yes" ? "required" : word;
      case "tls-auth-clients-user":
        return word === "off" ? "" : value.toUpperCase();
      case "dir":
        remark("Basalt gets a folder of its own in it. `basalt import` brings the data over.");
        return path.join(value, "basalt");
      case "maxmemory": {
        const [, digits, unit = ""] = /^(\d+)([kmg]?b?)$/.exec(word) ?? [];
        const bytes = Number(digits) * BYTES_OF_UNITS[unit]!;
        if (bytes === 0) return "";
        remark(
          this.evicts
            ? "It limits the keys and values of the whole cluster, which lie on disk."
            : "It limits Basalt's caches. The data may be larger, unless you set max-data.",
        );
        return Number.isNaN(bytes) ? value : String(bytes);
      }
      case "maxmemory-policy":
        return word === "noeviction" ? "" : word;
      case "bind": {
        const hosts = value.split(" ").map((each) =>
          each
            .replace(/^-/, "")
            .replace(/^\*$/, "0.0.0.0")
            .replace(/^::\*$/, "::"),
        );
        const host = hosts.find((each) => !LOOPBACK.test(each)) ?? hosts[0]!;
        if (hosts.length > 1) remark(`Basalt listens on one address, ${host}.`);
        if (!LOOPBACK.test(host))
          remark("The ports of the other APIs, and that of the metrics, listen there, too.");
        return host;
      }
      default:
        return value;
    }
  }

  private takeParameter({ name, words }: Setting, value: string): string | undefined {
    const parameter = this.registry.find(name);
    if (parameter === undefined) return whyNoCounterpart(name) ?? "Basalt does not know this setting.";
    if (parameter.get() === value.toLowerCase() && parameter.access !== "mutable") return undefined;
    const failure = this.registry.load(name, words.join(" "));
    if (failure !== undefined) {
      const problem = `${failure.problem!.charAt(0).toUpperCase()}${failure.problem!.slice(1)}.`;
      return parameter.access === "mutable" ? problem : (whyNoCounterpart(name) ?? problem);
    }
    this.parameters.set(parameter.name, REPEATED.includes(name) ? parameter.get() : value);
    return undefined;
  }

  /** Passwords become their hashes, because the table cannot hold one with a space. */
  private takeUser([name = "", ...rules]: readonly string[]): string | undefined {
    const hashed = rules.map((rule) =>
      rule.replace(
        /^([><])(.*)$/s,
        (_, sign: string, password: string) => (sign === ">" ? "#" : "!") + passwordHash(password),
      ),
    );
    const [user, text] = [textOfBytes(name), textOfBytes(hashed.join(" "))];
    if (user === undefined || text === undefined) return "It is not UTF-8, so a TOML file cannot hold it.";
    this.users.set(user, text);
    return undefined;
  }
}
