// Current servers as the sources of an import: alone, as a cluster, or behind a Sentinel. All listen on loopback.
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { slotOf } from "../../../src/base/primitives/index";
import { freePort } from "../../support/processes/free-ports";
import { TypedClient, isError, render } from "../../compat/typed-client";
import { temporaryDirectory } from "../../support/processes/basalt-process";
import { checker } from "../installation/programs";

export type Maker = "redis-8" | "valkey-9";

const SLOTS = 16_384;
const PATIENCE_MS = 60_000;

export class SourceServer {
  constructor(
    private readonly child: ChildProcess,
    readonly port: number,
    readonly busPort: number,
    readonly folder: string,
    public client: TypedClient,
  ) {}

  get url(): string {
    return `redis://127.0.0.1:${this.port}`;
  }

  /** The reply as text. Throws an error reply. */
  async call(...words: readonly (string | number)[]): Promise<string> {
    const reply = await this.client.call(...words.map(String));
    if (isError(reply)) throw new Error(`${words.join(" ")}: ${render(reply)}`);
    return typeof reply.value === "string" ? reply.value : render(reply);
  }

  /** Repeats a command until its reply has the text. */
  async shows(text: string, ...words: string[]): Promise<void> {
    for (
      const endMs = Date.now() + PATIENCE_MS;
      !(await this.call(...words)).includes(text);
      await sleep(50)
    ) {
      if (Date.now() > endMs) throw new Error(`${words.join(" ")} does not show ${text}`);
    }
  }

  async kill(): Promise<void> {
    await this.client.close();
    if (this.child.kill("SIGKILL")) await once(this.child, "exit");
  }
}

export class Sources {
  private readonly directory = temporaryDirectory("sources");
  private readonly servers: SourceServer[] = [];

  constructor(private readonly maker: Maker) {}

  /** `settings` are lines of redis.conf. */
  server(...settings: string[]): Promise<SourceServer> {
    return this.start(
      () => ['save ""', "repl-diskless-sync-delay 0", "repl-backlog-size 64mb", ...settings],
      [],
    );
  }

  sentinel(...settings: string[]): Promise<SourceServer> {
    return this.start(() => settings, ["--sentinel"]);
  }

  /** Masters with equal ranges of slots, in their order, and then replicas of the first ones. */
  async cluster(masters: number, replicas = 0): Promise<SourceServer[]> {
    const nodes: SourceServer[] = [];
    const settings = [
      'save ""',
      "repl-diskless-sync-delay 0",
      "cluster-enabled yes",
      "cluster-node-timeout 2000",
    ];
    for (let at = 0; at < masters + replicas; at++) {
      const node = await this.start((busPort) => [...settings, `cluster-port ${busPort}`], []);
      const firstSlot = (master: number): number => Math.ceil((master * SLOTS) / masters);
      await node.call("CLUSTER", "SET-CONFIG-EPOCH", at + 1);
      if (at < masters) await node.call("CLUSTER", "ADDSLOTSRANGE", firstSlot(at), firstSlot(at + 1) - 1);
      for (const other of nodes) await node.call("CLUSTER", "MEET", "127.0.0.1", other.port, other.busPort);
      nodes.push(node);
    }
    for (const node of nodes) await node.shows("cluster_state:ok", "CLUSTER", "INFO");
    for (const [at, replica] of nodes.slice(masters).entries()) {
      await replica.call("CLUSTER", "REPLICATE", await nodes[at]!.call("CLUSTER", "MYID"));
      await replica.shows("master_link_status:up", "INFO");
    }
    return nodes;
  }

  async stop(): Promise<void> {
    for (const server of this.servers) await server.kill();
    this.directory.remove();
  }

  private async start(
    settings: (busPort: number) => readonly string[],
    flags: readonly string[],
  ): Promise<SourceServer> {
    const [port, busPort] = [await freePort(), await freePort()];
    const folder = join(this.directory.path, String(port));
    mkdirSync(folder);
    writeFileSync(
      join(folder, "redis.conf"),
      ["bind 127.0.0.1", `port ${port}`, ...settings(busPort), ""].join("\n"),
    );
    const child = spawn(checker(this.maker), ["redis.conf", ...flags], { cwd: folder, stdio: "ignore" });
    while (child.exitCode === null) {
      const client = await TypedClient.connect(port).catch(() => sleep(20));
      if (client === undefined) continue;
      this.servers.push(new SourceServer(child, port, busPort, folder, client));
      return this.servers.at(-1)!;
    }
    throw new Error(`${this.maker} has not started`);
  }
}

/** Which of the masters of a new cluster has the key. */
export function masterOf(key: string, masters: number): number {
  return Math.floor((slotOf(Buffer.from(key), 0, key.length) * masters) / SLOTS);
}
