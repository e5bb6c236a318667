// Delays everything that two nodes send to each other. The kernel's own delay (netem) is missing on many machines, so the
// packets take a detour through Debian's packages vde-switch and vde-wirefilter:
//
//   node 1 ── tap ── vde_switch ── wirefilter ── vde_switch ── tap ── node 2
//
// Both nodes get a route for the other's address only, so their clients and the third node notice nothing.
import { execFileSync, spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { temporaryDirectory } from "../processes/basalt-process";
import { eventually } from "./deadlines";
import type { NodeNetworks } from "./node-networks";

const TAP = "slow";
const START_MS = 20_000;

/** The reason why this machine cannot do it; undefined if it can. */
export function whyNoSlowLinks(): string | undefined {
  const folders = (process.env["PATH"] ?? "").split(":");
  const missing = ["vde_switch", "wirefilter"].find(
    (program) => !folders.some((folder) => existsSync(join(folder, program))),
  );
  return missing === undefined
    ? undefined
    : `the program \`${missing}\` is missing (Debian: vde-switch, vde-wirefilter)`;
}

export class SlowLink {
  private readonly directory = temporaryDirectory("link");
  private readonly processes: ChildProcess[] = [];

  private constructor(
    private readonly networks: NodeNetworks,
    private readonly ends: readonly [number, number],
  ) {}

  /** `delayMs` is the time in each direction. */
  static async between(
    networks: NodeNetworks,
    ends: readonly [number, number],
    delayMs: number,
  ): Promise<SlowLink> {
    const link = new SlowLink(networks, ends);
    try {
      await link.open(delayMs);
      return link;
    } catch (error) {
      link.remove();
      throw error;
    }
  }

  private async open(delayMs: number): Promise<void> {
    const [one, other] = this.ends;
    for (const node of this.ends) {
      this.run(...this.networks.launcherOf(node), "vde_switch", "-s", this.socketOf(node), "-t", TAP);
    }
    await eventually(START_MS, "the switches have not started", () => this.setTapsUp());
    this.run("wirefilter", "-v", `${this.socketOf(one)}:${this.socketOf(other)}`, "-d", String(delayMs));
    this.route(one, other);
    this.route(other, one);
  }

  private setTapsUp(): true | undefined {
    if (!this.ends.every((node) => existsSync(join(this.socketOf(node), "ctl")))) return undefined;
    for (const node of this.ends) this.ip(node, "link", "set", TAP, "up");
    return true;
  }

  private route(from: number, to: number): void {
    this.ip(
      from,
      "route",
      "add",
      `${this.networks.hostOf(to)}/32`,
      "dev",
      TAP,
      "src",
      this.networks.hostOf(from),
    );
  }

  /** The interfaces and routes end with their switches. */
  remove(): void {
    for (const process of this.processes) process.kill("SIGKILL");
    this.directory.remove();
  }

  private socketOf(node: number): string {
    return join(this.directory.path, String(node));
  }

  private ip(node: number, ...words: readonly string[]): void {
    const [program = "", ...rest] = [...this.networks.launcherOf(node), "ip", ...words];
    execFileSync(program, rest, { stdio: ["ignore", "ignore", "pipe"] });
  }

  /** These programs end when their standard input does. */
  private run(...words: readonly string[]): void {
    const [program = "", ...rest] = words;
    this.processes.push(spawn(program, rest, { stdio: ["pipe", "ignore", "ignore"] }));
  }
}
