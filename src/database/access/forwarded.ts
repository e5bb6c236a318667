// A proxy on this machine, such as `basalt router`, makes every client look local. So it names the client in a header: `X-Forwarded-For`,
// `X-Real-IP` or `Forwarded`. A proxy that shows itself but names no client stands for an unknown machine.
//
// Anyone can send these headers. They therefore only take trust away: they can make a local caller count as remote, but never the reverse.

const LOOPBACK_ADDRESS = /^(?:127\.|::1$|::ffff:127\.)/;
const ADDRESS = /^[0-9a-f:.]{2,45}$/i;
const UNKNOWN = "unknown";
/** The parameter `for` of RFC 7239. An IPv6 address stands in brackets, and a port may follow. */
const FOR = /(?:^|;)\s*for="?(?:\[([^\]]*)\]|([^";:]*))/gi;

type Header = string | readonly string[] | undefined;

export interface ForwardedHeaders {
  /** `Host`, or `:authority` in HTTP/2. */
  readonly host?: string | undefined;
  readonly "x-forwarded-for"?: Header;
  readonly "x-real-ip"?: Header;
  readonly forwarded?: Header;
  readonly "x-forwarded-host"?: Header;
  readonly "x-forwarded-proto"?: Header;
  readonly via?: Header;
}

export function isLoopbackAddress(address: string): boolean {
  return LOOPBACK_ADDRESS.test(address);
}

/** The clients that proxies have named, in the form of `X-Forwarded-For`. undefined if the request shows no proxy. */
export function forwardedFor(headers: ForwardedHeaders): string | undefined {
  const { forwarded, "x-real-ip": real, "x-forwarded-for": listed } = headers;
  if ((forwarded ?? real ?? listed) === undefined) {
    const sign = headers.via ?? headers["x-forwarded-host"] ?? headers["x-forwarded-proto"];
    return sign === undefined ? undefined : UNKNOWN;
  }
  const clients = forwarded === undefined ? undefined : String(forwarded).split(",").flatMap(clientsOfHop);
  return [clients, real, listed].filter((each) => each !== undefined).join();
}

/** Quotes are ignored, so that an open quote of the client cannot hide the part that a proxy has appended. */
function clientsOfHop(hop: string): string[] {
  const clients = [...hop.matchAll(FOR)].map(([, inBrackets, plain]) => inBrackets ?? plain!);
  return clients.length === 0 ? [UNKNOWN] : clients;
}

/** The nearest address on the request's way that is not this machine's; `remoteAddress` if there is none. */
export function callerAddress(remoteAddress: string, headers: ForwardedHeaders): string {
  const forwarded = forwardedFor(headers);
  if (forwarded === undefined || !isLoopbackAddress(remoteAddress)) return remoteAddress;
  const addresses = forwarded.split(",").map((each) => each.trim());
  const other = addresses.findLast((each) => !isLoopbackAddress(each) || !ADDRESS.test(each));
  return other === undefined ? remoteAddress : ADDRESS.test(other) ? other : UNKNOWN;
}
