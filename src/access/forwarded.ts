// A proxy on this machine, such as `basalt router`, makes every client look local. So it names the client in `X-Forwarded-For`.
// Anyone can send that header. It therefore only takes trust away: it can make a local caller count as remote, but never the reverse.

const LOOPBACK_ADDRESS = /^(?:127\.|::1$|::ffff:127\.)/;
const ADDRESS = /^[0-9a-f:.]{2,45}$/i;

export interface ForwardedHeaders {
  /** `Host`, or `:authority` in HTTP/2. */
  readonly host?: string | undefined;
  readonly "x-forwarded-for"?: string | readonly string[] | undefined;
}

export function isLoopbackAddress(address: string): boolean {
  return LOOPBACK_ADDRESS.test(address);
}

/** The nearest address on the request's way that is not this machine's; `remoteAddress` if there is none. */
export function callerAddress(remoteAddress: string, headers: ForwardedHeaders): string {
  const forwarded = headers["x-forwarded-for"];
  if (forwarded === undefined || !isLoopbackAddress(remoteAddress)) return remoteAddress;
  const addresses = String(forwarded)
    .split(",")
    .map((each) => each.trim());
  const other = addresses.findLast((each) => !isLoopbackAddress(each) || !ADDRESS.test(each));
  return other === undefined ? remoteAddress : ADDRESS.test(other) ? other : "unknown";
}
