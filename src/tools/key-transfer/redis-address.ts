// The address of a Redis server, in the form that redis-cli and client libraries accept.
import type { BasaltError } from "../../base/primitives/index";
import { badOption } from "../../base/config/index";
import type { Certificates } from "../../base/config/index";

export interface RedisAddress {
  readonly host: string;
  readonly port: number;
  readonly isEncrypted: boolean;
  /** Empty for the default user. */
  readonly user: string;
  /** Empty if none is needed. */
  readonly password: string;
  readonly certificates?: Certificates | undefined;
  /** For Basalt in cluster mode: the node is asked to serve the keys of all shards. */
  readonly seesAllShards?: boolean;
}

const DEFAULT_PORT = 6379;

export function isRedisAddress(text: string): boolean {
  return /^rediss?:\/\//.test(text);
}

/** Takes host:port, or redis://user:password@host:port. The scheme rediss means TLS. */
export function redisAddress(text: string, certificates?: Certificates): RedisAddress {
  let url: URL;
  try {
    url = new URL(isRedisAddress(text) ? text : `redis://${text}`);
  } catch {
    throw badAddress(text);
  }
  if (url.hostname === "" || !/^\/?$/.test(url.pathname) || url.search + url.hash !== "")
    throw badAddress(text);
  return {
    host: url.hostname.replace(/^\[(.*)\]$/, "$1"),
    port: url.port === "" ? DEFAULT_PORT : Number(url.port),
    isEncrypted: url.protocol === "rediss:",
    user: decoded(url.username, text),
    password: decoded(url.password, text),
    certificates,
  };
}

/** Adds --user and --password, unless the address has a login of its own. */
export function withLogin(
  address: RedisAddress,
  { user, password }: Pick<RedisAddress, "user" | "password">,
): RedisAddress {
  if (address.user !== "" || address.password !== "") return address;
  return { ...address, user: user === "default" ? "" : user, password };
}

function decoded(part: string, address: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw badAddress(address);
  }
}

function badAddress(text: string): BasaltError {
  // The login may have a password, and so may the parameters.
  const shown = text.replace(/^(\w+:\/\/)?.*@/s, "$1…@").replace(/\?.*/s, "?…");
  const advice = /[%/?#].*@/s.test(text.replace(/^\w+:\/\//, ""))
    ? "In a user or password, write % as %25, / as %2F, ? as %3F and # as %23."
    : "All databases are copied, so it names none.";
  return badOption(
    `Invalid address \`${shown}\`: expected host:port or redis://user:password@host:port. ${advice}`,
  );
}

/** The node that an error such as "MOVED 3999 10.0.0.2:6379" names. It takes the same login. */
export function redirected(from: RedisAddress, error: string): RedisAddress {
  // An IPv6 address comes without brackets. An empty host stands for the one that has answered.
  const [, host = "", port = from.port] = /^\S+ \d+ \[?(.*?)\]?:(\d+)$/.exec(error) ?? [];
  return { ...from, host: host || from.host, port: Number(port) };
}

export function shownAddress({ host, port }: RedisAddress): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}
