// A network for each node, so that tests can cut the connection between any two of them, also in one direction only.
//
//   namespace 1 ── 10.x.y.1 ──┐
//   namespace 2 ── 10.x.y.2 ──┼── bridge 10.x.y.254 ── the test and its clients
//   namespace 3 ── 10.x.y.3 ──┘
//
// Lost packets are dropped by the receiver's firewall. So the sender learns nothing, as with a broken cable. Clients reach
// all nodes at any time.
import { execFileSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { systemCommandSync as run } from "../processes/system-command";
import type { Places } from "./process-cluster";

const TABLE = "basalt";
const RESET = ["meta", "l4proto", "tcp", "reject", "with", "tcp", "reset"];

/** The reason why this machine cannot do it; undefined if it can. */
export function whyNoNetworks(): string | undefined {
  if (process.getuid?.() !== 0) return "only root may create network namespaces";
  for (const program of ["ip", "nft"]) {
    try {
      execFileSync(program, ["-V"], { stdio: "ignore" });
    } catch {
      return `the program \`${program}\` is missing (Debian: iproute2, nftables)`;
    }
  }
  return undefined;
}

export class NodeNetworks implements Places {
  private readonly prefix = `10.${randomInt(64, 250)}.${randomInt(250)}`;
  /** Names of interfaces have at most 15 characters. */
  private readonly name = `bst${randomInt(0x10000, 0xfffff).toString(16)}`;

  constructor(private readonly nodes: readonly number[]) {
    const { name } = this;
    run("ip", "link", "add", name, "type", "bridge");
    run("ip", "address", "add", `${this.prefix}.254/24`, "dev", name);
    run("ip", "link", "set", name, "up");
    for (const node of nodes) this.create(node);
  }

  hostOf(node: number): string {
    return `${this.prefix}.${node}`;
  }

  launcherOf(node: number): readonly string[] {
    return ["ip", "netns", "exec", this.spaceOf(node)];
  }

  /** Drops everything that `from` sends to `to`. The other direction still works. With `reject`, the sender is told. */
  cut(from: number, to: number, verdict: "drop" | "reject" = "drop"): void {
    const rule = [
      "rule",
      "inet",
      TABLE,
      "input",
      "ip",
      "saddr",
      this.hostOf(from),
      ...(verdict === "drop" ? ["drop"] : RESET),
    ];
    this.within(to, "nft", "add", ...rule);
  }

  /** A wrong MTU on the way from `from` to `to`, without the ICMP message that would tell the sender. */
  dropLargePackets(from: number, to: number): void {
    this.within(
      to,
      "nft",
      `add rule inet ${TABLE} input ip saddr ${this.hostOf(from)} meta length gt 1400 drop`,
    );
  }

  /** Drops this share of the packets from `from` to `to`, at random. */
  losePackets(from: number, to: number, percent: number): void {
    const rule = `ip saddr ${this.hostOf(from)} numgen random mod 100 < ${percent} drop`;
    this.within(to, "nft", `add rule inet ${TABLE} input ${rule}`);
  }

  /** Limits everything that the node sends, for example to "8mbit". `heal` does not end this. */
  limitRate(node: number, rate: string): void {
    const queue = ["tbf", "rate", rate, "burst", "16kb", "latency", "50ms"];
    this.within(node, "tc", "qdisc", "add", "dev", `${this.name}i${node}`, "root", ...queue);
  }

  /** Cuts both directions between a node and each of the others. */
  isolate(node: number): void {
    for (const other of this.nodes) {
      if (other === node) continue;
      this.cut(node, other);
      this.cut(other, node);
    }
  }

  /** The node sees the test's connections come from its own machine. So all its ports serve them without a password. */
  showClientsAsLocal(node: number): void {
    const chain = `chain input { type nat hook input priority 100 ; ip saddr ${this.prefix}.254 snat to 127.0.0.1 ; }`;
    this.within(node, "nft", `table ip local { ${chain} ; }`);
  }

  heal(): void {
    for (const node of this.nodes) this.within(node, "nft", "flush", "chain", "inet", TABLE, "input");
  }

  remove(): void {
    for (const node of this.nodes) run("ip", "netns", "delete", this.spaceOf(node));
    run("ip", "link", "delete", this.name);
  }

  private create(node: number): void {
    const space = this.spaceOf(node);
    const [outside, inside] = [`${this.name}-${node}`, `${this.name}i${node}`];
    run("ip", "netns", "add", space);
    run("ip", "link", "add", outside, "type", "veth", "peer", "name", inside, "netns", space);
    run("ip", "link", "set", outside, "master", this.name, "up");
    this.within(node, "ip", "address", "add", `${this.hostOf(node)}/24`, "dev", inside);
    this.within(node, "ip", "link", "set", inside, "up");
    this.within(node, "ip", "link", "set", "lo", "up");
    this.within(node, "nft", "add", "table", "inet", TABLE);
    const hook = "{ type filter hook input priority 0 ; }";
    this.within(node, "nft", "add", "chain", "inet", TABLE, "input", hook);
  }

  private spaceOf(node: number): string {
    return `${this.name}-${node}`;
  }

  private within(node: number, ...words: readonly string[]): void {
    run(...this.launcherOf(node), ...words);
  }
}
