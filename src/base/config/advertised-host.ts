// Chooses the address that clients and other nodes are given. A node may listen on 0.0.0.0, but nobody can connect to that.
import { BlockList, isIP } from "node:net";
import type { NetworkInterfaceInfo } from "node:os";

export interface Advertising {
  readonly nodeId: number;
  readonly advertiseHost: string;
  readonly cluster: ReadonlyMap<number, string> | undefined;
  readonly join: string | undefined;
}

export interface Advertised extends Pick<Advertising, "advertiseHost" | "cluster"> {
  /** Set if the address is one of several that may be right. */
  readonly warning?: string;
}

/**
 * Replaces a wildcard by the first of these that exists: this node's host in --cluster; this machine's address in the network of
 * another node; any address of this machine; loopback.
 */
export function advertised(
  given: Advertising,
  interfaces: () => readonly NetworkInterfaceInfo[],
): Advertised {
  const { nodeId, advertiseHost, cluster } = given;
  const own = cluster?.get(nodeId);
  if (own !== undefined && !isWildcard(hostOf(own))) {
    return { advertiseHost: isWildcard(advertiseHost) ? hostOf(own) : advertiseHost, cluster };
  }
  const chosen = isWildcard(advertiseHost) ? ownAddress(given, interfaces()) : { advertiseHost };
  if (own === undefined) return { ...chosen, cluster };
  const host = isIP(chosen.advertiseHost) === 6 ? `[${chosen.advertiseHost}]` : chosen.advertiseHost;
  return { ...chosen, cluster: new Map(cluster).set(nodeId, host + own.slice(own.lastIndexOf(":"))) };
}

/** `::` means all addresses of both families. On a machine without IPv6, such a port may not open, so IPv4 takes its place. */
export function listeningHost(host: string, interfaces: () => readonly NetworkInterfaceInfo[]): string {
  return host === "::" && !interfaces().some(({ family }) => family === "IPv6") ? "0.0.0.0" : host;
}

function ownAddress(
  given: Advertising,
  interfaces: readonly NetworkInterfaceInfo[],
): Omit<Advertised, "cluster"> {
  // A port on :: takes IPv4, too. A link-local address means nothing without its interface.
  const usable = interfaces
    .filter(
      ({ family, address }) =>
        family === "IPv4" || (isIP(given.advertiseHost) === 6 && !address.startsWith("fe80:")),
    )
    .sort((one, other) => one.family.localeCompare(other.family));
  const others = [given.join ?? [], [...(given.cluster?.values() ?? [])]].flat().map(hostOf);
  const outer = usable.filter(({ internal }) => !internal);
  const near = outer.find((own) => others.some((other) => isInNetwork(other, own)));
  const advertiseHost = (near ?? outer[0])?.address ?? "127.0.0.1";
  if (near !== undefined || outer.length <= 1) return { advertiseHost };
  const warning = `this machine has several addresses, and others are given ${advertiseHost}: if they cannot reach it, set --advertise-host`;
  return { advertiseHost, warning };
}

function isInNetwork(host: string, { address, cidr, family }: NetworkInterfaceInfo): boolean {
  if (cidr === null || `IPv${isIP(host)}` !== family) return false;
  const type = family === "IPv4" ? "ipv4" : "ipv6";
  const network = new BlockList();
  network.addSubnet(address, Number(cidr.split("/")[1]), type);
  return network.check(host, type);
}

function isWildcard(host: string): boolean {
  return /^[0.:]+$/.test(host);
}

function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(":")).replace(/^\[(.*)\]$/, "$1");
}
