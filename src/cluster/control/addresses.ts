// Addresses as "host:port". An IPv6 host stands in brackets.

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

export function addressOf(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Takes an address apart. An empty one has no host and port 0. */
export function endpointOf(address: string): Endpoint {
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, Math.max(0, colon)).replace(/^\[(.*)\]$/, "$1");
  return { host, port: Number(address.slice(colon + 1)) };
}

export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || host.startsWith("127.");
}

/** The ports for Redis clients, as far as they are open. */
export interface RedisPorts {
  readonly plain: number | undefined;
  readonly tls: number | undefined;
}

export interface RedisEndpoint extends Endpoint {
  readonly tlsPort: number;
}

const TLS = ",tls=";

/** The address for Redis clients: "host:6379", or "host:6379,tls=6380". It is empty if no port is open. */
export function redisAddressOf(host: string, { plain, tls }: RedisPorts): string {
  if (plain === undefined && tls === undefined) return "";
  return addressOf(host, plain ?? 0) + (tls === undefined ? "" : TLS + tls);
}

/** Takes an address for Redis clients apart. A port that is closed is 0. */
export function redisEndpointOf(address: string): RedisEndpoint {
  const [plain = "", tlsPort = "0"] = address.split(TLS);
  return { ...endpointOf(plain), tlsPort: Number(tlsPort) };
}
