// A port on `::` also takes IPv4, and the system shows such a client as `::ffff:10.0.0.1`. Users know it as `10.0.0.1`.

const MAPPED = /^\[?::ffff:(\d+\.\d+\.\d+\.\d+)\]?/;

/** Takes a host, or "[host]:port". */
export function withoutIpv4Mapping(address: string): string {
  return address.replace(MAPPED, "$1");
}
